// Makes a link that plays one film without sign-in.
import { checkSession, encodePath } from "./path.js";
import { make } from "./text.js";

/** Let `button` make a link to the film of currentPath(). Its address is shown in `element`. */
export function mountShare(button, element, currentPath) {
  button.addEventListener("click", async () => {
    const answer = await fetch(`/api/link?path=${encodePath(currentPath())}`, { method: "POST" }).then(checkSession).catch(() => null);
    const body = await answer?.json().catch(() => ({}));
    if (!answer?.ok) {
      element.textContent = body?.error ?? "The server does not respond. Is the library still mounted?";
      return;
    }
    const until = new Date(body.until_s * 1000).toLocaleDateString("en", { day: "numeric", month: "long" });
    const address = make("input", { readOnly: true, value: location.origin + body.link });
    element.replaceChildren(make("label", {}, `Anyone with this link can watch the video until ${until}:`, address));
    address.focus(); // It scrolls into view, and can be copied.
    address.select();
  });
}

// The form to sign in. The page leads here when the server does not know the viewer, and then back to where they were.
import { copyButton } from "./copy.js";
import { refusal, unreachable } from "./text.js";

const form = document.getElementById("sign-in");
const trouble = document.getElementById("trouble");
const button = document.getElementById("go");
const password = document.getElementById("password");

async function signIn() {
  const body = JSON.stringify({ name: document.getElementById("name").value.trim(), password: password.value, page: true });
  const answer = await fetch("/sign-in", { method: "POST", body }).catch(() => null);
  if (!answer) throw unreachable();
  if (!answer.ok) throw refusal(await answer.json().catch(() => null));
}

form.addEventListener("submit", async (event) => {
  event.preventDefault();
  trouble.textContent = "";
  button.disabled = true;
  try {
    await signIn();
    location.replace(`/${location.hash}`);
  } catch (error) {
    trouble.textContent = error.message;
    button.disabled = false;
    password.select();
  }
});

if (new URLSearchParams(location.search).has("link"))
  trouble.textContent = "This link has expired. Ask whoever sent it for a new one.";

const { first_user_command: command } = await fetch("/sign-in").then((answer) => answer.json()).catch(() => ({}));
if (command) {
  const code = document.querySelector("#first-visit code");
  code.textContent = command;
  code.after(copyButton("Copy command"));
  document.getElementById("first-visit").hidden = false;
}

"""What every web page is checked for: contrast, names for what can be used, and its width."""

import sys

# The contrast of each text with what is behind it (WCAG 2.1, 1.4.3), worst first.
CONTRAST = """
const rgb = (c) => c.match(/[\\d.]+/g).map(Number);
const light = (c) => { const [r, g, b] = c.map((v) => (v /= 255) <= .04045 ? v / 12.92 : ((v + .055) / 1.055) ** 2.4);
  return .2126 * r + .7152 * g + .0722 * b; };
const behind = (e) => { for (; e; e = e.parentElement) { const s = getComputedStyle(e);
  if (s.backgroundImage !== "none") return rgb(s.backgroundImage.match(/rgba?\\([^)]*\\)/)[0]);
  const c = rgb(s.backgroundColor); if ((c[3] ?? 1) > .7) return c; } return [255, 255, 255]; };
const found = [];
const walk = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
while (walk.nextNode()) {
  const e = walk.currentNode.parentElement;
  if (!walk.currentNode.data.trim() || !e.checkVisibility() || e.closest("noscript, video, .skip, .unseen")) continue;
  const [a, b] = [light(rgb(getComputedStyle(e).color)), light(behind(e))].sort((x, y) => y - x);
  found.push([(a + .05) / (b + .05), e.className, walk.currentNode.data.trim().slice(0, 40)]);
}
return found.sort((x, y) => x[0] - y[0]).slice(0, 3);
"""
# What can be used but has no name for people who only hear the page.
NAMELESS = """
return [...document.querySelectorAll("a, button, input, meter, video, [role=img], img")]
  .filter((e) => e.checkVisibility() && !(e.getAttribute("aria-label") || e.labels?.[0]?.textContent
    || e.textContent.trim() || e.hasAttribute("alt") || e.tagName === "VIDEO")).map((e) => e.outerHTML);
"""


def check(what, got, good):
    if not good:
        sys.exit(f"FAILED: {what}: {got}")


def check_readable(b, where):
    worst = b.run(CONTRAST)
    check(f"{where}: contrast below 4.5", worst, worst[0][0] >= 4.5)
    check(f"{where}: without a name", b.run(NAMELESS), not b.run(NAMELESS))
    wide = b.run("return document.documentElement.scrollWidth - innerWidth")
    check(f"{where}: wider than the screen by", wide, wide <= 0)

// Updates a view in place.

/** Make the children of `old` equal to those of `fresh`. Elements are reused, which keeps the focus, scroll positions
 * and open <details>. Event handlers are not copied.
 * @param {Element} old
 * @param {Element} fresh */
export function patch(old, fresh) {
  const children = [...fresh.childNodes];
  children.forEach((next, i) => {
    const node = old.childNodes[i];
    if (!node) old.append(next);
    else if (node.nodeName !== next.nodeName) node.replaceWith(next);
    else if (node instanceof Element && next instanceof Element) {
      for (const name of node.getAttributeNames()) if (name !== "open" && !next.hasAttribute(name)) node.removeAttribute(name);
      for (const { name, value } of next.attributes) if (node.getAttribute(name) !== value) node.setAttribute(name, value);
      patch(node, next);
    } else if (node.nodeValue !== next.nodeValue) node.nodeValue = next.nodeValue;
  });
  while (old.childNodes.length > children.length) old.lastChild?.remove();
}

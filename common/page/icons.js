// The icons, as paths in a box of 20 by 20. They are drawn inline, so that they have the colour of their text.

/** @type {Record<string, string>} */
const PATHS = {
  folder: "M3 6.5A1.5 1.5 0 0 1 4.5 5h3.2l1.8 2h6A1.5 1.5 0 0 1 17 8.5v6a1.5 1.5 0 0 1-1.5 1.5h-11A1.5 1.5 0 0 1 3 14.5z",
  library: "M3.5 3.5h5v5h-5zM11.5 3.5h5v5h-5zM3.5 11.5h5v5h-5zM11.5 11.5h5v5h-5z",
  clock: "M10 3a7 7 0 1 0 0 14 7 7 0 0 0 0-14zM10 6.5V10l2.5 1.5",
  trash: "M4 6h12M8 6V3.5h4V6M5.5 6l.7 10.5h7.6L14.5 6M8.7 9v4.5M11.3 9v4.5",
  disks: "M3 4h14v5H3zM3 11h14v5H3zM6 6.5h.5M6 13.5h.5",
  settings: "M3 6h8M15 6h2M3 14h2M9 14h8M13 4a2 2 0 1 0 0 4 2 2 0 0 0 0-4zM7 12a2 2 0 1 0 0 4 2 2 0 0 0 0-4z",
  lock: "M5 9h10v8H5zM7 9V6.5a3 3 0 0 1 6 0V9",
  shield: "M10 2.5l6 2.2V10c0 3.6-2.6 6.2-6 7.5-3.4-1.3-6-3.9-6-7.5V4.7zM7.3 10l2 2 3.5-4",
  alert: "M10 3l7.5 13h-15zM10 8.3v3.2M10 13.7v.1",
  mirror: "M7 7h10v10H7zM13 4.5V3H3v10h1.5",
  scrub: "M3 5h14M3 10h5M3 15h5M11 13l2.2 2.2L17 10.5",
  fill: "M10 3a7 7 0 1 0 7 7h-7zM13 2.8A7 7 0 0 1 17.2 7H13z",
  rebuild: "M16 8.5A6.2 6.2 0 0 0 4.8 6.5M4 11.5a6.2 6.2 0 0 0 11.2 2M4.5 3v3.7h3.7M15.5 17v-3.7h-3.7",
  moon: "M16 11.8A6.5 6.5 0 0 1 8.2 4 6.5 6.5 0 1 0 16 11.8z",
  search: "M9 4a5 5 0 1 0 0 10A5 5 0 0 0 9 4zM12.8 12.8l3.7 3.7",
  upload: "M10 13V3.5M6.3 7L10 3.3 13.7 7M3.5 13v3.5h13V13",
  undo: "M7 4L3.5 7.5 7 11M4 7.5h8a4.2 4.2 0 0 1 0 8.5H8",
  plus: "M10 4.5v11M4.5 10h11",
  close: "M5.5 5.5l9 9M14.5 5.5l-9 9",
  next: "M8 5.5l4.5 4.5L8 14.5",
  play: "M7 4.5v11l9-5.5z",
  video: "M3 4.5h14v11H3zM8.5 7.7v4.6l3.8-2.3z",
  photo: "M3 4.5h14v11H3zM3 13.5l4.5-4 4 3.5 2-1.5L17 14M13 7.7v.1",
  file: "M5 3h6.5L15 6.5V17H5zM8 10.5h4M8 13.5h4",
  more: "M4.5 9.4a.6.6 0 1 0 .01 0M10 9.4a.6.6 0 1 0 .01 0M15.5 9.4a.6.6 0 1 0 .01 0",
  previous: "M12 5.5L7.5 10l4.5 4.5",
};

/** @param {string} tag
 * @param {Record<string, string>} attributes */
export function svg(tag, attributes) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  return element;
}

/** @param {string} name */
export function icon(name) {
  const element = svg("svg", { class: "i", viewBox: "0 0 20 20", "aria-hidden": "true" });
  element.append(svg("path", { d: PATHS[name] }));
  return element;
}

/** Put an icon at the start of each element of the page that has `data-icon`. */
export function drawIcons() {
  for (const element of document.querySelectorAll("[data-icon]")) element.prepend(icon(element.getAttribute("data-icon") ?? ""));
}

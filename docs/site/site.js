// A click on a section's name in the navigation opens the section, like one on its arrow.
for (const name of document.querySelectorAll(".chapter-link-wrapper > span")) {
  name.addEventListener("click", () => name.nextElementSibling?.click());
}

// Draws the page's diagrams. On a narrow screen, a diagram scrolls instead of shrinking until it is unreadable.
const MIN_DIAGRAM_SCALE = 0.6;

async function drawDiagrams() {
  mermaid.initialize({ startOnLoad: false, theme: "neutral" });
  await mermaid.run({ querySelector: ".diagram" });
  for (const svg of document.querySelectorAll(".diagram > svg")) {
    svg.style.minWidth = `${svg.viewBox.baseVal.width * MIN_DIAGRAM_SCALE}px`;
  }
}

for (const code of document.querySelectorAll("code.language-mermaid")) {
  code.parentElement.replaceWith(Object.assign(document.createElement("div"), { className: "diagram", textContent: code.textContent }));
}
// Mermaid has several megabytes, so only pages with a diagram load it.
if (document.querySelector(".diagram")) {
  document.head.append(Object.assign(document.createElement("script"), { src: `${path_to_root}mermaid/dist/mermaid.min.js`, onload: drawDiagrams }));
}

// Searches the manual in the browser. The index is loaded by script elements, which also work without a server.
"use strict";

const root = document.body.dataset.root;
const field = document.getElementById("search");
const results = document.getElementById("results");
const article = document.querySelector("article");
let index;

function element(name, properties) {
  return Object.assign(document.createElement(name), properties);
}

function load(path) {
  return new Promise((onload, onerror) => {
    document.head.append(element("script", { src: `${root}/${path}`, onload, onerror }));
  });
}

async function buildIndex() {
  await Promise.all([load("search/lunr.js"), load("search/sections.js")]);
  return lunr(function () {
    this.field("title", { boost: 10 });
    this.field("page", { boost: 3 });
    this.field("text");
    sections.forEach((section, id) => this.add({ id, ...section }));
  });
}

// Returns the text around the first occurrence of one of the words.
function excerpt(text, words) {
  const places = words.map((word) => text.toLowerCase().indexOf(word)).filter((place) => place >= 0);
  const start = places.length > 0 ? Math.max(0, Math.min(...places) - 60) : 0;
  return `${start > 0 ? "…" : ""}${text.slice(start, start + 220)}…`;
}

function showResults(visible) {
  results.hidden = !visible;
  article.hidden = visible;
}

async function search() {
  const ready = await (index ??= buildIndex());
  const words = field.value.toLowerCase().match(/[\p{L}\p{N}_]+/gu) ?? [];
  showResults(words.length > 0);
  if (words.length === 0) return;
  const hits = ready.query((query) => {
    query.term(words, { boost: 10 });
    // The last word may be incomplete.
    query.term(words.at(-1), { usePipeline: false, wildcard: lunr.Query.wildcard.TRAILING });
  });
  // Sections with the exact text come first, because the index splits options such as --node-timeout into words.
  const phrase = field.value.trim().toLowerCase();
  const hasPhrase = (hit) => `${sections[hit.ref].title} ${sections[hit.ref].text}`.toLowerCase().includes(phrase);
  if (words.length > 1) hits.sort((first, second) => hasPhrase(second) - hasPhrase(first));
  results.replaceChildren(element("h1", { textContent: hits.length > 0 ? "Search results" : "Nothing found" }));
  for (const hit of hits.slice(0, 20)) {
    const { url, page, title, text } = sections[hit.ref];
    results.append(
      element("a", {
        href: `${root}/${url}`,
        textContent: page === title ? page : `${page}: ${title}`,
        onclick: () => showResults(false),
      }),
      element("p", { textContent: excerpt(text, words) }),
    );
  }
  scrollTo(0, 0);
}

field.addEventListener("input", search);

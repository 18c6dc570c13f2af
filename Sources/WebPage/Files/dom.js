// Builds and updates DOM elements. Data from the cluster always becomes text, never markup.

import { path } from './api.js';

// Creates an element: `h('a.name', {href: '/'}, 'text', otherElement)`.
export function h(what, ...parts) {
  const [tag, ...classes] = what.split('.');
  const element = document.createElement(tag);
  if (classes.length) element.className = classes.join(' ');
  for (const part of parts.flat(Infinity)) add(element, part);
  return element;
}

function add(element, part) {
  if (part === null || part === undefined || part === false) return;
  if (part instanceof Node || typeof part !== 'object') return element.append(part);
  for (const [name, value] of Object.entries(part)) {
    if (value === null || value === undefined || value === false) continue;
    if (name === 'style') for (const key in value) element.style.setProperty(key, value[key]);
    else if (name.startsWith('on')) element[name] = value;
    else element.setAttribute(name, value === true ? '' : value);
  }
}

// Sets the content of `holder` to `parts`. Only differences are applied, so that focus and selection stay.
export function draw(holder, ...parts) {
  patchChildren(holder, h('div', ...parts));
}

function patchChildren(old, next) {
  const was = [...old.childNodes];
  const is = [...next.childNodes];
  is.forEach((node, i) => (i < was.length ? patch(was[i], node) : old.append(node)));
  for (const node of was.slice(is.length)) node.remove();
}

function patch(old, next) {
  if (old.nodeName !== next.nodeName) return old.replaceWith(next);
  if (old.nodeType === Node.TEXT_NODE) {
    if (old.data !== next.data) old.data = next.data;
    return;
  }
  // `open` is kept, because the user decides whether a `details` element is open.
  const kept = ['style', 'open'];
  for (const { name } of [...old.attributes]) {
    if (!next.hasAttribute(name) && !kept.includes(name)) old.removeAttribute(name);
  }
  for (const { name, value } of next.attributes) {
    // The Content Security Policy forbids style attributes, but allows styles that a script sets.
    if (name !== 'style' && old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  if (old.style.cssText !== next.style.cssText) old.style.cssText = next.style.cssText;
  old.onclick = next.onclick;
  patchChildren(old, next);
}

// Renders a user-defined name. Invisible characters are shown as escapes.
// The name is isolated, so that it can't change the direction of the surrounding text.
export function named(text) {
  return h('bdi', visible(text ?? ''));
}

// Like `named`, but line breaks and tabs stay as they are.
export function lines(text) {
  return h('bdi', text.replace(/[^\n\t]+/g, visible));
}

// Creates a link from a text and path segments: `link('node-1', 'nodes', 'node-1')`.
export function link(text, ...where) {
  return h('a', { href: path(...where) }, named(text));
}

// `heads`: the column names. The prefix `#` marks a numeric column.
// The first cell of each row is the row's header.
export function table(heads, rows) {
  const kind = heads.map((name) => (name[0] === '#' ? '.number' : ''));
  const cell = (part, i) => (i ? h(`td${kind[i]}`, part) : h('th', { scope: 'row' }, part));
  const body = rows.map((row) => h('tr', row.map(cell)));
  const head = heads.map((name, i) => h(`th${kind[i]}`, { scope: 'col' }, name.replace('#', '')));
  return h('div.wide-table', h('table', h('thead', h('tr', head)), h('tbody', body)));
}

export function fact(name, ...value) {
  return [h('dt', name), h('dd', value)];
}

// Renders one `name=value` pair per line.
export function pairs(all) {
  return Object.entries(all).map(([name, value]) => h('div', h('code', named(`${name}=${value}`))));
}

const hidden = /[\u0000-\u001f\u007f-\u009f\u200b\u200e\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g;

export function visible(text) {
  return String(text).replace(hidden, (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

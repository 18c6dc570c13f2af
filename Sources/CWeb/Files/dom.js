// Elements by hand. What comes from the cluster becomes text, never markup.

import { path } from './api.js';

// `h('a.name', {href: '/'}, 'text', otherElement)`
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

// Makes the content of `holder` what `parts` are, and touches only what differs: focus and selection stay.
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
  // Whether details are open is the reader's choice.
  const kept = ['style', 'open'];
  for (const { name } of [...old.attributes]) {
    if (!next.hasAttribute(name) && !kept.includes(name)) old.removeAttribute(name);
  }
  for (const { name, value } of next.attributes) {
    // The policy of the page forbids style attributes, but not styles that are set from here.
    if (name !== 'style' && old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  if (old.style.cssText !== next.style.cssText) old.style.cssText = next.style.cssText;
  old.onclick = next.onclick;
  patchChildren(old, next);
}

// A name that somebody chose: it cannot change the direction of the text around it,
// and what is invisible in it is shown.
export function named(text) {
  return h('bdi', visible(text ?? ''));
}

// Like `named`, but line breaks and tabs stay as they are.
export function lines(text) {
  return h('bdi', text.replace(/[^\n\t]+/g, visible));
}

// `link('node-1', 'nodes', 'node-1')`: a text, and the words of the path.
export function link(text, ...where) {
  return h('a', { href: path(...where) }, named(text));
}

// `heads`: names of columns, those of numbers with a `#` before; the first cell of each row names it.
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

// Names with the values that they have, one a line.
export function pairs(all) {
  return Object.entries(all).map(([name, value]) => h('div', h('code', named(`${name}=${value}`))));
}

const hidden = /[\u0000-\u001f\u007f-\u009f\u200b\u200e\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g;

export function visible(text) {
  return String(text).replace(hidden, (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

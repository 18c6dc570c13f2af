// Builds and updates DOM elements. Data from the cluster always becomes text, never markup.

import { clock, fullDate } from './amounts.js';
import { path } from './api.js';

// Creates an element: `h('a.name', {href: '/'}, 'text', otherElement)`.
// With `{key}`, `draw` recognises the element among its siblings, even if their order has changed.
// With `{keepsContent: true}`, it updates only the element's attributes.
export function h(what, ...parts) {
  const [tag, ...classes] = what.split('.');
  const element = document.createElement(tag);
  if (classes.length) element.className = classes.join(' ');
  for (const part of parts.flat(Infinity)) add(element, part);
  return element;
}

// Like `h`, for the elements of a picture.
export function svg(tag, ...parts) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const part of parts) add(element, part);
  return element;
}

function add(element, part) {
  if (part === null || part === undefined || part === false) return;
  if (part instanceof Node || typeof part !== 'object') return element.append(part);
  for (const [name, value] of Object.entries(part)) {
    if (value === null || value === undefined || value === false) continue;
    if (name === 'style') for (const key in value) element.style.setProperty(key, value[key]);
    else if (name === 'key' || name === 'keepsContent') element[name] = value;
    else if (name.startsWith('on')) element[name] = (element.handlers ??= {})[name] = value;
    else element.setAttribute(name, value === true ? '' : value);
  }
}

// Sets the content of `holder` to `parts`. Only differences are applied, so that focus and selection stay.
export function draw(holder, ...parts) {
  patchChildren(holder, h('div', ...parts));
}

function patchChildren(old, next) {
  // Nodes of the same type and key are paired in their order.
  const identity = (node) => (node.key === undefined ? node.nodeName : `${node.nodeName} ${node.key}`);
  const unused = Map.groupBy([...old.childNodes].reverse(), identity);
  const children = [...next.childNodes].map((node) => {
    const match = unused.get(identity(node))?.pop();
    if (match) patch(match, node);
    return match ?? node;
  });
  for (const nodes of unused.values()) for (const node of nodes) node.remove();
  arrange(old, children);
}

// Puts the children in this order. The one with the focus never moves, because it would lose the focus.
function arrange(parent, children) {
  let next = parent.firstChild;
  for (const child of children) {
    if (child === next || child.contains(document.activeElement)) next = child.nextSibling;
    else parent.insertBefore(child, next);
  }
}

function patch(old, next) {
  if (old.nodeType === Node.TEXT_NODE) {
    if (old.data !== next.data) old.data = next.data;
    return;
  }
  // A checkbox keeps the user's choice until it is drawn with another state.
  if (old.defaultChecked !== next.defaultChecked) old.checked = next.defaultChecked;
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
  for (const name in { onclick: null, ...old.handlers, ...next.handlers }) old[name] = next[name];
  old.handlers = next.handlers;
  if (!next.keepsContent) patchChildren(old, next);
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

// Shows a point in time briefly. Its tooltip has the date and the zone. With `format` = `fullDate`, so has its text.
export function time(when, format = clock) {
  return when ? h('time', { datetime: new Date(when).toISOString(), title: fullDate(when) }, format(when)) : '–';
}

// `links`: `[text, address, isCurrent]` for each tab.
export function tabs(label, links) {
  const tab = ([text, href, isCurrent]) => h('a', { key: text, href, 'aria-current': isCurrent && 'page' }, text);
  return h('nav.tabs', { 'aria-label': label }, links.filter(Boolean).map(tab));
}

const collator = new Intl.Collator('en', { numeric: true });

// Orders numbers by value, and texts so that "node-9" comes before "node-10".
export function compare(a, b) {
  return typeof a === 'number' && typeof b === 'number' ? a - b : collator.compare(a, b);
}

// Clicks on a header sort ascending, then descending, and then restore the original order (`null`).
export function nextOrder(order, column) {
  if (order?.column !== column) return { column, direction: 'ascending' };
  return order.direction === 'ascending' ? { column, direction: 'descending' } : null;
}

// The content of a table cell that sorts by a number instead of its text.
export function sortsBy(value, ...parts) {
  return h('data', { value }, parts);
}

// The order that the user has chosen for each table, by the table's column names.
const tableOrders = new Map();

// A short table with sortable columns. `heads`: their names. The prefix `#` marks a numeric column.
// The first cell of each row is the row's header, and its text is the row's key.
export function table(heads, rows) {
  const kind = heads.map((name) => (name[0] === '#' ? '.number' : ''));
  const cell = (part, i) => (i ? h(`td${kind[i]}`, part) : h('th', { scope: 'row' }, part));
  const body = rows.map((row, i) => {
    const cells = row.map(cell);
    return h('tr', { key: cells[0].textContent, 'data-row': i }, cells);
  });
  const key = heads.join();
  const head = heads.map((name, i) => {
    const onclick = ({ target }) => {
      tableOrders.set(key, nextOrder(tableOrders.get(key), i));
      sortTable(target.closest('table'), tableOrders.get(key));
    };
    return h(`th${kind[i]}`, { scope: 'col' }, h('button.sort', { type: 'button', onclick }, name.replace('#', '')));
  });
  const element = h('table', h('thead', h('tr', head)), h('tbody', body));
  sortTable(element, tableOrders.get(key));
  return h('div.wide-table', { key }, element);
}

function sortTable({ tHead, tBodies: [body] }, order) {
  for (const head of tHead.rows[0].cells) head.ariaSort = head.cellIndex === order?.column ? order.direction : null;
  const valueOf = (row) => {
    if (!order) return Number(row.dataset.row);
    const cell = row.cells[order.column];
    const text = cell.querySelector('data')?.value ?? cell.querySelector('time')?.dateTime ?? cell.textContent;
    const number = Number(text.replace(/[,%]/g, ''));
    return Number.isNaN(number) ? text : number;
  };
  const sign = order?.direction === 'descending' ? -1 : 1;
  const sorted = [...body.rows].sort((a, b) => sign * compare(valueOf(a), valueOf(b)) || a.dataset.row - b.dataset.row);
  arrange(body, sorted);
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

// A virtualized table of any length. Only the visible rows are in the document.

import { maySubmit } from './access.js';
import { draw, h, nextOrder } from './dom.js';
import { Selection } from './selection.js';

// The maximum scroll height in pixels. A longer list is scaled to this height,
// because browsers can't position elements beyond about 17 million pixels.
const highest = 8_000_000;
// The number of extra rows rendered above and below the visible ones.
const beyond = 6;

// The unique name of a task, job or node.
const nameOf = ({ jobId, taskId, name }) => (taskId ? `${jobId}/${taskId}` : (jobId ?? name));

export class List {
  // `{column, direction}`, with the name of the column. `null`: the order of the source.
  order = null;
  // The items in the document, by their index.
  #shown = new Map();
  // The offset of the viewport in the full list, in pixels. The scroll bar may be coarser.
  #top = 0;
  #scrolled = 0;
  #leaps = false;
  #rest = 0;
  #frame = 0;

  // `columns`: `[name, width, (row) => parts, sortKey]`.
  // The optional sort key is a function of the row, or an `orderBy` of the API.
  // A prefix of the name marks the column: `#` is numeric, `+` is hidden on phones,
  // and `++` is hidden on phones and tablets.
  // `actions(items, done)`: the buttons for selected rows. Without it, rows can't be selected.
  // `sorted()` is called when the user has changed the order. Without it, only `GivenRows` can be sorted.
  constructor(page, { label, columns, rows, empty, actions, sorted, key = nameOf, height = 34 }) {
    this.key = key;
    this.sorted = sorted ?? (rows?.sort && (() => this.rows.sort(this.sortKey, this.order?.direction)));
    if (actions && maySubmit()) {
      this.selection = new Selection(key, actions, () => this.rows && this.#draw(true));
      columns = [['', '1.2rem', (row) => this.selection.checkbox([row], key(row))], ...columns];
    }
    this.columns = columns.map(([name, width, cell, sortKey]) => ({
      name: name.replace(/^\W+/, ''),
      width,
      cell,
      sortKey,
      isNumber: name.includes('#'),
      isWide: name[0] === '+',
      isWidest: name.startsWith('++'),
    }));
    this.height = height;
    this.space = h('div.space', { role: 'presentation' });
    this.scroller = h('div.scroll', { tabindex: 0, role: 'rowgroup', 'aria-label': label }, this.space);
    this.note = h('p.note', { role: 'status' });
    this.empty = empty;
    const widths = (some) => some.map((column) => column.width).join(' ');
    const style = {
      '--wide': widths(this.columns),
      '--medium': widths(this.columns.filter((column) => !column.isWidest)),
      '--narrow': widths(this.columns.filter((column) => !column.isWide)),
    };
    this.heads = h('div.row.head', { role: 'row' });
    const head = h('div', { role: 'rowgroup' }, this.heads);
    this.table = h('div', { role: 'table', 'aria-label': label }, head, this.scroller);
    this.element = h('div.list', { style }, this.table, this.note, this.selection?.element);
    this.scroller.onscroll = () => this.#scroll();
    this.scroller.onkeydown = (event) => this.#key(event);
    const watcher = new ResizeObserver(() => this.redraw());
    watcher.observe(this.scroller);
    page.signal.addEventListener('abort', () => watcher.disconnect());
    if (rows) this.use(rows);
  }

  use(rows) {
    if (this.rows) this.rows.changed = () => {};
    this.rows = rows;
    rows.changed = () => this.redraw();
    this.#shown.clear();
    this.space.replaceChildren();
    this.#top = this.#scrolled = this.scroller.scrollTop = 0;
    this.redraw();
  }

  get sortKey() {
    return this.columns.find(({ name }) => name === this.order?.column)?.sortKey;
  }

  #header({ name, sortKey }) {
    if (!name) return this.selection?.checkbox(this.rows.items, 'all loaded rows');
    if (!sortKey || !this.sorted) return name;
    const onclick = () => {
      this.order = nextOrder(this.order, name);
      this.sorted();
    };
    const direction = this.order?.column === name && this.order.direction;
    return [{ 'aria-sort': direction }, h('button.sort', { type: 'button', onclick }, name)];
  }

  #cell(column, role, ...parts) {
    const kinds = ['span', column.isNumber && 'number', column.isWide && 'wide', column.isWidest && 'widest'];
    return h(kinds.filter(Boolean).join('.'), { role }, parts);
  }

  redraw() {
    this.#frame ||= requestAnimationFrame(() => {
      this.#frame = 0;
      if (this.rows) this.#draw();
    });
  }

  get #total() {
    return this.rows.count * this.height;
  }

  get #ends() {
    const view = this.scroller.clientHeight;
    return [Math.max(0, this.#total - view), Math.max(0, Math.min(this.#total, highest) - view)];
  }

  #scroll() {
    const moved = this.scroller.scrollTop - this.#scrolled;
    if (!moved) return;
    this.#scrolled = this.scroller.scrollTop;
    const [end, barEnd] = this.#ends;
    // Small steps scroll row by row. Dragging the scroll bar jumps proportionally, until it rests for 200 ms.
    if (end === barEnd) this.#top = this.#scrolled;
    else {
      this.#leaps ||= Math.abs(moved) > 2 * this.scroller.clientHeight;
      const moveTo = this.#leaps ? (this.#scrolled / barEnd) * end : this.#top + moved;
      this.#top = Math.max(0, Math.min(end, moveTo));
      clearTimeout(this.#rest);
      this.#rest = setTimeout(() => {
        this.#leaps = false;
        this.#settle();
      }, 200);
    }
    this.redraw();
  }

  #settle() {
    const [end, barEnd] = this.#ends;
    this.scroller.scrollTop = end ? (this.#top / end) * barEnd : 0;
    this.#scrolled = this.scroller.scrollTop;
    this.redraw();
  }

  show(row) {
    this.#top = Math.max(0, Math.min(this.#ends[0], row * this.height));
    this.#settle();
  }

  #key(event) {
    const row = event.target.closest('.row');
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.key === 'Home') this.show(0);
    else if (event.key === 'End') this.show(this.rows.count);
    else if (row && step) {
      const link = [...row.querySelectorAll('a, input')].indexOf(event.target);
      this.#focus(Number(row.dataset.row) + step, link);
    } else return;
    event.preventDefault();
  }

  #focus(index, link) {
    if (index < 0 || index >= this.rows.count) return;
    const view = this.scroller.clientHeight;
    if (index * this.height < this.#top) this.show(index);
    else if ((index + 1) * this.height > this.#top + view) this.show(index + 1 - view / this.height);
    requestAnimationFrame(() => {
      const row = this.space.querySelector(`[data-row="${index}"]`);
      row?.querySelectorAll('a, input')[link]?.focus({ preventScroll: true });
    });
  }

  #draw(hasNewSelection = false) {
    const { rows, height } = this;
    const total = rows.count;
    this.scroller.hidden = !total;
    this.space.style.height = `${Math.min(this.#total, highest)}px`;
    this.#top = Math.min(this.#top, this.#ends[0]);
    const first = Math.max(0, Math.floor(this.#top / height) - beyond);
    const last = Math.min(total - 1, Math.ceil((this.#top + this.scroller.clientHeight) / height) + beyond);
    rows.want(first, last);
    const before = this.#shown;
    this.#shown = new Map();
    // A row keeps its old content until the new data arrives.
    for (let index = first; index <= last; index += 1) this.#shown.set(index, rows.at(index) ?? before.get(index));
    const focused = this.space.querySelector(':focus');
    draw(this.space, [...this.#shown].map(([index, item]) => this.#row(index, item)));
    for (const element of this.space.children) {
      const item = this.#shown.get(Number(element.dataset.row));
      if (!item || (element.item === item && !hasNewSelection)) continue;
      element.item = item;
      draw(element, this.columns.map((column) => this.#cell(column, 'cell', column.cell(item))));
    }
    // If the row with the focus is gone, the list takes the focus.
    if (focused && !focused.isConnected) this.scroller.focus({ preventScroll: true });
    draw(this.heads, this.columns.map((column) => this.#cell(column, 'columnheader', this.#header(column))));
    this.selection?.update(rows.items, rows.items.length === total && !rows.problem);
    this.table.setAttribute('aria-rowcount', total + 1);
    draw(this.note, rows.problem ?? rows.warning ?? (!total && this.empty));
  }

  #row(index, item) {
    const style = { transform: `translateY(${index * this.height - this.#top + this.#scrolled}px)` };
    return h(
      'div.row',
      { key: item && this.key(item), keepsContent: true },
      { role: 'row', 'aria-rowindex': index + 2, 'data-row': index, style },
      h('span', { role: 'cell' }, '…'),
    );
  }
}

// A virtualized table of any length. Only the visible rows are in the document.

import { draw, h } from './dom.js';

// The maximum scroll height in pixels. A longer list is scaled to this height,
// because browsers can't position elements beyond about 17 million pixels.
const highest = 8_000_000;
// The number of extra rows rendered above and below the visible ones.
const beyond = 6;

export class List {
  #shown = new Map();
  // The offset of the viewport in the full list, in pixels. The scroll bar may be coarser.
  #top = 0;
  #scrolled = 0;
  #leaps = false;
  #rest = 0;
  #frame = 0;

  // `columns`: `[name, width, (row) => parts]`.
  // A prefix of the name marks the column: `#` is numeric, `+` is hidden on phones,
  // and `++` is hidden on phones and tablets.
  constructor(page, { label, columns, rows, empty, height = 34 }) {
    this.columns = columns.map(([name, width, cell]) => ({
      name: name.replace(/^\W+/, ''),
      width,
      cell,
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
    const heads = this.columns.map((column) => this.#cell(column, 'columnheader', column.name));
    this.element = h(
      'div.list',
      { role: 'table', 'aria-label': label, style },
      h('div', { role: 'rowgroup' }, h('div.row.head', { role: 'row' }, heads)),
      this.scroller,
      this.note,
    );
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
      const link = [...row.querySelectorAll('a')].indexOf(event.target);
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
      this.#shown.get(index)?.querySelectorAll('a')[link]?.focus({ preventScroll: true });
    });
  }

  #draw() {
    const { rows, height } = this;
    const total = rows.count;
    this.scroller.hidden = !total;
    this.space.style.height = `${Math.min(this.#total, highest)}px`;
    this.#top = Math.min(this.#top, this.#ends[0]);
    const first = Math.max(0, Math.floor(this.#top / height) - beyond);
    const last = Math.min(total - 1, Math.ceil((this.#top + this.scroller.clientHeight) / height) + beyond);
    rows.want(first, last);
    for (const [index, element] of this.#shown) {
      if (index >= first && index <= last) continue;
      // Move the focus to the list, so that it isn't lost when the row is removed.
      if (element.contains(document.activeElement)) this.scroller.focus({ preventScroll: true });
      element.remove();
      this.#shown.delete(index);
    }
    for (let index = first; index <= last; index += 1) {
      const element = this.#shown.get(index) ?? this.#add(index);
      element.style.transform = `translateY(${index * height - this.#top + this.#scrolled}px)`;
      const row = rows.at(index);
      // A row keeps its old content until the new data arrives.
      if (row !== undefined && element.data !== row) {
        element.data = row;
        draw(element, this.columns.map((column) => this.#cell(column, 'cell', column.cell(row))));
      }
    }
    this.element.setAttribute('aria-rowcount', total + 1);
    this.note.textContent = rows.problem ?? (total ? '' : this.empty);
  }

  #add(index) {
    const element = h(
      'div.row',
      { role: 'row', 'aria-rowindex': index + 2, 'data-row': index },
      h('span', { role: 'cell' }, '…'),
    );
    this.#shown.set(index, element);
    this.space.append(element);
    return element;
  }
}

// A list under its filters, kept as it is now.

import { path } from './api.js';
import { h } from './dom.js';
import { Filter } from './filter.js';
import { List } from './list.js';
import { CursorRows, PlacedRows } from './rows.js';

// `where`: the words of its path. `command` makes a line for a terminal of what is asked for.
// Where `length` is known, one can jump to any place of the whole list.
export class Listing {
  #list;

  constructor(page, { where, label, columns, fields, command, length }) {
    this.length = length;
    this.#list = new List(page, { label, columns, empty: 'No matches.' });
    this.filter = new Filter(page, fields, () => {
      const { values } = this.filter;
      const address = (query) => path(...where, { ...values, ...query });
      const isWhole = length && !Object.keys(values).length;
      page.same(command(values), address({}));
      this.#list.use(isWhole ? new PlacedRows(page, address, length()) : new CursorRows(page, address));
      return this.#list.rows.want(0, 0);
    });
    this.elements = [this.filter.element, h('div.holder', this.#list.element)];
  }

  begin() {
    return this.filter.changed();
  }

  refresh() {
    const { rows } = this.#list;
    // A job that is open grows.
    if (rows instanceof PlacedRows) rows.count = this.length();
    return rows.refresh();
  }
}

export async function listPage(page, title, options) {
  page.title(title);
  page.element.classList.add('full');
  const listing = new Listing(page, { label: title, ...options });
  page.element.append(h('h1', title), ...listing.elements);
  page.watch([]);
  await listing.begin();
  page.every(3, () => listing.refresh());
}

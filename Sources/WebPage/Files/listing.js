// A list with filters above it, which can be refreshed.

import { path } from './api.js';
import { h } from './dom.js';
import { Filter } from './filter.js';
import { List } from './list.js';
import { CursorRows, PlacedRows } from './rows.js';

// `where`: the segments of the API path. `command` returns the equivalent command line for the filters.
// If `length` is given and no filter is set, the user can jump to any row.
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
    // An open job can get more tasks.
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

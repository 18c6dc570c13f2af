// A list with filters above it, which can be refreshed.

import { h } from './dom.js';
import { Filter } from './filter.js';
import { List } from './list.js';
import { CursorRows, PlacedRows } from './rows.js';

// `request` converts the filters to the fields of `method`, and `command` to the equivalent command line.
// If `length` is given and no filter is set, the user can jump to any row.
export class Listing {
  #list;

  constructor(page, { method, request, label, columns, fields, command, length }) {
    this.length = length;
    this.#list = new List(page, { label, columns, empty: 'No matches.' });
    this.filter = new Filter(page, fields, () => {
      const { values } = this.filter;
      const source = [method, request(values)];
      const isWhole = length && !Object.keys(values).length;
      page.same(command(values), ...source);
      this.#list.use(isWhole ? new PlacedRows(page, source, length()) : new CursorRows(page, source));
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
  page.watch();
  await listing.begin();
  page.every(3, () => listing.refresh());
}

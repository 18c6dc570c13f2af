// A list with filters above it, which can be refreshed.

import { h } from './dom.js';
import { Filter } from './filter.js';
import { List } from './list.js';
import { CursorRows, PlacedRows, SortedRows } from './rows.js';

// `request` converts the filters to the fields of `method`, and `command` to the equivalent command line.
// If `length` is given and no filter is set, the user can jump to any row.
// The order is part of the URL: `sort=Time`, or `sort=-Time` for descending.
export class Listing {
  #list;
  #filters = null;

  constructor(page, { method, request, label, columns, fields, command, length, actions }) {
    this.length = length;
    const sorted = () => {
      const { order } = this.#list;
      this.filter.set({ sort: order && (order.direction === 'descending' ? '-' : '') + order.column });
    };
    this.#list = new List(page, { label, columns, actions, sorted, empty: 'No matches.' });
    this.filter = new Filter(page, fields, () => {
      const { sort, ...values } = this.filter.values;
      // Otherwise an action would change rows that the filters hide.
      if (this.#filters !== JSON.stringify(values)) this.#list.selection?.clear();
      this.#filters = JSON.stringify(values);
      const direction = sort?.startsWith('-') ? 'descending' : 'ascending';
      this.#list.order = sort && { column: sort.replace(/^-/, ''), direction };
      const { sortKey } = this.#list;
      const orderBy = typeof sortKey === 'string' && sortKey + (direction === 'descending' ? ' desc' : '');
      const source = [method, { ...request(values), orderBy }];
      const isWhole = length && !sortKey && !Object.keys(values).length;
      page.same(command(values), ...source);
      if (sortKey && !orderBy) this.#list.use(new SortedRows(page, source, sortKey, direction));
      else this.#list.use(isWhole ? new PlacedRows(page, source, length()) : new CursorRows(page, source));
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
  // A sorted list of a million tasks costs the leader a second, so slow requests are repeated less often.
  let next = 0;
  page.every(3, async () => {
    const start = performance.now();
    if (start < next) return;
    await listing.refresh();
    next = performance.now() + Math.min(15_000, 10 * (performance.now() - start));
  });
}

// Fetches the rows of a long list on demand. Only the most recently fetched pages are cached.

import { addUsers } from './access.js';
import { count } from './amounts.js';
import { compare } from './dom.js';

const kept = 12;
// The most rows that the browser fetches in order to sort them. Each refresh fetches them again.
const sortedMax = 1000;

class Pages {
  count = 0;
  problem = null;
  warning = null;
  changed = () => {};
  // The rows of each page. The least recently fetched page comes first.
  pages = new Map();
  #stale = new Set();
  #wanted = [0, 0];
  #busy = false;

  // `source`: the method that lists jobs or tasks, and its filters.
  constructor(page, source, size = 100) {
    this.page = page;
    this.source = source;
    this.size = size;
  }

  // The rows in the cache.
  get items() {
    return [...this.pages.values()].flat();
  }

  at(row) {
    const number = this.pageOf(row);
    return this.pages.get(number)?.[row - this.startOf(number)];
  }

  want(first, last) {
    this.#wanted = [first, last];
    return this.#fetch();
  }

  // Marks all pages as stale. Visible pages are fetched now, and the others when they become visible.
  refresh() {
    for (const number of this.pages.keys()) this.#stale.add(number);
    return this.#fetch();
  }

  #next() {
    const last = this.pageOf(this.#wanted[1]);
    for (let number = this.pageOf(this.#wanted[0]); number <= last; number += 1) {
      if (!this.pages.has(number) || this.#stale.has(number)) return number;
    }
    return null;
  }

  async #fetch() {
    if (this.#busy) return;
    this.#busy = true;
    try {
      for (let number; (number = this.#next()) !== null; ) {
        const [method, filters] = this.source;
        const answer = await this.page.call(method, { ...filters, pageSize: this.size, ...this.query(number) });
        const items = answer.jobs ?? answer.tasks;
        await addUsers(answer.tasks ?? []);
        const wasStale = this.#stale.delete(number);
        this.problem = null;
        this.warning = answer.warnings?.[0];
        this.pages.delete(number);
        this.pages.set(number, items);
        if (this.pages.size > kept) this.pages.delete(this.pages.keys().next().value);
        this.took(number, items, answer.nextPageToken);
        // A refresh redraws only after the last visible page. Otherwise the list could shrink and jump.
        if (!wasStale || this.#next() === null) this.changed();
      }
    } catch (error) {
      if (error.name === 'AbortError') return;
      this.problem = error.message;
      this.changed();
    } finally {
      this.#busy = false;
    }
  }
}

// A list of known length with random access.
export class PlacedRows extends Pages {
  constructor(page, source, count) {
    super(page, source);
    this.count = count;
  }

  pageOf(row) {
    return Math.floor(Math.max(0, Math.min(row, this.count - 1)) / this.size);
  }

  startOf(number) {
    return number * this.size;
  }

  query(number) {
    return { startPosition: this.startOf(number) };
  }

  took() {}
}

// A list with cursor pagination. If more pages follow, one extra row is their placeholder.
export class CursorRows extends Pages {
  #starts = [0];
  #cursors = [null];
  // The ID of the last row of each page. Cursors can't be compared, because each contains its time.
  #lastRows = [];
  count = 1;

  pageOf(row) {
    return this.#starts.findLastIndex((start) => start <= Math.max(0, row));
  }

  startOf(number) {
    return this.#starts[number];
  }

  query(number) {
    return { pageToken: this.#cursors[number] };
  }

  took(number, items, next) {
    const end = this.#starts[number] + items.length;
    const lastRow = `${items.at(-1)?.jobId}/${items.at(-1)?.taskId}`;
    if (next && lastRow === this.#lastRows[number] && end === this.#starts[number + 1]) {
      this.#cursors[number + 1] = next;
      return;
    }
    this.#lastRows[number] = lastRow;
    // The list has changed or ends here, so the later pages and their cursors are invalid.
    this.#starts.length = this.#cursors.length = number + 1;
    for (const other of [...this.pages.keys()]) if (other > number) this.pages.delete(other);
    this.count = end;
    if (!next) return;
    this.#starts.push(end);
    this.#cursors.push(next);
    this.count += 1;
  }
}

function sortedBy(items, key, direction) {
  const sign = direction === 'descending' ? -1 : 1;
  return key ? items.toSorted((a, b) => sign * compare(key(a), key(b))) : items;
}

// The first page of a list, in an order that the API doesn't offer.
export class SortedRows extends CursorRows {
  constructor(page, source, ...order) {
    super(page, source, sortedMax);
    this.order = order;
  }

  took(number, items, next) {
    this.pages.set(number, sortedBy(items, ...this.order));
    this.count = items.length;
    if (next) this.problem = `This column sorts only the first ${count(items.length, 'row')}. Set a filter to see others.`;
  }
}

// A list whose rows are all in memory.
export class GivenRows {
  problem = null;
  changed = () => {};
  items = [];
  #given = [];
  #order = [];

  get count() {
    return this.items.length;
  }

  at(row) {
    return this.items[row];
  }

  want() {}

  set(items) {
    this.#given = items;
    this.items = sortedBy(items, ...this.#order);
    this.changed();
  }

  sort(...order) {
    this.#order = order;
    this.set(this.#given);
  }
}

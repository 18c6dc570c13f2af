// The selected rows of a list, and the bar with their actions.

import { mayChange } from './access.js';
import { count } from './amounts.js';
import { draw, h, visible } from './dom.js';

export class Selection {
  #items = new Map();
  element = h('div.selection', { hidden: true });

  // `key(item)`: its unique name. `actions(items, done)`: the buttons for the selected items.
  constructor(key, actions, changed) {
    Object.assign(this, { key, actions, changed });
  }

  // A checkbox that selects those of `items` that the user may change.
  checkbox(items, label) {
    const allowed = items.filter(mayChange);
    if (!allowed.length) return h('span.unseen', 'Not selectable');
    const onchange = ({ target }) => {
      for (const item of allowed) {
        if (target.checked) this.#items.set(this.key(item), item);
        else this.#items.delete(this.key(item));
      }
      this.changed();
    };
    const checked = allowed.every((item) => this.#items.has(this.key(item)));
    return h('input', { type: 'checkbox', 'aria-label': `Select ${visible(label)}`, checked, onchange });
  }

  clear() {
    this.#items.clear();
    this.changed();
  }

  // `loaded`: the latest states of the rows, because they decide which actions apply.
  // `isComplete`: the list has no other rows. Rows that have left it are dropped, so that no action changes them unseen.
  update(loaded, isComplete) {
    if (isComplete && this.#items.size) {
      const keys = new Set(loaded.map(this.key));
      for (const key of this.#items.keys()) if (!keys.has(key)) this.#items.delete(key);
    }
    this.element.hidden = !this.#items.size;
    if (this.element.hidden) return this.element.replaceChildren();
    for (const item of loaded) if (this.#items.has(this.key(item))) this.#items.set(this.key(item), item);
    const clear = () => this.clear();
    draw(
      this.element,
      h('b', { role: 'status' }, `${count(this.#items.size)} selected`),
      h('button', { type: 'button', onclick: clear }, 'Clear selection'),
      this.actions([...this.#items.values()], clear),
    );
  }
}

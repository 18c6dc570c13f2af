// The filters above a list. Their values are stored in the URL, so that users can share a filtered view.

import { h } from './dom.js';
import { mark, states } from './states.js';

export class Filter {
  #timer = 0;

  // `fields`: `{name, label, hint, type}` for an input, `{name, label, flag: true}` for a checkbox.
  // The state filter always comes before these fields.
  constructor(page, fields, changed) {
    this.changed = changed;
    this.element = h(
      'form.filter',
      { role: 'search', onsubmit: () => false },
      h('fieldset.choice', h('legend', 'State'), ['', ...states].map((state) => choice(state))),
      fields.map((field) => this.#field(field)),
    );
    this.element.oninput = (event) => {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#take(), ['text', 'date'].includes(event.target.type) ? 300 : 0);
    };
    page.signal.addEventListener('abort', () => clearTimeout(this.#timer));
    page.requery = () => {
      this.#show();
      this.changed();
    };
    this.#show();
  }

  #field({ name, label, hint, flag, type = 'text' }) {
    if (flag) return h('label', h('input', { type: 'checkbox', name, value: 'true' }), label);
    const input = { type, name, placeholder: hint, autocomplete: 'off', spellcheck: 'false' };
    return h('label', label, h('input', input));
  }

  get values() {
    return Object.fromEntries(new URLSearchParams(location.search));
  }

  #show() {
    const { values } = this;
    for (const input of this.element.elements) {
      if (input.type === 'radio') input.checked = input.value === (values.state ?? '');
      else if (input.type === 'checkbox') input.checked = input.name in values;
      else if (input.name) input.value = values[input.name] ?? '';
    }
  }

  #take() {
    this.#store({ ...Object.fromEntries(new FormData(this.element)), sort: this.values.sort });
  }

  // Changes values that have no field. An empty value is removed.
  set(changes) {
    this.#store({ ...this.values, ...changes });
  }

  #store(values) {
    const words = new URLSearchParams(Object.entries(values).filter(([, value]) => value));
    history.replaceState(null, '', words.size ? `?${words}` : location.pathname);
    this.changed();
  }
}

function choice(state) {
  return h(
    'label',
    h('input', { type: 'radio', name: 'state', value: state }),
    h(`span${state && `.state.${state}`}`, state && mark(state), state || 'all'),
  );
}

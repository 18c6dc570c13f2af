// What a page has while it is shown. When it is left, all of that ends.

import { get, root } from './api.js';
import { draw, h } from './dom.js';
import { unwatch, watch } from './live.js';
import { pulse } from './pulse.js';

export class Page {
  #end = new AbortController();
  signal = this.#end.signal;
  element = h('div.page');
  // Called instead of showing the page anew where only the query of its address has changed.
  requery = null;

  constructor(address) {
    this.path = address.pathname;
  }

  leave() {
    this.#end.abort();
    unwatch();
  }

  get(where) {
    return get(where, this.signal);
  }

  title(...words) {
    document.title = [...words, 'Reeve'].join(' · ');
  }

  // Every page hears about the cluster, for the line at the top.
  watch(topics, handlers = {}) {
    if (this.signal.aborted) return;
    const query = ['cluster=true', ...topics].join('&');
    watch(query, {
      ...handlers,
      cluster: (cluster) => {
        pulse(cluster);
        handlers.cluster?.(cluster);
      },
    });
  }

  // Does it now, and then again and again while somebody looks.
  async every(seconds, work) {
    await work();
    this.#repeat(seconds, work);
  }

  async #repeat(seconds, work) {
    while (await this.#pause(seconds)) {
      // What fails is tried again; the stream's notice tells that the cluster is away.
      await work().catch(() => {});
    }
  }

  #pause(seconds) {
    return new Promise((resolve) => {
      const go = () => {
        if (document.hidden && !this.signal.aborted) return;
        clearTimeout(timer);
        document.removeEventListener('visibilitychange', go);
        this.signal.removeEventListener('abort', go);
        resolve(!this.signal.aborted);
      };
      const timer = setTimeout(() => {
        document.addEventListener('visibilitychange', go);
        go();
      }, seconds * 1000);
      this.signal.addEventListener('abort', go);
    });
  }

  // Shows how to get the same in a terminal, with `reeve` and with curl.
  same(reeve, where, options = '') {
    const url = location.origin + root + where;
    const curl = `reeve token print --header | curl -H @- ${options}${quoted(url)}`;
    draw(document.getElementById('same'), line(reeve), line(curl));
  }

  fail(error) {
    if (this.signal.aborted || error.status === 401) return;
    draw(
      this.element,
      h('h1', error.status === 404 ? 'Not found' : 'Request failed'),
      h('p', error.message),
    );
    // Not an answer of the cluster, but a mistake in these files.
    if (error.status === undefined) return reportError(error);
    if (error.status && error.status < 500) return;
    this.requery = null;
    setTimeout(() => this.signal.aborted || document.dispatchEvent(new Event('again')), 2000);
  }
}

export function visit(address) {
  history.pushState(null, '', address);
  dispatchEvent(new PopStateEvent('popstate'));
}

export function say(text) {
  const element = document.getElementById('said');
  element.textContent = text;
  clearTimeout(say.timer);
  say.timer = setTimeout(() => (element.textContent = ''), 6000);
}

// As a shell takes it for one word.
export function quoted(word) {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${String(word).replaceAll("'", "'\\''")}'`;
}

function line(command) {
  const copy = async () => {
    await navigator.clipboard.writeText(command);
    say('Copied.');
  };
  const label = `Copy ${command.includes('| curl') ? 'curl' : 'reeve'} command`;
  return h(
    'div',
    h('code', command),
    h('button', { type: 'button', onclick: copy, 'aria-label': label }, 'Copy'),
  );
}

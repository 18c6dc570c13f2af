// A page's requests, timers and event stream. They all end when the user leaves the page.

import { call, requestOf } from './api.js';
import { draw, h } from './dom.js';
import { away, unwatch, watch } from './live.js';
import { pulse } from './pulse.js';

export class Page {
  #end = new AbortController();
  signal = this.#end.signal;
  element = h('div.page');
  // If only the URL's query changes, this function is called instead of rebuilding the page.
  requery = null;

  constructor(address) {
    this.path = address.pathname;
  }

  leave() {
    this.#end.abort();
    unwatch();
  }

  call(name, fields) {
    return call(name, fields, this.signal);
  }

  // Returns the items of all pages of a list. The pages are small, so that decoding one fits into a frame.
  async list(name, fields, pageToken) {
    const { nextPageToken, ...rest } = await this.call(name, { ...fields, pageSize: 250, pageToken });
    const items = Object.values(rest).find(Array.isArray);
    return nextPageToken ? items.concat(await this.list(name, fields, nextPageToken)) : items;
  }

  title(...words) {
    document.title = [...words, 'Reeve'].join(' · ');
  }

  // Every page subscribes to the overview, because the header shows the cluster's load.
  watch(topics = {}, handlers = {}) {
    if (this.signal.aborted) return;
    const overview = (cluster) => {
      pulse(cluster);
      handlers.overview?.(cluster);
    };
    watch({ ...topics, overview: true }, { ...handlers, overview });
  }

  // Calls `work` now, and then repeatedly while the tab is visible.
  async every(seconds, work) {
    await work();
    this.#repeat(seconds, work);
  }

  async #repeat(seconds, work) {
    while (await this.#pause(seconds)) {
      // Errors are ignored, because the next call retries and the event stream reports outages.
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

  // Shows the equivalent `reeve` and curl commands in the footer. `data`: a shell word that replaces the body.
  same(reeve, name, fields, data) {
    const { url, body } = requestOf(name, fields);
    const options = body ? `-d ${data ?? quoted(body)} ` : '';
    const curl = `reeve token print --header | curl -H @- ${options}${quoted(location.origin + url)}`;
    draw(document.getElementById('same'), line(reeve), h('details', h('summary', 'With curl'), line(curl)));
  }

  fail(error) {
    if (this.signal.aborted || error.status === 401) return;
    this.requery = null;
    const title = { 0: 'Waiting for the cluster', 403: 'Not allowed', 404: 'Not found' }[error.status];
    this.element.replaceChildren(h('h1', title ?? 'Request failed'), h('p', error.message));
    if (error.status !== undefined) away(error.status === 0);
    // An error without a status is a bug in these scripts, not a response of the cluster.
    if (error.status === undefined) return reportError(error);
    if (error.status && error.status < 500) return;
    setTimeout(() => this.signal.aborted || this.reload(), 2000);
  }

  // Builds the page again.
  reload() {
    this.requery = null;
    document.dispatchEvent(new Event('again'));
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

// Quotes a word for the shell, if necessary.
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

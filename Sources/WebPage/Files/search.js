// The dialog that finds pages, jobs, nodes and tasks.

import { call, path } from './api.js';
import { draw, h, named } from './dom.js';
import { nodeState } from './nodes.js';
import { badge } from './states.js';
import { taskBadge } from './tasks.js';

// The most results of each kind.
const pageSize = 6;
// A search reads all tasks of the cluster, so it waits for a pause in the typing.
const pauseMs = 200;

// Whether a key opens the search. In a text field, a slash is text.
export function isSearchKey({ key, ctrlKey, metaKey, target }) {
  if (ctrlKey || metaKey) return key === 'k';
  return key === '/' && !target.matches('textarea, input:not([type=checkbox], [type=radio])');
}

export class Search {
  #input = h('input', {
    name: 'search',
    role: 'combobox',
    placeholder: 'Find a job, task, node or page',
    autocomplete: 'off',
    spellcheck: 'false',
    'aria-label': 'Search',
    'aria-controls': 'results',
  });
  #list = h('div', { id: 'results', role: 'listbox', 'aria-label': 'Results' });
  #note = h('p.note', { role: 'status' });
  #results = [];
  #chosen = 0;
  #request = null;
  #nodes = null;
  #finished = null;

  // Opens the dialog.
  constructor() {
    const dialog = h('dialog.search', { 'aria-label': 'Search' }, this.#input, this.#list, this.#note);
    this.#input.oninput = () => (this.#finished = this.#find());
    this.#input.onkeydown = (event) => this.#key(event);
    dialog.onclick = ({ target }) => {
      if (target === dialog || target.closest('a')) dialog.close();
    };
    dialog.onclose = () => {
      this.#request.abort();
      dialog.remove();
    };
    document.body.append(dialog);
    dialog.showModal();
    this.#find();
  }

  async #find() {
    this.#request?.abort();
    const { signal } = (this.#request = new AbortController());
    const text = this.#input.value.trim();
    const matches = (name) => name.toLowerCase().includes(text.toLowerCase());
    const links = [...document.querySelectorAll('header nav a:not([hidden])')].filter((link) => matches(link.text));
    this.#results = links.map((link) => ['Page', link.text, link.pathname]);
    this.#note.textContent = text && 'Searching …';
    this.#choose(0);
    if (!text) return;
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
    const add = (results) => {
      signal.throwIfAborted();
      this.#results.push(...results);
      this.#choose(this.#chosen);
    };
    try {
      add(await findJobs(text, signal));
      this.#nodes ??= (await call('ListNodes', { pageSize: 10_000, loads: true }, signal)).nodes;
      const nodes = this.#nodes.filter((node) => matches(node.name)).slice(0, pageSize);
      add(nodes.map((node) => ['Node', node.name, path('nodes', node.name), nodeState(node)]));
      add(await findTasks(text, signal));
      this.#note.textContent = this.#results.length ? '' : 'No matches.';
    } catch (error) {
      if (!signal.aborted) this.#note.textContent = error.message;
    }
  }

  #choose(index) {
    this.#chosen = Math.max(0, Math.min(index, this.#results.length - 1));
    const option = ([kind, name, href, state], i) => {
      const attributes = { id: `result-${i}`, role: 'option', href, 'aria-selected': String(i === this.#chosen) };
      return h('a', attributes, h('small', kind), named(name), state?.cloneNode(true));
    };
    draw(this.#list, this.#results.map(option));
    const chosen = this.#list.children[this.#chosen];
    this.#list.hidden = !chosen;
    this.#input.ariaExpanded = Boolean(chosen);
    this.#input.setAttribute('aria-activedescendant', chosen?.id ?? '');
    chosen?.scrollIntoView({ block: 'nearest' });
  }

  async #key(event) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.isComposing || (!step && event.key !== 'Enter')) return;
    event.preventDefault();
    if (step) return this.#choose(this.#chosen + step);
    const { signal } = this.#request;
    if (!this.#results.length) await this.#finished;
    if (!signal.aborted) this.#list.children[this.#chosen]?.click();
  }
}

async function findJobs(text, signal) {
  // The job with this exact ID comes first, even if many newer jobs contain the text.
  const [exact, { jobs, nextPageToken }] = await Promise.all([
    /^\w[\w.@-]*$/.test(text) && call('GetJob', { jobId: text }, signal).catch(() => null),
    call('ListJobs', { text, pageSize }, signal),
  ]);
  const all = exact ? [exact, ...jobs.filter((job) => job.jobId !== exact.jobId)] : jobs;
  const results = all.map(({ jobId, name, state }) => {
    return ['Job', name && name !== jobId ? `${jobId} · ${name}` : jobId, path('jobs', jobId), badge(state)];
  });
  return nextPageToken ? [...results, ['', 'All matching jobs', path('jobs', { text, all: true })]] : results;
}

async function findTasks(text, signal) {
  const { tasks, nextPageToken } = await call('ListTasks', { text, pageSize }, signal);
  const results = tasks.map((task) => {
    return ['Task', `${task.jobId}/${task.taskId}`, path('jobs', task.jobId, 'tasks', task.taskId), taskBadge(task)];
  });
  return nextPageToken ? [...results, ['', 'All matching tasks', path('tasks', { text })]] : results;
}

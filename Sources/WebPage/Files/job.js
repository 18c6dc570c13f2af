// The page of one job: its progress, its dependency graph and its tasks.

import { between, clock, count, span } from './amounts.js';
import { path } from './api.js';
import { draw, h, named } from './dom.js';
import { Graph } from './graph.js';
import { HeatMap } from './heatmap.js';
import { Listing } from './listing.js';
import { orderButtons } from './orders.js';
import { quoted, visit } from './page.js';
import { Places } from './places.js';
import { badge, bar, endedOf, states, withSkipped } from './states.js';
import { taskColumns } from './tasks.js';

export default async function show(page, id) {
  page.title(id);
  const [first, { entries, more }] = await Promise.all([
    page.get(path('jobs', id)),
    page.get(path('jobs', id, 'graph')),
  ]);
  let job = first;
  const head = h('section.head');
  const places = new Places(page, id);
  const pictures = picturesOf(page, id, places, entries, more);
  const listing = new Listing(page, {
    where: ['jobs', id, 'tasks'],
    label: 'Tasks',
    columns: taskColumns,
    fields: [{ name: 'text', label: 'Text', hint: 'in the name' }],
    command: ({ state }) => `reeve ps ${quoted(id)}${state ? ` --state ${state}` : ''}`,
    length: () => job.tasks,
  });
  page.element.append(
    head,
    ...pictures.map((picture) => picture.element),
    h('section.tasks', h('h2', 'Tasks'), listing.elements),
  );

  const pace = new Pace();
  let seen = '';
  const paint = (next) => {
    job = next;
    drawHead(head, job, pace.left(job));
  };
  const renew = async () => {
    const now = JSON.stringify(job);
    if (now === seen) return;
    seen = now;
    await Promise.all([listing.refresh(), pictures.length && places.fetch()]);
    for (const picture of pictures) picture.redraw();
  };
  paint(first);
  page.watch([`job=${encodeURIComponent(id)}`], { job: paint });
  // Larger jobs are polled less often, because the states of a million tasks take a megabyte.
  await Promise.all([listing.begin(), page.every(Math.max(1, job.tasks / 200_000), renew)]);
}

function picturesOf(page, id, places, entries, more) {
  const open = async (place) => {
    const { items } = await page.get(path('jobs', id, 'tasks', { from: place, limit: 1 }));
    visit(path('jobs', id, 'tasks', items[0].name));
  };
  const tasks = entries.reduce((sum, entry) => sum + entry.tasks, more);
  const map = tasks > 1 && new HeatMap(page, places, entries, open);
  const choose = (entry) => {
    if (entry.tasks === 1) return open(entry.from);
    map.look(entry.from, entry.from + entry.tasks);
    map.element.scrollIntoView({ block: 'nearest' });
  };
  return [entries.length > 1 && new Graph(page, places, entries, choose), map].filter(Boolean);
}

function drawHead(holder, job, left) {
  const verbs = [
    job.pending > 0 && 'hold',
    job.pending > 0 && 'release',
    job.failed > 0 && 'retry',
    (job.pending > 0 || job.running > 0) && 'cancel',
  ];
  const time = between(job.submitted, job.ended);
  const speed = left && h('span.quiet', ` · ${left}`);
  const counts = withSkipped(job);
  const item = (state) => {
    const filter = state !== 'skipped' ? state : job.dependencyFailed ? 'failed' : 'cancelled';
    const href = path('jobs', job.id, { state: filter });
    return h('li', h('a', { href }, badge(state), h('b', count(counts[state]))));
  };
  draw(
    holder,
    h(
      'div.title',
      h('h1', named(job.name || job.id)),
      badge(job.state),
      orderButtons(verbs, ['jobs', job.id]),
    ),
    h(
      'p.quiet',
      'Job ',
      h('code', job.id),
      job.user && [' by ', named(job.user)],
      `, submitted ${clock(job.submitted)}, ${job.ended ? `took ${time}` : `${time} ago`}`,
      job.open && ', open for more tasks',
      labels(job.labels),
    ),
    bar(job),
    h(
      'ul.counts',
      h('li', h('b', count(endedOf(job))), ` of ${count(job.tasks)} ended`, speed),
      [...states, 'skipped'].filter((state) => counts[state]).map(item),
    ),
  );
}

export function labels(all) {
  return Object.entries(all).map(([name, value]) => {
    const text = `${name}=${value}`;
    return [' ', h('a.label', { href: path('jobs', { label: text }) }, named(text))];
  });
}

// Estimates the remaining time from the rate at which tasks ended in the last 30 s (at most 200 samples).
class Pace {
  #seen = [];

  left(job) {
    const now = performance.now() / 1000;
    const ended = endedOf(job);
    this.#seen.push([now, ended]);
    while (this.#seen.length > 200 || now - this.#seen[0][0] > 30) this.#seen.shift();
    const [then, before] = this.#seen[0];
    const rate = (ended - before) / (now - then);
    if (!(rate > 0) || now - then < 2 || ended === job.tasks) return null;
    const speed = rate < 10 ? rate.toFixed(1) : count(Math.round(rate));
    return `${speed}/s, about ${span((job.tasks - ended) / rate)} left`;
  }
}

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
import { taskColumns, taskRequest } from './tasks.js';

export default async function show(page, id) {
  page.title(id);
  const [first, graph] = await Promise.all([
    page.call('GetJob', { jobId: id }),
    page.call('GetJobGraph', { jobId: id }),
  ]);
  let job = first;
  const head = h('section.head');
  const places = new Places(page, id);
  const pictures = picturesOf(page, id, places, graph);
  const listing = new Listing(page, {
    method: 'ListTasks',
    request: (filters) => ({ ...taskRequest(filters), jobId: id }),
    label: 'Tasks',
    columns: taskColumns,
    fields: [{ name: 'text', label: 'Text', hint: 'in the name' }],
    command: ({ state }) => `reeve ps ${quoted(id)}${state ? ` --state ${state}` : ''}`,
    length: () => job.taskCounts.total,
  });
  page.element.append(
    head,
    ...pictures.map((picture) => picture.element),
    h('section.tasks', h('h2', 'Tasks'), listing.elements),
  );

  const pace = new Pace();
  let seen = null;
  const paint = (next) => {
    job = next;
    drawHead(head, job, pace.left(job));
  };
  const renew = async () => {
    // Each event brings a new object.
    if (job === seen) return;
    seen = job;
    await Promise.all([listing.refresh(), pictures.length && places.fetch()]);
    for (const picture of pictures) picture.redraw();
  };
  paint(first);
  page.watch({ jobIds: [id] }, { job: paint });
  // Larger jobs are polled less often, because the states of a million tasks take a megabyte.
  await Promise.all([listing.begin(), page.every(Math.max(1, job.taskCounts.total / 200_000), renew)]);
}

function picturesOf(page, id, places, graph) {
  // The boxes of the pictures. The graph can merge several of them.
  const entries = graph.entries.map((entry) => ({
    name: entry.taskId,
    from: entry.startPosition,
    tasks: entry.taskCount,
    after: entry.dependencies,
  }));
  const open = async (place) => {
    const { tasks } = await page.call('ListTasks', { jobId: id, startPosition: place, pageSize: 1 });
    visit(path('jobs', id, 'tasks', tasks[0].taskId));
  };
  const tasks = entries.reduce((sum, entry) => sum + entry.tasks, graph.omittedCount);
  const map = tasks > 1 && new HeatMap(page, places, entries, open);
  const choose = (entry) => {
    if (entry.tasks === 1) return open(entry.from);
    map.look(entry.from, entry.from + entry.tasks);
    map.element.scrollIntoView({ block: 'nearest' });
  };
  return [entries.length > 1 && new Graph(page, places, entries, choose), map].filter(Boolean);
}

function drawHead(holder, job, left) {
  const { pending, running, failed, dependencyFailed } = job.taskCounts;
  const verbs = [
    pending > 0 && 'hold',
    pending > 0 && 'release',
    failed > 0 && 'retry',
    (pending > 0 || running > 0) && 'cancel',
  ];
  const time = between(job.createTime, job.endTime);
  const speed = left && h('span.quiet', ` · ${left}`);
  const counts = withSkipped(job.taskCounts);
  const item = (state) => {
    const filter = state !== 'skipped' ? state : dependencyFailed ? 'failed' : 'cancelled';
    const href = path('jobs', job.jobId, { state: filter });
    return h('li', h('a', { href }, badge(state), h('b', count(counts[state]))));
  };
  draw(
    holder,
    h(
      'div.title',
      h('h1', named(job.name || job.jobId)),
      badge(job.state),
      orderButtons(verbs, { jobId: job.jobId }),
    ),
    h(
      'p.quiet',
      'Job ',
      h('code', job.jobId),
      job.user && [' by ', named(job.user)],
      `, submitted ${clock(job.createTime)}, ${job.endTime ? `took ${time}` : `${time} ago`}`,
      job.open && ', open for more tasks',
      labels(job.labels),
    ),
    bar(job.taskCounts),
    h(
      'ul.counts',
      h('li', h('b', count(endedOf(job.taskCounts))), ` of ${count(job.taskCounts.total)} ended`, speed),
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
    const ended = endedOf(job.taskCounts);
    this.#seen.push([now, ended]);
    while (this.#seen.length > 200 || now - this.#seen[0][0] > 30) this.#seen.shift();
    const [then, before] = this.#seen[0];
    const rate = (ended - before) / (now - then);
    if (!(rate > 0) || now - then < 2 || ended === job.taskCounts.total) return null;
    const speed = rate < 10 ? rate.toFixed(1) : count(Math.round(rate));
    return `${speed}/s, about ${span((job.taskCounts.total - ended) / rate)} left`;
  }
}

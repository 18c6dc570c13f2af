// The overview page of the cluster. Each number links to the corresponding list.

import { between, count, decimal, size } from './amounts.js';
import { draw, h, link, named } from './dom.js';
import { figure, taken } from './figure.js';
import { Plot, usage } from './plot.js';
import { badge, bar, endedOf, reasonText, states } from './states.js';

export default async function show(page) {
  page.title();
  page.same('reeve top', '/overview');
  const now = h('section.figures', { 'aria-label': 'Now' });
  const tasks = h('section');
  const jobs = h('section');
  const failures = h('section');
  const plots = plotsOf(page);
  page.element.append(
    h('h1.unseen', 'Overview'),
    now,
    h('section.plots', { 'aria-label': 'The last hour' }, plots.map(([plot]) => plot.element)),
    h('div.columns', h('div', tasks, failures), jobs),
  );
  // The number of tasks that end per second.
  let rate = null;
  const paint = (cluster) => {
    drawNow(now, cluster, rate);
    drawTasks(tasks, cluster);
    drawFailures(failures, cluster.failures);
  };
  const history = async () => {
    const past = await page.get('/overview/history');
    for (const name of ['ended', 'failed']) {
      past[name] = past[name].map((tasks) => tasks && tasks / past.step);
    }
    rate = past.ended.at(-1) ?? null;
    // Skip the samples before the first node joined. Otherwise the plots would show a meaningless rise.
    const start = past.cpus.findIndex((cpus) => cpus > 0);
    const since = (name) => (start < 0 ? [] : past[name].slice(start));
    for (const [plot, ...names] of plots) plot.set(names.map(since), past.end, past.step);
  };
  const running = async () => drawJobs(jobs, (await page.get('/jobs?limit=8&state=running')).items);
  await Promise.all([page.every(10, history), page.every(3, running)]);
  paint(await page.get('/overview'));
  page.watch([], { cluster: paint });
}

// Returns each plot with the names of the history series that it shows.
function plotsOf(page) {
  const running = [{ name: 'running', colour: 'running', fill: true }];
  const ended = [
    { name: 'all', colour: 'completed', fill: true },
    { name: 'failed', colour: 'failed' },
  ];
  return [
    [new Plot(page, 'CPUs', usage('total'), count), 'cpusUsed', 'cpus'],
    [new Plot(page, 'Memory', usage('total'), size), 'memoryUsed', 'memory'],
    [new Plot(page, 'Running tasks', running, count), 'running'],
    [new Plot(page, 'Ended per second', ended, decimal), 'ended', 'failed'],
  ];
}

function drawNow(holder, cluster, rate) {
  const nodes = `of ${count(cluster.nodes)} in ${count(cluster.racks, 'rack')}`;
  const up = cluster.nodes && cluster.nodesUp / cluster.nodes;
  const perSecond = rate === null ? '–' : `${decimal(rate)}/s`;
  const completed = `${count(cluster.completed)} completed`;
  draw(
    holder,
    taken('CPUs', cluster.cpus, cluster.cpusFree, count, null, '/nodes'),
    taken('Memory', cluster.memory, cluster.memoryFree, size, null, '/nodes'),
    figure('Nodes up', count(cluster.nodesUp), nodes, up, '/nodes'),
    figure('Active jobs', count(cluster.jobsOpen), `of ${count(cluster.jobs)}`, undefined, '/jobs'),
    figure('Tasks ended', perSecond, completed, undefined, '/tasks?state=completed'),
    figure('Queue', count(cluster.queued), `policy ${cluster.policy}`, undefined, '/queue'),
  );
}

function drawTasks(holder, cluster) {
  const item = (state) =>
    h('li', h('a', { href: `/tasks?state=${state}` }, badge(state), h('b', count(cluster[state]))));
  draw(holder, h('h2', 'Tasks'), bar(cluster), h('ul.counts', states.map(item)));
}

function drawFailures(holder, failures) {
  const reasons = Object.entries(failures).sort((a, b) => b[1] - a[1]);
  const most = reasons[0]?.[1] ?? 1;
  const item = ([reason, number]) =>
    h(
      'li',
      link(reasonText(reason), 'tasks', { state: 'failed', reason }),
      h('i', { style: { width: `${(70 * number) / most}%` } }),
      h('b', count(number)),
    );
  draw(
    holder,
    h('h2', 'Failures by reason'),
    reasons.length === 0 && h('p.quiet', 'No failures since the leader started.'),
    h('ul.reasons', reasons.map(item)),
  );
}

function drawJobs(holder, jobs) {
  const item = (job) => {
    const progress = `${count(endedOf(job))} of ${count(job.tasks)}`;
    return h(
      'li',
      h('span', link(job.id, 'jobs', job.id), job.name !== job.id && [' ', h('small', named(job.name))]),
      h('span.quiet', `${progress} · ${between(job.submitted, job.ended)}`),
      bar(job),
    );
  };
  draw(
    holder,
    h('h2', h('a', { href: '/jobs?state=running' }, 'Running jobs')),
    jobs.length === 0 && h('p.quiet', 'None. ', h('a', { href: '/submit' }, 'Submit a job'), '.'),
    h('ul.running', jobs.map(item)),
  );
}

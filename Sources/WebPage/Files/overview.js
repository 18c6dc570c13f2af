// The overview page of the cluster. Each number links to the corresponding list.

import { maySubmit } from './access.js';
import { between, count, customTexts, decimal, size } from './amounts.js';
import { watchProblems } from './attention.js';
import { draw, h, link, named } from './dom.js';
import { figure, meter, taken } from './figure.js';
import { fullness } from './nodes.js';
import { Plot, usage } from './plot.js';
import { badge, bar, cancellations, doneText, reasonText, states, withSkipped } from './states.js';

const reserved = usage('total', 'reserved');
// More jobs or users would push the plots out of sight.
const [jobsMax, usersMax] = [8, 5];

export default async function show(page) {
  page.title();
  page.same('reeve top', 'GetOverview');
  const start = h('section.card.start');
  const attention = h('section.card.attention');
  const now = h('section.figures', { 'aria-label': 'Now' });
  const tasks = h('section');
  const jobs = h('section.jobs');
  const users = h('section.users');
  const failures = h('section');
  const gpus = new Plot(page, 'GPUs', reserved, count);
  gpus.element.hidden = true;
  const plots = plotsOf(page, gpus);
  page.element.append(
    h('h1.unseen', 'Overview'),
    start,
    attention,
    now,
    h('div.columns', jobs, h('div', users, tasks, failures)),
    h('section.plots', { 'aria-label': 'The last hour' }, plots.map(([plot]) => plot.element)),
  );
  // The number of tasks that end per second.
  let rate = null;
  let latest = null;
  let usages = [];
  const paint = (cluster) => {
    latest = cluster;
    draw(start, firstStep(cluster));
    drawNow(now, cluster, rate, usages);
    drawTasks(tasks, cluster.taskCounts);
    drawFailures(failures, cluster.counters.unsuccessful);
  };
  const history = async () => {
    const { samples, interval } = await page.call('GetUsageHistory');
    const last = samples.at(-1);
    rate = last ? last.endedCount / interval : null;
    // An idle cluster sends no overview, but its rate must fall to 0.
    if (latest) drawNow(now, latest, rate, usages);
    gpus.element.hidden = !samples.some((sample) => sample.gpus);
    const steps = stepsOf(samples, interval);
    for (const [plot, valuesOf] of plots) {
      const series = plot.lines.map((_, i) => steps.map((sample) => (sample ? valuesOf(sample, interval)[i] : null)));
      plot.set(series, last?.sampleTime, interval);
    }
  };
  const measure = async () => {
    // Like the reserved amounts, the measured ones cover the nodes that accept tasks.
    const nodes = await page.list('ListNodes', { states: 'up' });
    // Each node measures its whole machine, so nodes on one machine count once.
    const measured = nodes.filter((node) => node.usage);
    usages = [...new Map(measured.map((node) => [node.attributes?.host ?? node.name, node.usage])).values()];
    if (latest) drawNow(now, latest, rate, usages);
  };
  const largest = async () => {
    const [running, owners, { occupancy }] = await Promise.all([
      page.call('ListJobs', { orderBy: 'size desc', pageSize: jobsMax }),
      page.list('ListUsers'),
      page.call('GetOverview'),
    ]);
    drawJobs(jobs, running.jobs);
    drawUsers(users, owners, occupancy);
  };
  const live = async () => {
    paint(await page.call('GetOverview'));
    page.watch({}, { overview: paint });
  };
  await Promise.all([live(), page.every(10, history), page.every(10, measure), page.every(3, largest), watchProblems(page, attention)]);
}

function firstStep({ nodeCount, jobCount }) {
  if (jobCount || !maySubmit()) return null;
  return [
    h('h2', 'Run your first command'),
    h('pre', 'reeve run -- echo hello'),
    h('p', 'Enter it in a terminal, or ', link('submit a job', 'submit'), ' here.'),
    !nodeCount && h('p', 'The cluster has no nodes yet. Add one with ', h('code', 'reeve nodes invite'), '.'),
  ];
}

// Returns one sample for each interval, or `undefined` where it is missing.
function stepsOf(samples, interval) {
  // Skip the samples before the first node joined. Otherwise the plots would show a meaningless rise.
  const start = Date.parse(samples.find((sample) => sample.total.cpus > 0)?.sampleTime);
  const steps = [];
  for (const sample of samples) {
    const step = (Date.parse(sample.sampleTime) - start) / 1000 / interval;
    if (step >= 0) steps[step] = sample;
  }
  return [...steps];
}

// Returns each plot with a function that takes the values of its lines from a sample.
function plotsOf(page, gpus) {
  const running = [{ name: 'running', colour: 'running', fill: true }];
  const ended = [
    { name: 'all', colour: 'completed', fill: true },
    { name: 'failed', colour: 'failed' },
  ];
  const rates = (sample, seconds) => [sample.endedCount / seconds, sample.failedCount / seconds];
  return [
    [new Plot(page, 'CPUs', reserved, count), ({ used, total }) => [used.cpus, total.cpus]],
    [new Plot(page, 'Memory', reserved, size), ({ used, total }) => [used.memoryBytes, total.memoryBytes]],
    [gpus, (sample) => [sample.gpus?.reserved ?? 0, sample.gpus?.total ?? 0]],
    [new Plot(page, 'Running tasks', running, count), (sample) => [sample.runningCount]],
    [new Plot(page, 'Ended per second', ended, decimal), rates],
  ];
}

function drawNow(holder, cluster, rate, usages) {
  const nodes = `of ${count(cluster.nodeCount)} in ${count(cluster.rackCount, 'rack')}`;
  const up = cluster.nodeCount && cluster.upNodeCount / cluster.nodeCount;
  const amounts = cluster.occupancy.resources.filter(({ name, reserved }) => name !== 'disk' || reserved);
  const perSecond = rate === null ? '–' : `${decimal(rate)}/s`;
  const completed = `${count(cluster.taskCounts.completed)} completed`;
  draw(
    holder,
    amounts.map((amount) => taken(amount, usages, '/nodes')),
    figure('Nodes up', count(cluster.upNodeCount), nodes, up, '/cluster'),
    figure('Active jobs', count(cluster.activeJobCount), `of ${count(cluster.jobCount)}`, undefined, '/jobs'),
    figure('Tasks ended', perSecond, completed, undefined, '/tasks?state=completed'),
    figure('Queue', count(cluster.taskCounts.pending), `policy ${cluster.queueOrder}`, undefined, '/queue'),
  );
}

function drawTasks(holder, taskCounts) {
  const counts = withSkipped(taskCounts);
  const item = (state, query = `state=${state}`) =>
    h('li', h('a', { href: `/tasks?${query}` }, badge(state), h('b', count(counts[state]))));
  const skipped = counts.skipped > 0 && item('skipped', `reason=${counts.dependencyFailed ? 'dependency-failed' : 'not-needed'}`);
  draw(holder, h('h2', 'Tasks'), bar(taskCounts), h('ul.counts', states.map((state) => item(state)), skipped));
}

function drawFailures(holder, unsuccessful) {
  const reasons = unsuccessful.filter(({ reason }) => ![...cancellations, 'dependency-failed'].includes(reason));
  reasons.sort((a, b) => b.count - a.count);
  const most = reasons[0]?.count ?? 1;
  const item = ({ reason, count: number }) =>
    h(
      'li',
      link(reasonText(reason), 'tasks', { state: 'failed', reason }),
      h('i', { style: { width: `${(70 * number) / most}%` } }),
      h('b', count(number)),
    );
  draw(
    holder,
    h('h2', 'Failures by reason'),
    reasons.length === 0 && h('p.quiet', 'No task has failed.'),
    h('ul.reasons', reasons.map(item)),
  );
}

const partOf = ({ reserved, total }) => reserved / (total || 1);

// One job or user, with its part of the cluster in the resource of which it has most.
function largestItem(key, name, { resources, fullest }, note) {
  const { cpus, memory, disk, ...custom } = Object.fromEntries(resources.map(({ name, reserved }) => [name, reserved]));
  const amounts = [count(cpus, 'CPU'), size(memory), ...customTexts(custom)];
  const part = h('span', fullness(fullest), meter(partOf(fullest)));
  return h('li', { key }, h('span', name), part, h('small', amounts.join(' · ')), h('small', note));
}

function drawJobs(holder, jobs) {
  const item = (job) => {
    const title = job.name !== job.jobId && [' ', h('small', named(job.name))];
    const name = [link(job.jobId, 'jobs', job.jobId), title, ' · ', named(job.user)];
    const note = `${doneText(job)} done · ${between(job.createTime)}`;
    return largestItem(job.jobId, name, job.occupancy, note);
  };
  draw(
    holder,
    h('h2', h('a', { href: '/jobs?state=running' }, 'Largest running jobs')),
    jobs.length === 0 && h('p.quiet', 'None.'),
    h('ul.largest', jobs.map(item)),
  );
}

function occupancyOf({ used, usedCustomResources }, cluster) {
  const amounts = new Map(Object.entries({ ...usedCustomResources, cpus: used.cpus, memory: used.memoryBytes, disk: used.diskBytes }));
  const resources = cluster.resources.map(({ name, total }) => ({ name, total, reserved: amounts.get(name) ?? 0 }));
  return { resources, fullest: resources.reduce((a, b) => (partOf(b) > partOf(a) ? b : a)) };
}

function drawUsers(holder, users, cluster) {
  const active = users.filter(({ share }) => share.actual > 0).sort((a, b) => b.share.actual - a.share.actual);
  const item = (user) => {
    const name = link(user.name, 'jobs', { user: user.name });
    return largestItem(user.name, name, occupancyOf(user, cluster), `${count(user.pendingTaskCount)} pending`);
  };
  draw(
    holder,
    h('h2', link('Largest users', 'shares')),
    active.length === 0 && h('p.quiet', 'No tasks run.'),
    h('ul.largest', active.slice(0, usersMax).map(item)),
    active.length > usersMax && h('p.quiet', `And ${count(active.length - usersMax, 'more user')}.`),
  );
}

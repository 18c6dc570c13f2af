// The page of one job: its progress, the causes of failures and waits, and one of its tabs.

import { mayChange } from './access.js';
import { between, count, percent } from './amounts.js';
import { path } from './api.js';
import { failures, waiting } from './causes.js';
import { deliveries } from './channels.js';
import { draw, h, link, named, tabs, time } from './dom.js';
import { efficiencyOf } from './efficiency.js';
import { followForecasts, forecastText } from './forecast.js';
import { Graph } from './graph.js';
import { HeatMap } from './heatmap.js';
import { Listing } from './listing.js';
import { orderButtons } from './orders.js';
import { quoted, visit } from './page.js';
import { Places } from './places.js';
import { Results } from './results.js';
import { specOf } from './spec.js';
import { badge, bar, doneText, titleOf, withSkipped, workOf } from './states.js';
import {
  frameworkTaskActions, isHeld, skipReasons, taskActions, taskColumns, taskFields, taskRequest,
} from './tasks.js';
import { Timeline } from './timeline.js';

// Each view has an `element` and the function `refresh`.
const views = {
  timeline: { label: 'Timeline', method: 'GetJobTimeline', create: (page, id, known) => new Timeline(page, id, known) },
  graph: { label: 'Graph', method: 'GetJobGraph', create: graphOf },
  tasks: { label: 'Tasks', method: 'ListTasks', create: tasksOf },
  results: {
    label: 'Results',
    method: 'ListTasks',
    fields: { includeDetails: true },
    verb: 'results',
    create: (page, id) => new Results(page, id),
  },
  efficiency: { label: 'Efficiency', method: 'GetJobUsage', create: efficiencyOf },
  spec: { label: 'Spec', method: 'GetJobSpec', create: specOf },
};

// The answers about the job that was shown last. They keep the top of the page still when the tab changes.
let recent = null;

export default async function show(page, jobId, tab) {
  const job = await page.call('GetJob', { jobId });
  if (recent?.job.jobId !== jobId || recent.job.createTime !== job.createTime) recent = {};
  const known = Object.assign(recent, { job });
  await loadSteps(page, known);
  page.title(titleOf(job));
  tab ??= job.taskCounts.total === 1 ? 'tasks' : 'timeline';
  const { verb = 'show', method, fields } = views[tab];
  page.same(`reeve ${verb} ${quoted(jobId)}`, method, { jobId, ...fields });
  const view = views[tab].create(page, jobId, known);
  const [head, causes, links] = [h('section.head'), h('div.causes'), h('div')];
  page.element.append(head, causes, links);
  const paint = () => {
    const { pending, failed } = known.job.taskCounts;
    drawHead(head, known);
    draw(
      causes,
      failed > 0 && known.failures && failures(known.job, known.failures),
      pending > 0 && known.waiting && waiting(known.job, known.waiting),
      deliveries('Undelivered messages', known.messages?.filter(({ problem }) => problem) ?? []),
    );
    draw(links, tabsOf(known, tab));
  };
  const receive = (next) => {
    // A job that resumes this one takes over its ID.
    if (next.createTime !== job.createTime) return page.reload();
    // After a retry, the same number of tasks can fail for other causes.
    if (next.taskCounts.failed < known.job.taskCounts.failed) grouped = null;
    known.job = next;
    paint();
  };
  let grouped = null;
  const loadCauses = async () => {
    const { pending, failed } = known.job.taskCounts;
    const version = `${failed} ${known.job.endTime}`;
    if (version !== grouped) known.failures = failed && (await page.call('GetJobFailures', { jobId }));
    grouped = version;
    known.waiting = pending && (await page.call('ExplainJobs', { jobId })).jobs[0];
    paint();
  };
  const loadMessages = async () => {
    known.messages = (await page.call('ListMessages', { jobId })).messages;
    paint();
  };
  paint();
  page.watch({ jobIds: [jobId] }, { job: receive });
  const forecastRequest = () => !known.job.endTime && !job.frameworkId && { jobIds: [jobId], includeSteps: true };
  followForecasts(page, forecastRequest, ([forecast]) => {
    known.forecast = forecast;
    drawHead(head, known);
  });
  const loads = [follow(page, known, loadCauses), follow(page, known, () => view.refresh())];
  if (mayChange(job)) loads.push(page.every(5, loadMessages));
  page.element.append(view.element);
  await Promise.all(loads);
}

// Repeats `load` until it has seen the end of the job, and shows its errors.
// Slow calls get longer pauses, because they read all tasks on the leader.
function follow(page, known, load) {
  const problem = page.element.appendChild(h('p.problem', { role: 'status' }));
  let [seenEnd, next] = [null, 0];
  return page.every(1, async () => {
    const [{ endTime }, start] = [known.job, performance.now()];
    if (endTime ? endTime === seenEnd : start < next) return;
    try {
      await load();
      [seenEnd, problem.textContent] = [endTime, ''];
    } catch (error) {
      if (!error.status) throw error;
      problem.textContent = error.message;
      if (error.status < 500) seenEnd = endTime;
    }
    next = performance.now() + Math.min(15_000, 10 * (performance.now() - start));
  });
}

// Loads the tasks and arrays with their dependencies, unless they are known.
async function loadSteps(page, known) {
  const { jobId, taskCounts } = known.job;
  if (known.stepsTotal === taskCounts.total || known.hasMoreSteps) return;
  const { entries, omittedCount } = await page.call('GetJobGraph', { jobId });
  [known.stepsTotal, known.hasMoreSteps] = [taskCounts.total, omittedCount > 0];
  known.steps = entries.map((entry) => ({
    name: entry.taskId,
    from: entry.startPosition,
    tasks: entry.taskCount,
    after: entry.dependencies,
  }));
}

function tabsOf({ job, steps }, current) {
  const applies = {
    graph: steps.some((step) => step.after.length),
    results: mayChange(job) && job.taskCounts.total > 1,
    spec: mayChange(job) && !job.frameworkId,
  };
  const names = Object.keys(views).filter((name) => name === current || applies[name] !== false);
  return tabs('Views', names.map((name) => [views[name].label, path('jobs', job.jobId, name), name === current]));
}

async function openTask(page, jobId, startPosition) {
  const { tasks } = await page.call('ListTasks', { jobId, startPosition, pageSize: 1 });
  visit(path('jobs', jobId, 'tasks', tasks[0].taskId));
}

function graphOf(page, jobId, known) {
  const choose = ({ name, from, tasks }) =>
    tasks === 1 ? openTask(page, jobId, from) : visit(path('jobs', jobId, 'tasks', { text: `/${name}.` }));
  const graph = new Graph(page, new Places(page, jobId), known.steps, choose);
  return { element: graph.element, refresh: () => refreshPicture(graph, known) };
}

async function refreshPicture(picture, known) {
  await Promise.all([picture.places.fetch(), loadSteps(picture.places.page, known)]);
  picture.use(known.steps);
  picture.redraw();
}

function tasksOf(page, jobId, known) {
  const listing = new Listing(page, {
    method: 'ListTasks',
    request: (filters) => ({ ...taskRequest(filters), jobId }),
    label: 'Tasks',
    columns: taskColumns,
    fields: taskFields,
    actions: known.job.frameworkId ? frameworkTaskActions : taskActions,
    command: ({ state }) => `reeve ps ${quoted(jobId)}${state ? ` --state ${state}` : ''}`,
    length: () => known.job.taskCounts.total,
  });
  const open = (position) => openTask(page, jobId, position);
  const map = known.job.taskCounts.total > 1 && new HeatMap(page, new Places(page, jobId), known.steps, open);
  const begun = listing.begin();
  const refresh = () => Promise.all([begun.then(() => listing.refresh()), map && refreshPicture(map, known)]);
  return { element: h('section.tasks', listing.elements, map.element), refresh };
}

function verbsOf({ job, waiting }) {
  const { pending, failed } = job.taskCounts;
  const ofQueue = [
    failed + job.powerCutTaskCount > 0 && !job.reusedBy && 'retry',
    pending > 0 && waiting && (isHeld(waiting.explanation.task) ? 'release' : 'hold'),
  ];
  return [...(job.frameworkId ? [] : ofQueue), !job.endTime && 'cancel'];
}

function drawHead(holder, known) {
  const { job } = known;
  const title = titleOf(job);
  const facts = [
    ![job.jobId, `Job ${job.jobId}`].includes(title) && ['job ', h('code', job.jobId)],
    job.reusedBy && ['resumed as ', link(job.reusedBy, 'jobs', job.reusedBy)],
    job.name && job.name !== title && job.name !== known.steps[0]?.name && named(job.name),
    job.user && named(job.user),
    job.role !== 'batch' && ['role ', named(job.role)],
    job.comment && named(job.comment),
    ['submitted ', time(job.createTime)],
    job.endTime && `took ${between(job.createTime, job.endTime)}`,
    job.cancellingUsers.length > 0 && [
      job.state === 'cancelled' ? 'cancelled by ' : 'tasks cancelled by ',
      named(job.cancellingUsers.join(', ')),
    ],
    job.frameworkId
      ? link('Share and offers of its framework', 'shares', { framework: job.frameworkId })
      : job.open && 'open for more tasks',
    job.locality && localityOf(job.locality),
    job.requeues > 0 && `${count(job.requeues, 'task')} ran again because an attempt was interrupted`,
    job.lostOutputRepeats > 0 && `${count(job.lostOutputRepeats, 'task')} ran again because an output was lost`,
    job.changedInputRepeats > 0 && `${count(job.changedInputRepeats, 'task')} ran again because an input had changed`,
    ...job.dataWarnings.map((warning) => named(warning)),
  ];
  const counts = withSkipped(job.taskCounts);
  const item = (state) => {
    const href = path('jobs', job.jobId, 'tasks', state === 'skipped' ? { reason: skipReasons.join() } : { state });
    return h('li', { key: state }, h('a', { href }, badge(state, `${count(counts[state])} ${state}`)));
  };
  const work = workOf(job);
  draw(
    holder,
    h(
      'div.title',
      h('span.quiet', link('Jobs', 'jobs'), ' /'),
      h('h1', named(title)),
      badge(job.state),
      orderButtons(verbsOf(known), job),
    ),
    h('p.quiet', facts.filter(Boolean).map((fact, i) => [i > 0 && ' · ', fact]), labels(job.labels)),
    known.forecast && !job.endTime && h('p.forecast', named(forecastText(known.forecast, job.state === 'pending'))),
    work.total > 0 && bar(work),
    job.progress && h('p', `${doneText(job)} completed, ${count(work.running)} running, ${count(work.failed)} failed`),
    h(
      'ul.counts',
      job.progress && counts.total > 0 && h('li', 'Tasks:'),
      ['completed', 'failed', 'skipped', 'cancelled', 'running', 'pending'].filter((state) => counts[state]).map(item),
    ),
  );
}

function localityOf({ nodeLocalStarts: node, rackLocalStarts: rack, remoteStarts: remote }) {
  const all = node + rack + remote;
  return `${count(all, 'start')} with inputs: ${percent(node, all)} node-local, ${percent(rack, all)} rack-local`;
}

export function labels(all) {
  return Object.entries(all).map(([name, value]) => {
    const text = `${name}=${value}`;
    return [' ', h('a.label', { href: path('jobs', { label: text }) }, named(text))];
  });
}

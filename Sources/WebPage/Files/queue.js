// The page of the queue: one row for each job with pending tasks, the reason why they wait, and their expected start.

import { between, count } from './amounts.js';
import { sentence } from './causes.js';
import { draw, h, link, named, sortsBy, table } from './dom.js';
import { estimateText, followForecasts, obstacleText } from './forecast.js';
import { taskLink } from './tasks.js';

// The leader needs some milliseconds to explain each job.
const limit = 50;

export default async function show(page) {
  page.title('Queue');
  page.same('reeve ps --queue', 'ExplainJobs', { limit });
  const list = h('section.card.queue', h('p.quiet', 'Loading …'));
  const policy = ['The ', link('policy', 'shares'), ' decides the order.'];
  const note = h('p.quiet.last', 'Starts are estimated from run times and time limits. ', policy);
  page.element.append(h('div.title', h('h1', 'Queue'), note), list);
  page.watch();
  let waiting = null;
  let starts = new Map();
  const paint = () => drawQueue(list, waiting, starts);
  await page.every(3, async () => {
    waiting = await page.call('ExplainJobs', { limit });
    paint();
  });
  // One call for all rows is answered from the forecast that the leader keeps.
  const forecastRequest = () => waiting.jobs.length > 0 && { jobIds: waiting.jobs.map(({ job }) => job.jobId) };
  followForecasts(page, forecastRequest, (forecasts) => {
    starts = new Map(forecasts.map(({ jobId, start }) => [jobId, start]));
    paint();
  });
}

function drawQueue(holder, { jobs, omittedCount }, starts) {
  if (!jobs.length) return draw(holder, h('p.quiet', 'No jobs are waiting.'));
  jobs.sort((a, b) => b.stuck - a.stuck || positionOf(a) - positionOf(b));
  const rows = jobs.map((each) => row(each, starts.get(each.job.jobId)));
  draw(
    holder,
    table(['Job', 'User', 'Next start', 'Reason', '#Pending', '#Running', '#Priority', '#Age'], rows),
    omittedCount > 0 && h('p', `And ${count(omittedCount, 'more job')}. `, link('List all jobs', 'jobs')),
  );
}

// Jobs that wait for something other than their turn come last.
function positionOf({ explanation: { code, queuePosition } }) {
  const isAside = ['held', 'dependency', 'begin-time', 'back-off', 'array-limit'].includes(code);
  return isAside ? Number.MAX_SAFE_INTEGER : queuePosition;
}

function startCell(start) {
  const estimate = start && estimateText(start);
  if (estimate) return sortsBy(Date.parse(start.likelyTime ?? start.notBeforeTime), h('b', estimate));
  return sortsBy(Number.MAX_SAFE_INTEGER, start ? ['unknown', h('small', named(obstacleText(start)))] : '–');
}

function row({ job, explanation: { code, message, task }, stuck }, start) {
  return [
    [link(job.jobId, 'jobs', job.jobId), job.name !== job.jobId && h('small', named(job.name))],
    named(job.user),
    startCell(code === 'held' ? null : start),
    h('p', stuck && h('b.problem', "Can't run. "), sentence(message), ' ', taskLink(task, 'Details')),
    count(job.taskCounts.pending),
    count(job.taskCounts.running),
    task.priority,
    sortsBy(-Date.parse(job.createTime), between(job.createTime)),
  ];
}

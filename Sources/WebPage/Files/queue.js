// The page of the queue: one row for each job with pending tasks, and the reason why they wait.

import { between, count } from './amounts.js';
import { sentence } from './causes.js';
import { draw, h, link, named, sortsBy, table } from './dom.js';
import { taskLink } from './tasks.js';

// The leader needs some milliseconds to explain each job.
const limit = 50;

export default async function show(page) {
  page.title('Queue');
  page.same('reeve ps --queue', 'ExplainJobs', { limit });
  const list = h('section.card.queue', h('p.quiet', 'Loading …'));
  const policy = h('p.quiet.last', 'The policy on ', link('Shares', 'shares'), ' decides the order.');
  page.element.append(h('div.title', h('h1', 'Queue'), policy), list);
  page.watch();
  await page.every(3, async () => {
    const { jobs, omittedCount } = await page.call('ExplainJobs', { limit });
    if (!jobs.length) return draw(list, h('p.quiet', 'No jobs are waiting.'));
    const rows = jobs.sort((a, b) => b.stuck - a.stuck || positionOf(a) - positionOf(b)).map(row);
    draw(
      list,
      table(['Job', 'User', 'Reason', '#Pending', '#Running', '#Priority', '#Age'], rows),
      omittedCount > 0 && h('p', `And ${count(omittedCount, 'more job')}. `, link('List all jobs', 'jobs')),
    );
  });
}

// Jobs that wait for something other than their turn come last.
function positionOf({ explanation: { code, queuePosition } }) {
  const isAside = ['held', 'dependency', 'begin-time', 'back-off', 'array-limit'].includes(code);
  return isAside ? Number.MAX_SAFE_INTEGER : queuePosition;
}

function row({ job, explanation: { message, task }, stuck }) {
  return [
    [link(job.jobId, 'jobs', job.jobId), job.name !== job.jobId && h('small', named(job.name))],
    named(job.user),
    h('p', stuck && h('b.problem', "Can't run. "), sentence(message), ' ', taskLink(task, 'Details')),
    count(job.taskCounts.pending),
    count(job.taskCounts.running),
    task.priority,
    sortsBy(-Date.parse(job.createTime), between(job.createTime)),
  ];
}

// The schedules, or one of them with its runs.

import { caller, maySubmit } from './access.js';
import { draw, h, link, named, table } from './dom.js';
import { confirmed } from './orders.js';
import { quoted, say, visit } from './page.js';
import { badge, states } from './states.js';

// More rows would make the page slow.
const pageSize = 500;

const actions = {
  Run: ['RunSchedule', 'Its job is submitted now.'],
  Pause: ['PauseSchedule', 'Its runs are skipped until you resume it. Its jobs continue.'],
  Resume: ['ResumeSchedule', 'It continues with its next planned time.'],
  Remove: ['DeleteSchedule', 'It submits no more jobs. Its jobs continue.'],
};

export default async function show(page, name) {
  page.watch();
  page.title(name ?? 'Schedules');
  if (name) return showRuns(page, name);
  page.same('reeve schedules', 'ListSchedules');
  const heads = ['Schedule', 'Cron', 'Zone', 'Next', 'Last', 'Result', 'Job'];
  const row = ({ name, cron, timeZone, nextTimes: [next], runs: [last] }) => [
    link(name, 'schedules', name),
    h('code', cron),
    timeZone,
    next ?? 'paused',
    ...(last ? [last.planned, ...resultOf(last)] : ['–', '–', '–']),
  ];
  await page.every(3, async () => {
    const { schedules = [], nextPageToken } = maySubmit() ? await page.call('ListSchedules', { pageSize }) : {};
    const none = h('p', 'A schedule submits a job at recurring times. Add one with ', h('code', 'reeve schedules set'), '.');
    draw(
      page.element,
      h('div.title', h('h1', nextPageToken ? `The first ${pageSize} schedules` : 'Schedules')),
      schedules.length ? h('section', table(heads, schedules.map(row))) : none,
    );
  });
}

function resultOf({ outcome, jobId, jobState }) {
  if (!jobId) return [outcome === 'skipped' ? outcome : h('span', badge('failed'), ` (${outcome})`), '–'];
  return [states.includes(jobState) ? badge(jobState) : 'ended', link(jobId, 'jobs', jobId)];
}

async function showRuns(page, name) {
  page.same(`reeve schedules show ${quoted(name)}`, 'GetSchedule', { name });
  const button = (verb) => {
    const [[method, consequence], label] = [actions[verb], `${verb} schedule`];
    const onclick = async () => {
      if (!(await confirmed([`${verb} `, named(name), '?'], consequence, label))) return;
      const done = verb === 'Remove' ? () => visit('/schedules') : refresh;
      await page.call(method, { name }).then(done, (error) => say(error.message));
    };
    return h(verb === 'Remove' ? 'button.danger' : 'button', { key: verb, type: 'button', onclick }, label);
  };
  const row = (run) => [
    run.planned + (run.lastPlanned ? ` to ${run.lastPlanned}` : run.manual ? ` (by hand, as job ${run.jobId})` : ''),
    ...resultOf(run),
    named(run.reason || '–'),
  ];
  const refresh = async () => {
    const { user, cron, timeZone, overlap, paused, nextTimes, runs } = await page.call('GetSchedule', { name });
    const verbs = [user === caller.user && 'Run', paused ? 'Resume' : 'Pause', 'Remove'].filter(Boolean);
    draw(
      page.element,
      h('div.title', h('h1', named(name)), h('span.buttons', verbs.map(button))),
      h('p', h('code', cron), ` in ${timeZone}. On overlap: ${overlap}. Next run: ${nextTimes[0] ?? 'paused'}.`),
      runs.length ? h('section', table(['Planned', 'Result', 'Job', 'Reason'], runs.map(row))) : h('p', 'No runs yet.'),
    );
  };
  await page.every(3, refresh);
}

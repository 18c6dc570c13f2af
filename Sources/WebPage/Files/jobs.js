// All jobs, the newest first.

import { between, count } from './amounts.js';
import { h, link, named, time } from './dom.js';
import { listPage } from './listing.js';
import { orderButtons } from './orders.js';
import { quoted } from './page.js';
import { badge, bar, doneText, endedOf, withSkipped, workOf } from './states.js';

const duration = (job) => (Date.parse(job.endTime) || Date.now()) - Date.parse(job.createTime);
const progress = (job) => endedOf(workOf(job)) / (workOf(job).total || 1);
const failures = (job) => withSkipped(workOf(job)).failed;

const columns = [
  ['Job', 'minmax(6em, 2fr)', nameCell, (job) => job.jobId],
  ['State', '6.8em', (job) => badge(job.state), (job) => job.state],
  ['Progress', 'minmax(5.2em, 1.5fr)', (job) => bar(workOf(job)), progress],
  ['+#Done', '11.5em', doneText, (job) => workOf(job).completed],
  ['+#Failed', '5em', failedCell, failures],
  ['++User', 'minmax(4em, 0.7fr)', (job) => named(job.user), (job) => job.user],
  ['++#Submitted', '7.5em', (job) => time(job.createTime), 'create_time'],
  ['+#Time', '5em', (job) => between(job.createTime, job.endTime), duration],
];

function actions(jobs, done) {
  const has = (state) => jobs.some((job) => !job.frameworkId && !job.reusedBy && job.taskCounts[state] > 0);
  const verbs = [
    has('failed') && 'retry',
    has('pending') && 'hold',
    has('pending') && 'release',
    jobs.some((job) => !job.endTime) && 'cancel',
  ];
  return orderButtons(verbs, jobs, done);
}

function nameCell(job) {
  return [link(job.jobId, 'jobs', job.jobId), job.name !== job.jobId && h('small', named(job.name))];
}

function failedCell(job) {
  const failed = failures(job);
  if (failed && job.progress) return count(failed);
  return failed ? link(count(failed), 'jobs', job.jobId, 'tasks', { state: 'failed' }) : '–';
}

export default function show(page) {
  const fields = [
    { name: 'text', label: 'Text', hint: 'in ID or name' },
    { name: 'user', label: 'User' },
    { name: 'label', label: 'Label', hint: 'team=imaging' },
    { name: 'reason', label: 'Reason', hint: 'out-of-memory' },
    { name: 'since', label: 'Since', type: 'date' },
    { name: 'until', label: 'Before', type: 'date' },
    { name: 'all', label: 'include jobs that ended over an hour ago', flag: true },
  ];
  return listPage(page, 'Jobs', { method: 'ListJobs', request, columns, fields, command, actions });
}

// The start of a local day. Other texts stay, so that the leader rejects them.
const startOf = (day) => new Date(`${day}T00:00`).toJSON() ?? day;

function request({ state, all, reason, since, until, ...filters }) {
  const period = { since: startOf(since), until: startOf(until), recent: !(all || since || until) };
  return { ...filters, ...period, states: state, reasons: reason?.split(/, */) };
}

function command({ state, user, all, label, text, reason, since, until }) {
  const words = [
    'reeve ps',
    label && quoted(`@${label}`),
    state && `--state ${state}`,
    user && `--user ${quoted(user)}`,
    all && '--all',
    since && `--since ${quoted(since)}`,
    until && `--until ${quoted(until)}`,
    reason && `--reason ${quoted(reason.replaceAll(' ', ''))}`,
    text && `${label ? '| grep -i' : '--name'} ${quoted(text)}`,
  ];
  return words.filter(Boolean).join(' ');
}

// All jobs, the newest first.

import { between, clock, count } from './amounts.js';
import { h, link, named } from './dom.js';
import { listPage } from './listing.js';
import { quoted } from './page.js';
import { badge, bar, withSkipped } from './states.js';

const columns = [
  ['Job', 'minmax(8em, 2fr)', nameCell],
  ['State', '7.5em', (job) => badge(job.state)],
  ['Progress', 'minmax(5em, 1.5fr)', (job) => bar(job.taskCounts)],
  ['+#Tasks', '6em', (job) => count(job.taskCounts.total)],
  ['+#Failed', '5em', failedCell],
  ['++User', 'minmax(4em, 0.7fr)', (job) => named(job.user)],
  ['++#Submitted', '7em', (job) => clock(job.createTime)],
  ['+#Time', '5em', (job) => between(job.createTime, job.endTime)],
];

function nameCell(job) {
  return [link(job.jobId, 'jobs', job.jobId), job.name !== job.jobId && h('small', named(job.name))];
}

function failedCell(job) {
  const { failed } = withSkipped(job.taskCounts);
  return failed ? link(count(failed), 'jobs', job.jobId, { state: 'failed' }) : '–';
}

export default function show(page) {
  const fields = [
    { name: 'text', label: 'Text', hint: 'in ID or name' },
    { name: 'user', label: 'User' },
    { name: 'label', label: 'Label', hint: 'team=imaging' },
    { name: 'all', label: 'include jobs that ended over an hour ago', flag: true },
  ];
  const request = ({ state, all, ...filters }) => ({ ...filters, states: state, recent: !all });
  return listPage(page, 'Jobs', { method: 'ListJobs', request, columns, fields, command });
}

function command({ state, user, all, label, text }) {
  const words = [
    'reeve ps',
    label && quoted(`@${label}`),
    state && `--state ${state}`,
    user && `--user ${quoted(user)}`,
    all && '--all',
    text && `| grep -i ${quoted(text)}`,
  ];
  return words.filter(Boolean).join(' ');
}

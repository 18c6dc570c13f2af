// The page of the tasks of all jobs. The numbers of the overview link to it.

import { between, size } from './amounts.js';
import { link } from './dom.js';
import { listPage } from './listing.js';
import { quoted } from './page.js';
import { badge, reasonText } from './states.js';

export function taskLink(task, text = task.name) {
  return link(text, 'jobs', task.job, 'tasks', task.name);
}

// Shows the task's state, or its phase if that is more informative.
export function taskBadge(task) {
  if (task.phase === 'skipped' || task.reason === 'dependency-failed') return badge('skipped');
  const says = ['blocked', 'assigned', 'held', 'back-off', 'fetching image', 'waiting for its node'];
  return badge(task.state, says.includes(task.phase) ? task.phase : task.state);
}

function why(task) {
  if (task.exitCode) return `exit code ${task.exitCode}`;
  if (task.signal && task.reason === 'signal') return `signal ${task.signal}`;
  return task.reason ? reasonText(task.reason) : '–';
}

const columns = [
  ['State', '8em', taskBadge],
  ['+Node', 'minmax(5em, 0.8fr)', (task) => (task.node ? link(task.node, 'nodes', task.node) : '–')],
  ['#Time', '4.5em', (task) => between(task.started, task.ended)],
  ['++#CPUs', '4em', (task) => task.cpus],
  ['++#Memory', '5.5em', (task) => size(task.memoryPeak || task.memory)],
  ['++#Attempts', '5.5em', (task) => task.attempts],
  ['+Reason', 'minmax(5em, 0.8fr)', why],
];

export const taskColumns = [['Task', 'minmax(6em, 2fr)', (task) => taskLink(task)], ...columns];
export const taskColumnsWithJob = [
  ['Task', 'minmax(8em, 2fr)', (task) => taskLink(task, task.id)],
  ...columns,
];

export default function show(page) {
  const fields = [
    { name: 'text', label: 'Text', hint: 'in the name' },
    { name: 'reason', label: 'Reason', hint: 'exit-code' },
    { name: 'node', label: 'Node' },
    { name: 'user', label: 'User' },
    { name: 'label', label: 'Label', hint: 'team=imaging' },
  ];
  // The command line lists tasks by job or by label only.
  const command = ({ state, label }) =>
    `reeve ps ${label ? quoted(`@${label}`) : 'JOB'}${state ? ` --state ${state}` : ''}`;
  return listPage(page, 'Tasks', { where: ['tasks'], columns: taskColumnsWithJob, fields, command });
}

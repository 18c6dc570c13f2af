// The page of the tasks of all jobs. The numbers of the overview link to it.

import { between, size } from './amounts.js';
import { link } from './dom.js';
import { listPage } from './listing.js';
import { quoted } from './page.js';
import { badge, reasonText } from './states.js';

export function taskLink({ jobId, taskId }, text = `${jobId}/${taskId}`) {
  return link(text, 'jobs', jobId, 'tasks', taskId);
}

// Converts the filters of a list to the fields of `ListTasks`.
export function taskRequest({ state, reason, ...filters }) {
  return { ...filters, states: state, reasons: reason };
}

export const hasEnded = (task) => task.state !== 'pending' && task.state !== 'running';

// A hold has no effect on a task that is already starting.
export const isHeld = (task) => task.held && ['blocked', 'queued', 'backing-off'].includes(task.pendingPhase);

const phaseWords = {
  blocked: 'blocked',
  assigned: 'assigned',
  'backing-off': 'back-off',
  'fetching-image': 'fetching image',
};

// Shows the task's state, or its phase if that is more informative.
export function taskBadge(task) {
  if (hasEnded(task) && ['not-needed', 'dependency-failed'].includes(task.reason)) return badge('skipped');
  if (task.awaitsNode) return badge(task.state, 'waiting for its node');
  return badge(task.state, isHeld(task) ? 'held' : phaseWords[task.pendingPhase]);
}

function why(task) {
  if (task.exitCode) return `exit code ${task.exitCode}`;
  if (task.signal && task.reason === 'signal') return `signal ${task.signal}`;
  return hasEnded(task) && task.reason ? reasonText(task.reason) : '–';
}

const columns = [
  ['State', '8em', taskBadge],
  ['+Node', 'minmax(5em, 0.8fr)', (task) => (task.node ? link(task.node, 'nodes', task.node) : '–')],
  ['#Time', '4.5em', (task) => between(task.startTime, task.endTime)],
  ['++#CPUs', '4em', (task) => task.resources.cpus],
  ['++#Memory', '5.5em', (task) => size(task.usage?.peakMemoryBytes || task.resources.memoryBytes)],
  ['++#Attempts', '5.5em', (task) => task.attemptCount],
  ['+Reason', 'minmax(5em, 0.8fr)', why],
];

export const taskColumns = [['Task', 'minmax(6em, 2fr)', (task) => taskLink(task, task.taskId)], ...columns];
export const taskColumnsWithJob = [
  ['Task', 'minmax(8em, 2fr)', (task) => taskLink(task)],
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
  const options = { method: 'ListTasks', request: taskRequest, columns: taskColumnsWithJob, fields, command };
  return listPage(page, 'Tasks', options);
}

// The page of the tasks of all jobs. The numbers of the overview link to it.

import { between, count, customTexts, size } from './amounts.js';
import { valuesOf } from './api.js';
import { h, link } from './dom.js';
import { listPage } from './listing.js';
import { orderButtons } from './orders.js';
import { quoted } from './page.js';
import { badge, reasonText } from './states.js';

export function taskLink({ jobId, taskId }, text = `${jobId}/${taskId}`) {
  return link(text, 'jobs', jobId, 'tasks', taskId);
}

export const skipReasons = ['dependency-failed', 'not-needed'];

// Converts the filters of a list to the fields of `ListTasks`, which counts skipped tasks as failed or cancelled.
export function taskRequest({ state, reason, ...filters }) {
  const unskipped = valuesOf('FailureReason').filter((each) => !skipReasons.includes(each));
  const reasons = reason?.split(/, */) ?? (['failed', 'cancelled'].includes(state) && unskipped);
  return { ...filters, states: state, reasons, includeSettings: true };
}

export const hasEnded = (task) => task.state !== 'pending' && task.state !== 'running';

// A hold has no effect on a task that is already starting.
export const isHeld = (task) => task.held && ['blocked', 'queued', 'backing-off'].includes(task.pendingPhase);

const phaseWords = {
  blocked: 'blocked',
  assigned: 'assigned',
  'backing-off': 'back-off',
  'fetching-image': 'fetching image',
  'fetching-inputs': 'fetching inputs',
};

// Shows the task's state, or its phase if that is more informative.
export function taskBadge(task) {
  if (hasEnded(task) && skipReasons.includes(task.reason)) return badge('skipped');
  if (task.reusedFrom) return badge(task.state, 'reused');
  if (task.awaitsNode) return badge(task.state, 'waiting for its node');
  if (['prolog', 'epilog'].includes(task.hook)) return badge(task.state, task.hook);
  return badge(task.state, isHeld(task) ? 'held' : phaseWords[task.pendingPhase]);
}

// The buttons that apply to at least one of the tasks.
export function taskActions(tasks, done) {
  const isRunning = tasks.some(({ state }) => state === 'running');
  const verbs = [
    tasks.some(({ state, powerCut }) => state === 'failed' || (state === 'completed' && powerCut)) && 'retry',
    tasks.some(isHeld) && 'release',
    tasks.some((task) => task.state === 'pending' && !task.held) && 'hold',
    isRunning && 'signal',
    isRunning && 'requeue',
    !tasks.every(hasEnded) && 'cancel',
  ];
  return orderButtons(verbs, tasks, done);
}

// A framework decides itself when its tasks start, and whether they run again.
export function frameworkTaskActions(tasks, done) {
  return orderButtons([!tasks.every(hasEnded) && 'cancel'], tasks, done);
}

export function endingOf(task) {
  if (task.exitCode && task.reason === 'exit-code') return `exit code ${task.exitCode}`;
  if (task.signal && task.reason === 'signal') return `signal ${task.signal}`;
  if (task.state === 'pending') return task.pendingReason;
  return hasEnded(task) && task.reason ? reasonText(task.reason) : '–';
}

function requested({ resources, details, nodeCount }) {
  const custom = customTexts({ gpu: details?.gpus, ...details?.customResources });
  const nodes = nodeCount > 1 ? `${count(nodeCount)} × ` : '';
  const memory = resources.memoryBytes ? [size(resources.memoryBytes)] : [];
  const text = nodes + [...custom, count(resources.cpus, 'CPU'), ...memory].join(', ');
  return h('span', { title: text }, text);
}

const nodeCell = ({ node, nodeCount }) => (node ? link(nodeCount > 1 ? `${node}+${nodeCount - 1}` : node, 'nodes', node) : '–');
const peakCell = ({ usage }) => (usage?.peakMemoryBytes ? size(usage.peakMemoryBytes) : '–');

const columns = [
  ['State', '7.5em', taskBadge, 'state'],
  ['+Node', 'minmax(5em, 0.8fr)', nodeCell, (task) => task.node],
  ['#Time', '4.5em', (task) => between(task.startTime, task.endTime), 'run_time'],
  ['++Requested', 'minmax(13em, 2fr)', requested, (task) => task.resources.cpus],
  ['+#Peak memory', '8em', peakCell, 'peak_memory'],
  ['++#Attempts', '6em', (task) => task.attemptCount, (task) => task.attemptCount],
  ['+Reason', 'minmax(5em, 1fr)', endingOf, endingOf],
];

const nameColumn = (cell) => ['Task', 'minmax(6em, 1.5fr)', cell, 'create_time'];
export const taskColumns = [nameColumn((task) => taskLink(task, task.taskId)), ...columns];
export const taskColumnsWithJob = [nameColumn(taskLink), ...columns];

export const taskFields = [
  { name: 'text', label: 'Text', hint: 'in the name' },
  { name: 'reason', label: 'Reason', hint: 'exit-code' },
];

export default function show(page) {
  const fields = [
    ...taskFields,
    { name: 'node', label: 'Node' },
    { name: 'user', label: 'User' },
    { name: 'label', label: 'Label', hint: 'team=imaging' },
  ];
  // The command line lists tasks by job or by label only.
  const command = ({ state, label }) =>
    `reeve ps ${label ? quoted(`@${label}`) : 'JOB'}${state ? ` --state ${state}` : ''}`;
  const options = { method: 'ListTasks', request: taskRequest, columns: taskColumnsWithJob, fields, command };
  return listPage(page, 'Tasks', { ...options, actions: taskActions });
}

// States of tasks and jobs: the same word, mark and colour everywhere.

import { count } from './amounts.js';
import { h, svg } from './dom.js';

export const states = ['pending', 'running', 'completed', 'failed', 'cancelled'];

// The detailed task states, keyed by their letters in the API.
export const phases = {
  b: 'blocked',
  q: 'queued',
  a: 'assigned',
  r: 'running',
  s: 'completed',
  f: 'failed',
  c: 'cancelled',
  k: 'skipped',
};

const marks = {
  pending: 'M6 2.5a3.5 3.5 0 1 0 0 7 3.5 3.5 0 1 0 0-7z',
  running: 'M3.5 2l6 4-6 4z',
  completed: 'M2 6.5l2.8 2.8L10 3.5',
  failed: 'M2.8 2.8l6.4 6.4M9.2 2.8L2.8 9.2',
  cancelled: 'M2.5 6h7',
  skipped: 'M2.5 3l3 3-3 3M6.5 3l3 3-3 3',
};

// A shape for each state, for people who cannot tell the colours apart.
export function mark(state) {
  const shape = svg('path', { d: marks[state] ?? marks.pending });
  return svg('svg', { viewBox: '0 0 12 12', class: 'mark', 'aria-hidden': 'true' }, shape);
}

// `counts`: the `taskCounts` of a job or of the overview.
export function endedOf(counts) {
  return counts.completed + counts.failed + counts.cancelled;
}

// The API counts skipped tasks as failed if a dependency failed, and otherwise as cancelled.
export function withSkipped(counts) {
  const { failed, cancelled, dependencyFailed, notNeeded } = counts;
  const skipped = dependencyFailed + notNeeded;
  return { ...counts, skipped, failed: failed - dependencyFailed, cancelled: cancelled - notNeeded };
}

// The progress of a job, as counts with their `unit`. A framework can report it, because its tasks are often only workers.
export function workOf({ progress, taskCounts }) {
  if (!progress) return taskCounts;
  const pending = progress.total - progress.running - progress.completed - progress.failed;
  return { ...progress, pending, cancelled: 0, dependencyFailed: 0, notNeeded: 0 };
}

export function doneText(job) {
  const { completed, total, unit } = workOf(job);
  return `${count(completed)} of ${count(total)}${unit ? ` ${unit}` : ''}`;
}

// Tasks that end for these reasons are cancelled. With other reasons, they have failed.
export const cancellations = ['cancelled', 'job-stopped', 'not-needed'];

// Formats a reason for display: `out-of-memory` becomes "out of memory".
export function reasonText(reason) {
  return reason.replaceAll('-', ' ');
}

// A chosen ID is a better title than a name of one word, which is the name of the program by default.
export function titleOf({ jobId, name }) {
  if (/^\d+$/.test(jobId)) return name || `Job ${jobId}`;
  return name.includes(' ') ? name : jobId;
}

export function badge(state, word = state) {
  return h(`span.state.${state}`, mark(state), word);
}

export function bar(taskCounts) {
  const counts = withSkipped(taskCounts);
  const all = ['completed', 'failed', 'skipped', 'cancelled', 'running', 'pending'];
  const parts = all.filter((state) => counts[state]);
  const text = parts.map((state) => `${count(counts[state])} ${state}`).join(', ') || 'no tasks';
  return h(
    'span.bar',
    { role: 'img', 'aria-label': text, title: text },
    parts.map((state) => h(`span.${state}`, { style: { 'flex-grow': String(counts[state]) } })),
  );
}

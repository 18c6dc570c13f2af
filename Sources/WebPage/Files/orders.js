// Buttons that change a job, task or node. Each asks for confirmation.

import { mayChange } from './access.js';
import { count, parseSize, parseSpan } from './amounts.js';
import { call } from './api.js';
import { h, named } from './dom.js';
import { say } from './page.js';
import { withSkipped } from './states.js';

const orders = {
  cancel: {
    label: 'Cancel',
    method: 'CancelTasks',
    consequence:
      'Running tasks get SIGTERM, and are killed after their grace period. ' +
      'Pending tasks never start.',
    did: 'cancelling',
  },
  hold: {
    label: 'Hold',
    method: 'HoldTasks',
    consequence: "Pending tasks don't start until you release them. Running tasks continue.",
    did: 'holding',
  },
  release: {
    label: 'Release',
    method: 'ReleaseTasks',
    consequence: 'Held tasks can start again.',
    did: 'released',
  },
  retry: {
    label: 'Retry',
    method: 'RetryTasks',
    consequence: 'Failed tasks run again. The tasks that were skipped because of them run afterwards.',
    did: 'retrying',
    ask: limitFields,
  },
  requeue: {
    label: 'Requeue',
    method: 'RequeueTasks',
    consequence: 'Running tasks are stopped and queued again. This uses no retry.',
    did: 'requeuing',
  },
  signal: {
    label: 'Signal',
    method: 'SignalTasks',
    consequence: 'The commands of running tasks get the signal. Without a handler, they die of most signals.',
    did: 'signalling',
    ask: signalField,
  },
  drain: {
    label: 'Drain',
    method: 'DrainNodes',
    consequence:
      'The node gets no new tasks. ' +
      'Tasks with a checkpoint move to other nodes. All other tasks can finish.',
    did: 'drained',
    ask: () => drainFields(false),
  },
  planWindow: {
    label: 'Plan maintenance of',
    method: 'DrainNodes',
    consequence: 'Tasks that still run are requeued just before the start. Afterwards, the node resumes by itself.',
    did: 'scheduled for maintenance',
    ask: () => drainFields(true),
  },
  cancelWindows: {
    label: 'Cancel maintenance of',
    method: 'ResumeNodes',
    consequence: 'All current and planned windows are removed.',
    did: 'no longer scheduled for maintenance',
    ask: () => ({ read: () => ({ cancelWindows: true }) }),
  },
  resume: {
    label: 'Resume',
    method: 'ResumeNodes',
    consequence: 'The node gets tasks again.',
    did: 'resumed',
  },
};

// `verbs`: keys of `orders`, or `false` for none.
// `targets`: a job, task or node of the API, or a list of one kind. Users without the right get no buttons.
export function orderButtons(verbs, targets, done = () => {}) {
  const all = [targets].flat();
  const main = ['retry', 'release'].find((verb) => verbs.includes(verb));
  const button = (verb) => orderButton(verb, all, done, verb === main);
  return h('span.buttons', all.every(mayChange) && verbs.filter(Boolean).map(button));
}

function orderButton(verb, targets, done, isMain) {
  const { label, method, consequence, did, ask } = orders[verb];
  const [{ name: node, jobId, taskId }] = targets;
  const noun = taskId ? 'task' : jobId ? 'job' : 'node';
  const several = targets.length > 1 && count(targets.length, noun);
  // Add the word "job", because a job's ID is often only a number.
  const name = several || { node, task: `${jobId}/${taskId}`, job: `job ${jobId}` }[noun];
  const button = `${label} ${verb === 'retry' && noun === 'job' ? failedOf(targets) : several || noun}`;
  const onclick = async () => {
    const fields = ask !== undefined && ask();
    if (!(await confirmed([`${label} `, named(name), '?'], consequence, button, fields.element))) return;
    const request = jobId
      ? { selectors: targets.map(({ jobId, taskId }) => ({ jobId, taskId })), ...fields.read?.() }
      : { nodes: targets.map(({ name }) => name), ...fields.read?.() };
    try {
      const { changedCount } = await call(method, request);
      say(jobId ? `${name}: ${did} ${count(changedCount, 'task')}.` : `${name} ${did}.`);
      done();
    } catch (error) {
      say(error.message);
    }
  };
  const look = verb === 'cancel' ? '.danger' : isMain ? '.primary' : '';
  return h(`button${look}`, { key: verb, type: 'button', onclick }, button);
}

function failedOf(jobs) {
  const failed = jobs.reduce((sum, job) => sum + withSkipped(job.taskCounts).failed, 0);
  return failed ? `${count(failed)} failed` : 'tasks';
}

// The fields for the new limits of retried tasks. `read()` returns them as a part of the request.
function limitFields() {
  const amount = (name, label, parse, example) => {
    const input = h('input', { id: name, name, autocomplete: 'off', placeholder: 'unchanged' });
    const read = () => (input.value.trim() ? parse(input.value.trim()) : undefined);
    const problem = `Write a positive number with a unit, such as ${example}.`;
    input.oninput = () => input.setCustomValidity((read() ?? 1) > 0 ? '' : problem);
    return { parts: [h('label', { for: name }, label), input], read };
  };
  const memory = amount('memory', 'Memory', parseSize, '4GiB');
  const time = amount('time', 'Time limit', parseSpan, '1h30m');
  const change = () => {
    const [memoryBytes, seconds] = [memory.read(), time.read()];
    return (memoryBytes || seconds) && { memoryBytes, timeLimit: seconds && `${seconds}s` };
  };
  return { element: h('div.raise', memory.parts, time.parts), read: () => ({ change: change() }) };
}

function drainFields(isWindow) {
  const input = (id, more) => h('input', { id, name: id, autocomplete: 'off', ...more });
  const reason = input('reason');
  const start = input('start', { type: 'datetime-local', required: true });
  const length = input('length', { placeholder: '4h', required: true });
  const seconds = () => parseSpan(length.value.trim());
  length.oninput = () => length.setCustomValidity(seconds() > 0 ? '' : 'Write a number with a unit, such as 4h.');
  const fields = Object.entries({ ...(isWindow && { Start: start, Length: length }), Reason: reason });
  const period = () => isWindow && { startTime: new Date(start.value).toISOString(), duration: `${seconds()}s` };
  return {
    element: h('div.raise', fields.flatMap(([label, field]) => [h('label', { for: field.id }, label), field])),
    read: () => ({ reason: reason.value.trim(), ...period() }),
  };
}

function signalField() {
  const input = h('input', { id: 'signal', name: 'signal', autocomplete: 'off', placeholder: 'USR1' });
  const read = () => ({ signal: input.value.trim() || input.placeholder });
  return { element: h('div.raise', h('label', { for: 'signal' }, 'Signal'), input), read };
}

export function confirmed(question, consequence, yes, fields) {
  return new Promise((resolve) => {
    const buttons = h(
      'p.buttons',
      // Enter in a field presses the first button that submits.
      h('button', { type: 'button', onclick: () => dialog.close() }, 'Go back'),
      h('button.primary', { value: 'yes' }, yes),
    );
    const dialog = h(
      'dialog',
      { 'aria-labelledby': 'question' },
      h('form', { method: 'dialog' }, h('h2', { id: 'question' }, question), h('p', consequence), fields, buttons),
    );
    dialog.onclose = () => {
      dialog.remove();
      resolve(dialog.returnValue === 'yes');
    };
    document.body.append(dialog);
    dialog.showModal();
  });
}

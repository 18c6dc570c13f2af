// Buttons that change a job, task or node. Each asks for confirmation.

import { count } from './amounts.js';
import { call } from './api.js';
import { h, named } from './dom.js';
import { say } from './page.js';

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
  },
  drain: {
    label: 'Drain',
    method: 'DrainNodes',
    consequence:
      'The node gets no new tasks. ' +
      'Tasks with a checkpoint move to other nodes. All other tasks can finish.',
    did: 'drained',
  },
  resume: {
    label: 'Resume',
    method: 'ResumeNodes',
    consequence: 'The node gets tasks again.',
    did: 'resumed',
  },
};

// `verbs`: keys of `orders`, or `false` for none.
// `target`: `{node}`, `{jobId}` or `{jobId, taskId}`.
export function orderButtons(verbs, target, done = () => {}) {
  return h('span.buttons', verbs.filter(Boolean).map((verb) => orderButton(verb, target, done)));
}

function orderButton(verb, target, done) {
  const { label, method, consequence, did } = orders[verb];
  const { node, jobId, taskId } = target;
  const noun = node ? 'node' : taskId ? 'task' : 'job';
  // Add the word "job", because a job's ID is often only a number.
  const name = { node, task: `${jobId}/${taskId}`, job: `job ${jobId}` }[noun];
  const button = `${label} ${verb === 'retry' && noun === 'job' ? 'failed tasks' : noun}`;
  const onclick = async () => {
    if (!(await confirmed([`${label} `, named(name), '?'], consequence, button))) return;
    try {
      const { changedCount } = await call(method, node ? { nodes: [node] } : { selectors: [target] });
      say(node ? `${name} ${did}.` : `${name}: ${did} ${count(changedCount, 'task')}.`);
      done();
    } catch (error) {
      say(error.message);
    }
  };
  return h(`button${verb === 'cancel' ? '.danger' : ''}`, { type: 'button', onclick }, button);
}

export function confirmed(question, consequence, yes) {
  return new Promise((resolve) => {
    const buttons = h(
      'p.buttons',
      h('button', { value: '' }, 'Go back'),
      h('button.primary', { value: 'yes' }, yes),
    );
    const dialog = h(
      'dialog',
      { 'aria-labelledby': 'question' },
      h('form', { method: 'dialog' }, h('h2', { id: 'question' }, question), h('p', consequence), buttons),
    );
    dialog.onclose = () => {
      dialog.remove();
      resolve(dialog.returnValue === 'yes');
    };
    document.body.append(dialog);
    dialog.showModal();
  });
}

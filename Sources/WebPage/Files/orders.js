// Buttons that change a job, task or node. Each asks for confirmation.

import { count } from './amounts.js';
import { path, post } from './api.js';
import { h, named } from './dom.js';
import { say } from './page.js';

const orders = {
  cancel: {
    label: 'Cancel',
    consequence:
      'Running tasks get SIGTERM, and are killed after their grace period. ' +
      'Pending tasks never start.',
    did: 'cancelling',
  },
  hold: {
    label: 'Hold',
    consequence: "Pending tasks don't start until you release them. Running tasks continue.",
    did: 'holding',
  },
  release: {
    label: 'Release',
    consequence: 'Held tasks can start again.',
    did: 'released',
  },
  retry: {
    label: 'Retry',
    consequence: 'Failed tasks run again. The tasks that were skipped because of them run afterwards.',
    did: 'retrying',
  },
  drain: {
    label: 'Drain',
    consequence:
      'The node gets no new tasks. ' +
      'Tasks with a checkpoint move to other nodes. All other tasks can finish.',
    did: 'drained',
  },
  resume: {
    label: 'Resume',
    consequence: 'The node gets tasks again.',
    did: 'resumed',
  },
};

// `verbs`: keys of `orders`, or `false` for none.
// `target`: the segments of the API path, such as `['jobs', 'demo']`.
export function orderButtons(verbs, target, done = () => {}) {
  return h('span.buttons', verbs.filter(Boolean).map((verb) => orderButton(verb, target, done)));
}

function orderButton(verb, target, done) {
  const { label, consequence, did } = orders[verb];
  const words = target.filter((_, i) => i % 2).join('/');
  // Add the word "job", because a job's ID is often only a number.
  const name = target[0] === 'jobs' && target.length === 2 ? `job ${words}` : words;
  const noun = target[0] === 'nodes' ? 'node' : target.length === 2 ? 'job' : 'task';
  const button = `${label} ${verb === 'retry' && noun === 'job' ? 'failed tasks' : noun}`;
  const onclick = async () => {
    if (!(await confirmed([`${label} `, named(name), '?'], consequence, button))) return;
    try {
      const { tasks } = await post(path(...target, verb));
      say(target[0] === 'nodes' ? `${name} ${did}.` : `${name}: ${did} ${count(tasks, 'task')}.`);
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

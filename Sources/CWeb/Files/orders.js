// Buttons that change something, each behind a question.

import { count } from './amounts.js';
import { path, post } from './api.js';
import { h, named } from './dom.js';
import { say } from './page.js';

const orders = {
  cancel: {
    label: 'Cancel',
    consequence:
      'Running tasks are asked to end, and killed if they do not. ' +
      'Tasks that have ended stay as they are.',
    did: 'cancelling',
  },
  hold: {
    label: 'Hold',
    consequence: 'Pending tasks do not start until you release them. Running tasks go on.',
    did: 'holding',
  },
  release: {
    label: 'Release',
    consequence: 'Tasks that were held may start again.',
    did: 'released',
  },
  retry: {
    label: 'Retry failed',
    consequence: 'Failed tasks run again, and so do tasks that could not run because of them.',
    did: 'running again:',
  },
  drain: {
    label: 'Drain',
    consequence:
      'No more tasks are placed on this node. ' +
      'Tasks with a checkpoint go on elsewhere; all others run to their end.',
    did: 'drained',
  },
  resume: {
    label: 'Resume',
    consequence: 'Tasks are placed on this node again.',
    did: 'resumed',
  },
};

// `verbs`: keys of `orders`, or `false` for none.
// `target`: the words of its path, such as `['jobs', 'demo']`.
export function orderButtons(verbs, target, done = () => {}) {
  return h('span.buttons', verbs.filter(Boolean).map((verb) => orderButton(verb, target, done)));
}

function orderButton(verb, target, done) {
  const { label, consequence, did } = orders[verb];
  const words = target.filter((_, i) => i % 2).join('/');
  // The ID of a job is often only a number.
  const name = target[0] === 'jobs' && target.length === 2 ? `job ${words}` : words;
  const onclick = async () => {
    if (!(await confirmed([`${label} `, named(name), '?'], consequence, label))) return;
    try {
      const { tasks } = await post(path(...target, verb));
      say(target[0] === 'nodes' ? `${name} ${did}.` : `${name}: ${did} ${count(tasks, 'task')}.`);
      done();
    } catch (error) {
      say(error.message);
    }
  };
  return h(`button${verb === 'cancel' ? '.danger' : ''}`, { type: 'button', onclick }, label);
}

export function confirmed(question, consequence, yes) {
  return new Promise((resolve) => {
    const buttons = h(
      'p.buttons',
      h('button', { value: '' }, 'Go back'),
      h('button.primary', { value: 'yes' }, `Yes, ${yes.toLowerCase()}`),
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

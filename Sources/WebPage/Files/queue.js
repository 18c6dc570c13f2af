// The page of the queue: the waiting tasks in scheduling order, and the policy that orders them.

import { clock, count, size } from './amounts.js';
import { call } from './api.js';
import { h } from './dom.js';
import { List } from './list.js';
import { confirmed } from './orders.js';
import { say } from './page.js';
import { GivenRows } from './rows.js';
import { taskBadge, taskLink } from './tasks.js';

const orders = {
  fcfs: 'First come, first served',
  priority: 'Highest priority first',
  sjf: 'Shortest first',
  fair: 'Fair share between users',
};

const placements = {
  pack: 'Pack tasks onto few nodes',
  spread: 'Spread tasks over all nodes',
};

const limit = 500;

const columns = [
  ['#Position', '5em', (task) => count(task.place)],
  ['Task', 'minmax(8em, 2fr)', (task) => taskLink(task)],
  ['State', '8em', taskBadge],
  ['+#Priority', '5em', (task) => task.priority],
  ['+#CPUs', '4em', (task) => task.resources.cpus],
  ['+#Memory', '6em', (task) => size(task.resources.memoryBytes)],
  ['++#Submitted', '8em', (task) => clock(task.createTime)],
];

export default async function show(page) {
  page.title('Queue');
  page.element.classList.add('full');
  page.same('reeve ps --queue', 'GetQueue', { limit });
  const rows = new GivenRows();
  const list = new List(page, { label: 'Queue', columns, rows, empty: 'No tasks are waiting.' });
  const note = h('p.quiet');
  const policy = h('form.policy');
  const renew = async () => {
    const { tasks: items } = await page.call('GetQueue', { limit });
    rows.set(items.map((task, i) => ({ ...task, place: i + 1 })));
    const tasks = items.length < limit ? count(items.length, 'task') : `The first ${count(limit)} tasks`;
    note.textContent = `${tasks}, in the order in which they are considered.`;
  };
  page.element.append(h('h1', 'Queue'), policy, note, h('div.holder', list.element));
  page.watch();
  fill(policy, await page.call('GetPolicy'), renew);
  await page.every(2, renew);
}

function fill(form, policy, renew) {
  const apply = h('button.primary', { disabled: true }, 'Apply policy');
  form.replaceChildren(
    h('label', 'Policy', choice('order', orders, policy.order)),
    h('label', 'Placement', choice('placement', placements, policy.placement)),
    tick('backfill', 'reserve resources for large tasks', policy.backfill),
    tick('preempt', 'preempt tasks of lower priority', policy.preempt),
    apply,
  );
  const { order, placement, backfill, preempt } = form.elements;
  const adapt = () => {
    preempt.disabled = order.value !== 'priority';
    if (preempt.disabled) preempt.checked = false;
  };
  adapt();
  form.onchange = () => {
    adapt();
    apply.disabled = false;
  };
  form.onsubmit = async (event) => {
    event.preventDefault();
    const wanted = {
      order: order.value,
      placement: placement.value,
      backfill: backfill.checked,
      maxReservations: backfill.checked ? policy.maxReservations : null,
      preempt: preempt.checked,
    };
    const question = `${orders[wanted.order]}: change the policy?`;
    if (!(await confirmed(question, consequence(policy), 'Change policy'))) return;
    try {
      fill(form, await call('SetPolicy', wanted), renew);
      say('Policy changed.');
      await renew();
    } catch (error) {
      say(error.message);
    }
  };
}

function choice(name, all, now) {
  const option = ([value, text]) => h('option', { value, selected: value === now }, text);
  return h('select', { name }, Object.entries(all).map(option));
}

function tick(name, text, checked) {
  return h('label', h('input', { type: 'checkbox', name, checked }), text);
}

function consequence({ terms, userShares }) {
  const applies = 'The new policy also applies to tasks that are already waiting.';
  const lost = 'The criteria and shares set with `reeve policy set` will be lost.';
  // Criteria can be set only on the command line. A new policy discards them.
  const loses = terms.length > 1 || terms.some((term) => term.label) || Object.keys(userShares).length;
  return loses ? `${applies} ${lost}` : applies;
}

// The form for the scheduling policy. Only operators can change it.

import { isOperator } from './access.js';
import { call } from './api.js';
import { h } from './dom.js';
import { confirmed } from './orders.js';
import { say } from './page.js';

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

// The user's edits stay until the cluster's policy changes.
export function drawPolicy(form, policy) {
  const shown = [policy.order, policy.placement, policy.backfill, policy.preempt].join();
  if (form.dataset.shown === shown) return;
  form.dataset.shown = shown;
  const apply = h('button.primary', { disabled: true }, 'Apply policy');
  form.replaceChildren(
    h(
      'fieldset.policy',
      { disabled: !isOperator() },
      h('label', 'Order', choice('order', orders, policy.order)),
      h('label', 'Placement', choice('placement', placements, policy.placement)),
      tick('backfill', 'reserve resources for large tasks', policy.backfill),
      tick('preempt', 'preempt tasks of lower priority', policy.preempt),
      isOperator() && apply,
    ),
  );
  const { order, preempt } = form.elements;
  const adapt = () => {
    preempt.disabled = order.value !== 'priority';
    if (preempt.disabled) preempt.checked = false;
  };
  adapt();
  form.onchange = () => {
    adapt();
    apply.disabled = false;
  };
  form.onsubmit = (event) => {
    event.preventDefault();
    changePolicy(form, policy).catch((error) => say(error.message));
  };
}

// Sends only the user's edits, and resets the settings that they leave without effect.
async function changePolicy(form, shown) {
  const { order, placement, backfill, preempt } = form.elements;
  const { terms, userShares, maxReservations, halfLife } = await call('GetPolicy');
  const wanted = { order: order.value, placement: placement.value, backfill: backfill.checked, preempt: preempt.checked };
  const policy = Object.fromEntries(Object.entries(wanted).filter(([name, value]) => value !== shown[name]));
  const isPlain = ['fcfs', 'sjf'].includes(policy.order);
  const resetFields = [
    ...(policy.preempt === false ? ['preempt'] : []),
    ...(policy.backfill === false ? ['backfill', 'max_reservations'] : []),
    ...(isPlain ? ['terms', 'user_shares', 'half_life'] : []),
  ];
  if (Object.keys(policy).length === 0) return say('The policy already has these settings.');
  const consequences = [
    'The new policy also applies to tasks that are already waiting.',
    isPlain && terms.some(({ factor }) => factor !== 'priority') && ' The criteria of the rank will be lost.',
    isPlain && Object.keys(userShares).length > 0 && ' The weights of users will be lost.',
    isPlain && Boolean(halfLife) && ' The half-life will be lost.',
    policy.backfill === false && maxReservations > 0 && ' The limit for reservations will be lost.',
  ];
  if (!(await confirmed(`${orders[wanted.order]}: change the policy?`, consequences, 'Change policy'))) return;
  drawPolicy(form, await call('UpdatePolicy', { policy, resetFields }));
  say('Policy changed.');
}

function choice(name, all, now) {
  const option = ([value, text]) => h('option', { value, selected: value === now }, text);
  return h('select', { name }, Object.entries(all).map(option));
}

function tick(name, text, checked) {
  return h('label', h('input', { type: 'checkbox', name, checked }), text);
}

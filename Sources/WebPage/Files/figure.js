// A key figure: one large number, with its total below it.

import { decimal, percent, reservedText, resourceTitle, size, sum } from './amounts.js';
import { h } from './dom.js';

export function figure(name, value, more, part, href) {
  return h(
    href ? 'a.figure' : 'div.figure',
    { href },
    h('span', name),
    h('b', value),
    h('small', more),
    part !== undefined && meter(part),
  );
}

// The figure of one resource of an `occupancy`. `usages`: the measured load of each of its nodes.
export function taken(amount, usages, href) {
  const { name, reserved, total } = amount;
  const measured = new Map([
    ['cpus', decimal(sum(usages, (usage) => usage.cpus))],
    ['memory', size(sum(usages, (usage) => usage.memoryBytes))],
  ]);
  const text = [reservedText(amount), usages.length > 0 && measured.has(name) && h('div', `${measured.get(name)} in use`)];
  return figure(`${resourceTitle(name)} reserved`, percent(reserved, total), text, total && reserved / total, href);
}

export function meter(part) {
  return h('progress', { max: 1, value: part, 'aria-hidden': 'true' });
}

// A key figure: one large number, with its total below it.

import { percent, reservedText, resourceTitle } from './amounts.js';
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

// The figure of one resource of an `occupancy`.
export function taken(amount, more, href) {
  const { name, reserved, total } = amount;
  const text = [reservedText(amount), more];
  return figure(`${resourceTitle(name)} reserved`, percent(reserved, total), text, total && reserved / total, href);
}

export function meter(part) {
  return h('progress', { max: 1, value: part, 'aria-hidden': 'true' });
}

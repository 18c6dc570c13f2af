// A key figure: one large number, with its total below it.

import { percent } from './amounts.js';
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

export function taken(name, total, free, unit, more, href) {
  const used = total - free;
  const text = `${unit(used)} of ${unit(total)}`;
  return figure(name, percent(used, total), [text, more], total && used / total, href);
}

export function meter(part) {
  return h('progress', { max: 1, value: part, 'aria-hidden': 'true' });
}

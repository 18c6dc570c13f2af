// The cluster's load, shown in the header of every page.

import { count, percent } from './amounts.js';
import { draw, h } from './dom.js';

export function pulse({ total, free, taskCounts }) {
  const reserved = percent(total.cpus - free.cpus, total.cpus);
  draw(
    document.getElementById('pulse'),
    h('a', { href: '/nodes' }, h('b', reserved), ' CPUs reserved'),
    h('a', { href: '/tasks?state=running' }, h('b', count(taskCounts.running)), ' running'),
    h('a', { href: '/queue' }, h('b', count(taskCounts.pending)), ' pending'),
  );
}

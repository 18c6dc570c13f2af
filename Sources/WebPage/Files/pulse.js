// The cluster's load, shown in the header of every page.

import { count, percent } from './amounts.js';
import { draw, h } from './dom.js';

export function pulse(cluster) {
  const used = percent(cluster.cpus - cluster.cpusFree, cluster.cpus);
  draw(
    document.getElementById('pulse'),
    h('a', { href: '/nodes' }, h('b', used), ' of CPUs'),
    h('a', { href: '/tasks?state=running' }, h('b', count(cluster.running)), ' running'),
    h('a', { href: '/queue' }, h('b', count(cluster.pending)), ' pending'),
  );
}

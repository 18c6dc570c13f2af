// The cluster's load, shown in the header of every page.

import { count, percent, resourceNoun } from './amounts.js';
import { draw, h } from './dom.js';

export function pulse({ occupancy, taskCounts }) {
  const { name, reserved, total } = occupancy.fullest;
  draw(
    document.getElementById('pulse'),
    h('a', { href: '/nodes' }, h('b', percent(reserved, total)), ` ${resourceNoun(name)} reserved`),
    h('a', { href: '/tasks?state=running' }, h('b', count(taskCounts.running)), ' running'),
    h('a', { href: '/queue' }, h('b', count(taskCounts.pending)), ' pending'),
  );
}

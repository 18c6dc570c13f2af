// Says why nodes stay free although tasks wait: they are planned for a task on several nodes, or for maintenance.

import { clockMinute, count } from './amounts.js';
import { h, link, named } from './dom.js';

// Further lines would push the nodes out of sight.
const linesMax = 3;

function windowOf({ windows: [first] }) {
  if (!first) return null;
  const { startTime, endTime, record } = first;
  return `maintenance from ${clockMinute(startTime)} to ${clockMinute(endTime)}${record.reason && `: ${record.reason}`}`;
}

// The classes that mark a node's tile, and the lines for its tooltip.
export const marksOf = (node) => `${node.plannedFor ? '.planned' : ''}${node.windows.length ? '.window' : ''}`;
export const notesOf = (node) => [node.plannedFor && `planned for ${node.plannedFor}`, windowOf(node)];

// The legend of these marks, with one line for each task and each window.
export function reservationLegend(nodes) {
  const linkOf = (owner) => (owner.includes('/') ? link(owner, 'jobs', owner.split('/')[0]) : link(owner, 'shares', { framework: owner }));
  const planned = legendLines('planned', nodes, (node) => node.plannedFor, (owner) => ['planned for ', linkOf(owner)]);
  const windows = legendLines('window', nodes, windowOf, (text) => ['with ', named(text)]);
  return h('ul.legend.reservations', planned, windows);
}

function legendLines(mark, nodes, keyOf, describe) {
  const groups = [...Map.groupBy(nodes.filter(keyOf), keyOf)].sort(([, a], [, b]) => b.length - a.length);
  const line = ([key, some]) => h('li', h(`i.${mark}`), h('p', `${count(some.length, 'node')} `, describe(key)));
  return [groups.slice(0, linesMax).map(line), groups.length > linesMax && h('li', `and ${groups.length - linesMax} more`)];
}

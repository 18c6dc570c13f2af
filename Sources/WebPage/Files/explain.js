// Renders the explanation of a pending task: one sentence, then the details.

import { count, decimal, size } from './amounts.js';
import { sentence } from './causes.js';
import { draw, h, link, named, sortsBy, table } from './dom.js';
import { meter } from './figure.js';
import { badge } from './states.js';

const steps = [
  ['availableNodes', 'nodes are in service'],
  ['matchingNodes', 'meet the constraints'],
  ['largeEnoughNodes', 'are large enough when empty'],
  ['freeSlots', 'tasks of this size could start now'],
];

export function drawExplanation(holder, why) {
  draw(
    holder,
    h('h2.sentence', sentence(why.message), ' ', h('code.label', why.code)),
    why.queuePosition > 0 && ahead(why.queuePosition),
    why.unmetDependencies.length > 0 && waitsFor(why),
    why.racks.length > 0 && nodes(why.racks),
    why.rankTerms.length > 0 && terms(why.rankTerms),
  );
}

function ahead(tasks) {
  return h('p', `${count(tasks, 'task')} ahead in the `, h('a', { href: '/queue' }, 'queue'), '.');
}

function waitsFor({ unmetDependencies, unmetDependencyCount }) {
  const item = ({ jobId, taskId, state }) =>
    taskId
      ? h('li', badge(state), ' ', link(`${jobId}/${taskId}`, 'jobs', jobId, 'tasks', taskId))
      : h('li', badge(state, 'open'), ' ', link(jobId, 'jobs', jobId));
  const more = unmetDependencyCount - unmetDependencies.length;
  return [
    h('h3', 'Waits for'),
    h('ul.counts', unmetDependencies.map(item), more > 0 && h('li', `and ${count(more)} more`)),
  ];
}

function nodes(racks) {
  const sum = (name) => racks.reduce((sum, rack) => sum + rack[name], 0);
  const all = Math.max(1, sum('availableNodes'));
  const step = ([name, text]) => h('li', h('b', count(sum(name))), meter(sum(name) / all), ` ${text}`);
  const row = (rack) => [
    [named(rack.rack), !rack.connected && ' (disconnected)'],
    ...steps.map(([name]) => count(rack[name])),
    decimal(rack.free.cpus),
    sortsBy(rack.free.memoryBytes, size(rack.free.memoryBytes)),
  ];
  return [
    h('h3', 'Suitable nodes'),
    h('ol.steps', steps.map(step)),
    h(
      'details',
      h('summary', `By rack (${count(racks.length)})`),
      table(
        ['Rack', '#Nodes', '#Matching', '#Large enough', '#Fits now', '#CPUs free', '#Memory free'],
        racks.map(row),
      ),
    ),
  ];
}

function terms(all) {
  const rows = all.map(({ name, value, weight }) => [
    named(name),
    count(value),
    count(weight),
    count(value * weight),
  ]);
  const sum = all.reduce((sum, term) => sum + term.value * term.weight, 0);
  if (rows.length > 1) rows.push(['Sum', '', '', count(sum)]);
  return [h('h3', 'Priority'), table(['Term', '#Value', '#Weight', '#Points'], rows)];
}

// Renders the explanation of a pending task: one sentence, then the details.

import { count, decimal, size } from './amounts.js';
import { draw, h, link, named, table } from './dom.js';
import { meter } from './figure.js';
import { badge, states } from './states.js';

const steps = [
  ['nodes', 'nodes are in service'],
  ['matching', 'meet the constraints'],
  ['largeEnough', 'are large enough when empty'],
  ['fitsNow', 'tasks of this size could start now'],
];

export function drawExplanation(holder, why) {
  draw(
    holder,
    h('p.sentence', why.sentence, ' ', h('code', why.code)),
    why.ahead > 0 && ahead(why.ahead),
    why.waitsFor.length > 0 && waitsFor(why),
    why.racks.length > 0 && nodes(why.racks),
    why.terms.length > 0 && terms(why.terms),
  );
}

function ahead(tasks) {
  return h('p', `${count(tasks, 'task')} ahead in the `, h('a', { href: '/queue' }, 'queue'), '.');
}

function waitsFor({ waitsFor, waitsForCount }) {
  const linkTo = (selector) => {
    const [job, task] = selector.split('/');
    return link(selector, 'jobs', job, ...(task ? ['tasks', task] : []));
  };
  const item = ({ task, state }) =>
    h('li', badge(states.includes(state) ? state : 'pending', state), ' ', linkTo(task));
  const more = waitsForCount - waitsFor.length;
  return [
    h('h3', 'Waits for'),
    h('ul.counts', waitsFor.map(item), more > 0 && h('li', `and ${count(more)} more`)),
  ];
}

function nodes(racks) {
  const sum = (name) => racks.reduce((sum, rack) => sum + rack[name], 0);
  const all = Math.max(1, sum('nodes'));
  const step = ([name, text]) => h('li', h('b', count(sum(name))), meter(sum(name) / all), ` ${text}`);
  const row = (rack) => [
    [named(rack.rack), !rack.connected && ' (disconnected)'],
    ...steps.map(([name]) => count(rack[name])),
    decimal(rack.freeCpus),
    size(rack.freeMemory),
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
  const rows = all.map(({ term, value, weight, points }) => [
    named(term),
    count(value),
    count(weight),
    count(points),
  ]);
  const sum = all.reduce((sum, term) => sum + term.points, 0);
  if (rows.length > 1) rows.push(['Sum', '', '', count(sum)]);
  return [h('h3', 'Priority'), table(['Term', '#Value', '#Weight', '#Points'], rows)];
}

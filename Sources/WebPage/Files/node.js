// The page of one node: its resources, its state and its running tasks.

import { count, decimal, percent, size } from './amounts.js';
import { path } from './api.js';
import { draw, fact, h, named, pairs } from './dom.js';
import { taken } from './figure.js';
import { List } from './list.js';
import { nodeState } from './nodes.js';
import { orderButtons } from './orders.js';
import { quoted } from './page.js';
import { CursorRows } from './rows.js';
import { taskColumnsWithJob } from './tasks.js';

export default async function show(page, name) {
  page.title(name);
  page.same(`reeve nodes | grep -w ${quoted(name)}`, path('nodes', name));
  const head = h('section.head');
  const address = (query) => path('tasks', { node: name, state: 'running', ...query });
  const rows = new CursorRows(page, address);
  const list = new List(page, {
    label: 'Running tasks',
    columns: taskColumnsWithJob,
    rows,
    empty: 'No tasks are running.',
  });
  page.element.append(head, h('section', h('h2', 'Running tasks'), h('div.holder', list.element)));
  page.watch([]);
  const renew = async () => {
    drawNode(head, await page.get(path('nodes', name)), renew);
    await rows.refresh();
  };
  await page.every(2, renew);
}

function drawNode(holder, node, renew) {
  const pressure = [
    ['CPU', node.cpuPressure],
    ['memory', node.memoryPressure],
    ['disk', node.ioPressure],
  ].filter(([, value]) => value !== null);
  const waits = pressure.map(([name, value]) => `${name} ${percent(value, 1)} of the time`).join(', ');
  const cpusUsed = node.cpusUsed !== null && `, ${decimal(node.cpusUsed)} in use`;
  const memoryUsed = node.memoryUsed !== null && `, ${size(node.memoryUsed)} in use`;
  const others = Object.entries(node.resources).map(([name, all]) =>
    taken(named(name), all, node.resourcesFree[name] ?? 0, count),
  );
  draw(
    holder,
    h('p.quiet', h('a', { href: '/nodes' }, 'Nodes'), ' / ', named(node.rack ?? 'no rack')),
    h(
      'div.title',
      h('h1', named(node.name)),
      nodeState(node),
      orderButtons([node.drained ? 'resume' : 'drain'], ['nodes', node.name], renew),
    ),
    node.problem && h('p.message', named(node.problem)),
    h(
      'div.figures',
      taken('CPUs', node.cpus, node.cpusFree, decimal, cpusUsed),
      taken('Memory', node.memory, node.memoryFree, size, memoryUsed),
      taken('Disk', node.disk, node.diskFree, size),
      others,
    ),
    h(
      'dl',
      node.load !== null && fact('Load', decimal(node.load)),
      waits && fact('Tasks wait for', waits),
      Object.keys(node.attributes).length > 0 && fact('Attributes', pairs(node.attributes)),
      fact('Address', named(node.address ?? '–')),
      node.dataFiles > 0 && fact('Data', `${count(node.dataFiles, 'file')}, ${size(node.dataBytes)}`),
    ),
  );
}

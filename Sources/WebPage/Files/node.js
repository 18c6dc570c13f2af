// The page of one node: its resources, its state and its running tasks.

import { count, decimal, percent, size } from './amounts.js';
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
  page.same(`reeve nodes | grep -w ${quoted(name)}`, 'GetNode', { node: name });
  const head = h('section.head');
  const rows = new CursorRows(page, ['ListTasks', { node: name, states: 'running' }]);
  const list = new List(page, {
    label: 'Running tasks',
    columns: taskColumnsWithJob,
    rows,
    empty: 'No tasks are running.',
  });
  page.element.append(head, h('section', h('h2', 'Running tasks'), h('div.holder', list.element)));
  page.watch();
  const renew = async () => {
    drawNode(head, await page.call('GetNode', { node: name }), renew);
    await rows.refresh();
  };
  await page.every(2, renew);
}

function drawNode(holder, node, renew) {
  const { total, free, usage, data } = node;
  const pressure = usage ? { CPU: usage.cpuPressure, memory: usage.memoryPressure, disk: usage.ioPressure } : {};
  const waits = Object.entries(pressure).map(([name, value]) => `${name} ${percent(value, 1)} of the time`).join(', ');
  const cpusUsed = usage && `, ${decimal(usage.cpus)} in use`;
  const memoryUsed = usage && `, ${size(usage.memoryBytes)} in use`;
  const others = Object.entries(node.customResources).map(([name, all]) =>
    taken(named(name), all, name === 'gpu' ? node.freeGpus : node.freeCustomResources[name], count),
  );
  draw(
    holder,
    h('p.quiet', h('a', { href: '/nodes' }, 'Nodes'), ' / ', named(node.rack || 'no rack')),
    h(
      'div.title',
      h('h1', named(node.name)),
      nodeState(node),
      orderButtons([node.drained ? 'resume' : 'drain'], { node: node.name }, renew),
    ),
    node.problem && h('p.message', named(node.problem)),
    h(
      'div.figures',
      taken('CPUs', total.cpus, free.cpus, decimal, cpusUsed),
      taken('Memory', total.memoryBytes, free.memoryBytes, size, memoryUsed),
      taken('Disk', total.diskBytes, free.diskBytes, size),
      others,
    ),
    h(
      'dl',
      usage && fact('Load', decimal(usage.load)),
      waits && fact('Tasks wait for', waits),
      Object.keys(node.attributes).length > 0 && fact('Attributes', pairs(node.attributes)),
      fact('Address', named(node.address || '–')),
      data.fileCount > 0 && fact('Data', `${count(data.fileCount, 'file')}, ${size(data.storedBytes)}`),
    ),
  );
}

// The page of one node: its resources, its state and its running tasks.

import { count, decimal, fullDate, percent, size } from './amounts.js';
import { draw, fact, h, link, named, pairs } from './dom.js';
import { taken } from './figure.js';
import { List } from './list.js';
import { isAbsent, nodeState, problemOf, versionText, windowText, windowVerbs } from './nodes.js';
import { orderButtons } from './orders.js';
import { quoted } from './page.js';
import { CursorRows } from './rows.js';
import { taskColumnsWithJob } from './tasks.js';

export default async function show(page, name) {
  page.title(name);
  page.same(`reeve nodes | grep -w ${quoted(name)}`, 'GetNode', { node: name });
  const head = h('section.head');
  const rows = new CursorRows(page, ['ListTasks', { node: name, states: 'running', includeSettings: true }]);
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

const origin = ({ author, createTime }) => `by ${author}, ${fullDate(createTime)}`;

function drawNode(holder, node, renew) {
  const { data } = node;
  const { enforces, ...attributes } = node.attributes;
  const usage = !isAbsent(node) && node.usage;
  const pressure = usage ? { CPU: usage.cpuPressure, memory: usage.memoryPressure, disk: usage.ioPressure } : {};
  const waits = Object.entries(pressure).map(([name, value]) => `${name} ${percent(value, 1)} of the time`).join(', ');
  const figureOf = (amount) => taken(amount, usage ? [usage] : []);
  draw(
    holder,
    h('p.quiet', h('a', { href: '/nodes' }, 'Nodes'), ' / ', link(node.rack, 'nodes', { rack: node.rack })),
    h(
      'div.title',
      h('h1', named(node.name)),
      nodeState(node),
      orderButtons([node.drained ? 'resume' : 'drain', ...windowVerbs([node])], node, renew),
    ),
    problemOf(node) && h('p.message', named(problemOf(node))),
    node.occupancy && h('div.figures', node.occupancy.resources.map(figureOf)),
    h(
      'dl',
      node.drained && fact('Drained', named(`${node.drainRecord.reason || 'No reason'} (${origin(node.drainRecord)})`)),
      node.windows.map((one) => fact('Maintenance', named(`${windowText(one)} (${origin(one.record)})`))),
      node.plannedFor && fact('Planned for', named(node.plannedFor)),
      usage && fact('Load', decimal(usage.load)),
      waits && fact('Tasks wait for', waits),
      enforces && fact('Enforces', named(enforces.replaceAll(',', ', '))),
      Object.keys(attributes).length > 0 && fact('Attributes', pairs(attributes)),
      fact('Address', named(node.address || '–')),
      fact('Version', versionText(node)),
      data.fileCount > 0 && fact('Data', `${count(data.fileCount, 'file')}, ${size(data.storedBytes)}`),
    ),
  );
}

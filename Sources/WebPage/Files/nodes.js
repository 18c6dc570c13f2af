// The page of all nodes: a map grouped by rack and coloured by load, and a table.

import { count, decimal, percent, size } from './amounts.js';
import { path } from './api.js';
import { draw, h, link, named } from './dom.js';
import { List } from './list.js';
import { GivenRows } from './rows.js';

// A lost node has no resources.
const share = (part, whole) => (whole > 0 ? part / whole : 0);
const reserved = ({ total, free }, resource) => total[resource] - free[resource];

const loads = {
  cpus: ['CPUs reserved', (node) => share(reserved(node, 'cpus'), node.total.cpus)],
  memory: ['Memory reserved', (node) => share(reserved(node, 'memoryBytes'), node.total.memoryBytes)],
  used: ['CPUs in use', (node) => share(node.usage?.cpus ?? 0, node.total.cpus)],
};

// The map's symbols for the node states other than `up`.
const signs = { draining: 'D', drained: 'D', interrupted: 'I', unhealthy: '!', failing: '!', lost: '×' };

const columns = [
  ['Node', 'minmax(4em, 1.2fr)', (node) => link(node.name, 'nodes', node.name)],
  ['State', '6em', (node) => nodeState(node)],
  ['++Rack', 'minmax(4em, 1fr)', (node) => named(node.rack || '–')],
  ['#Tasks', '3.5em', runningCell],
  ['#CPUs', '6em', (node) => `${decimal(reserved(node, 'cpus'))} of ${decimal(node.total.cpus)}`],
  ['+#Memory', '10em', (node) => `${size(reserved(node, 'memoryBytes'))} of ${size(node.total.memoryBytes)}`],
  ['+Problem', 'minmax(4em, 2fr)', (node) => named(node.problem || '–')],
];

function runningCell({ name, runningTaskCount: running }) {
  return running ? link(count(running), 'tasks', { node: name, state: 'running' }) : '–';
}

export function nodeState({ state }) {
  return h(`span.node-state.${state}`, signs[state] && h('b', signs[state]), state);
}

const names = new Intl.Collator('en', { numeric: true });

// Nodes that aren't `up` come first, because they may need attention.
function order(a, b) {
  return (a.state === 'up') - (b.state === 'up') || names.compare(a.name, b.name);
}

export default async function show(page) {
  page.title('Nodes');
  page.same('reeve nodes', 'ListNodes');
  const summary = h('span.quiet');
  const map = h('div.racks', { onkeydown: walk });
  const rows = new GivenRows();
  const list = new List(page, { label: 'Nodes', columns, rows, empty: 'No node has joined yet.' });
  let nodes = [];
  const options = Object.entries(loads).map(([value, [text]], i) =>
    h('label', h('input', { type: 'radio', name: 'load', value, checked: i === 0 }), h('span', text)),
  );
  const choice = h('form.filter', h('fieldset.choice', h('legend', 'Load'), options));
  const paint = () => drawRacks(map, nodes, loads[choice.elements.load.value]);
  choice.onchange = paint;
  page.element.append(
    h('div.title', h('h1', 'Nodes'), summary),
    choice,
    map,
    h('section', h('h2', 'All nodes'), h('div.holder', list.element)),
  );
  page.watch();
  await page.every(3, async () => {
    nodes = await allNodes(page);
    const up = nodes.filter((node) => node.state === 'up').length;
    summary.textContent = `${count(up)} of ${count(nodes.length, 'node')} up and in service.`;
    rows.set([...nodes].sort(order));
    paint();
  });
}

async function allNodes(page, pageToken) {
  const { nodes, nextPageToken } = await page.call('ListNodes', { pageSize: 10_000, pageToken });
  return nextPageToken ? nodes.concat(await allNodes(page, nextPageToken)) : nodes;
}

function drawRacks(holder, nodes, [text, load]) {
  const racks = Map.groupBy(nodes, (node) => node.rack || 'no rack');
  const sorted = [...racks].sort(([a], [b]) => names.compare(a, b));
  const square = (node, isFirst) => {
    const says = `${node.name}: ${node.state}, ${text} ${percent(load(node), 1)}`;
    return h(
      `a.node.${node.state}`,
      { href: path('nodes', node.name), title: says, 'aria-label': says },
      // The map is one tab stop. The arrow keys move between its nodes.
      { tabindex: isFirst ? 0 : -1, style: { '--load': load(node).toFixed(2) } },
      signs[node.state] ?? '',
    );
  };
  const section = ([rack, some], i) => {
    const present = some.filter((node) => node.state !== 'lost');
    const sum = present.reduce((sum, node) => sum + load(node), 0);
    some.sort((a, b) => names.compare(a.name, b.name));
    return h(
      'section.rack',
      h('h3', named(rack), h('span.quiet', ` ${percent(sum, present.length)}`)),
      h('div', some.map((node, k) => square(node, i + k === 0))),
    );
  };
  draw(holder, sorted.map(section));
}

function walk(event) {
  const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -8, ArrowDown: 8 }[event.key];
  if (!step) return;
  const all = [...event.currentTarget.querySelectorAll('a.node')];
  all[all.indexOf(event.target) + step]?.focus();
  event.preventDefault();
}

// The lower levels of the cluster's picture: rack schedulers, their racks, and the nodes with their tasks.

import { count, reservedText, resourceNoun, sum } from './amounts.js';
import { path } from './api.js';
import { draw, h, link, named, visible } from './dom.js';
import { fullness, isAbsent, nodeState, rackProblem, signs, versionText } from './nodes.js';
import { marksOf, notesOf } from './reservations.js';

// In a larger cluster, nodes are small columns without a name.
const namedNodesMax = 48;
// More tasks of one owner on a node are one block.
const blocksMax = 16;
// Drawing all nodes in one frame would block the page.
const nodesPerFrame = 25;

export class Hierarchy {
  element = h('div.schedulers', { onkeydown: moveFocus });
  // The heading of each rack, and its holders for `nodesPerFrame` nodes each.
  #parts = new Map();
  #layout = '';
  #version = 0;

  // `owners`: `{nameOf(load), colourOf(name)}`.
  async set(racks, nodes, owners, showsVersions) {
    const version = ++this.#version;
    const members = Map.groupBy(nodes, (node) => node.rack);
    const isDense = nodes.length > namedNodesMax;
    this.element.classList.toggle('dense', isDense);
    const schedulerOf = ({ state, address }) => (state === 'away' ? null : address);
    this.#arrange(racks.map((rack) => [rack.name, schedulerOf(rack), members.get(rack.name)?.length ?? 0]));
    let drawn = 0;
    for (const rack of racks) {
      const all = members.get(rack.name) ?? [];
      const { heading, holders } = this.#parts.get(rack.name);
      draw(heading, rackHeading(rack, all, showsVersions));
      for (const [i, holder] of holders.entries()) {
        const some = all.slice(i * nodesPerFrame, (i + 1) * nodesPerFrame);
        // A rack's nodes are one tab stop. The arrow keys move between them.
        draw(holder, some.map((node) => tile(node, owners, isDense, node === all[0] ? 0 : -1)));
        drawn += some.length;
        if (drawn < nodesPerFrame) continue;
        drawn = 0;
        await new Promise(requestAnimationFrame);
        if (version !== this.#version) return;
      }
    }
  }

  // `racks`: the name, the scheduler's address and the number of nodes of each.
  #arrange(racks) {
    const layout = racks.map(([name, address, size]) => ({ name, address, length: Math.ceil(size / nodesPerFrame) }));
    if (JSON.stringify(layout) === this.#layout) return;
    this.#layout = JSON.stringify(layout);
    this.#parts.clear();
    const rack = ({ name, length }) => {
      const parts = { heading: h('div'), holders: Array.from({ length }, () => h('div')) };
      this.#parts.set(name, parts);
      return h('div.card.rack', parts.heading, h('div.tiles', parts.holders));
    };
    const scheduler = ([address, some]) =>
      h(
        'section.scheduler',
        { style: { '--racks': String(some.length) } },
        address === null ? h('h2.problem', 'No rack scheduler') : h('h2', 'Rack scheduler ', h('small', named(address))),
        h('div.racks', some.map(rack)),
      );
    this.element.replaceChildren(...[...Map.groupBy(layout, (rack) => rack.address)].map(scheduler));
  }
}

function rackHeading(rack, nodes, showsVersion) {
  const problem = rackProblem(rack, nodes);
  const load = rack.total.cpus > 0 && fullness(rack.occupancy.fullest);
  return h(
    'div.title',
    h('h3', link(rack.name, 'nodes', { rack: rack.name })),
    problem && h('b.problem', problem),
    showsVersion && h('small', versionText(rack)),
    !problem && h('small.last', rack.state === 'recovering' ? rack.state : load),
  );
}

function tile(node, { nameOf, colourOf }, isDense, tabindex) {
  const loads = [...Map.groupBy(isAbsent(node) ? [] : node.loads, nameOf)].map(([name, some]) => ({
    name,
    colour: colourOf(name),
    tasks: sum(some, (load) => load.taskCount),
    part: 100 * sum(some, (load) => load.part),
  }));
  const tasks = loads.map((of) => `${of.name}: ${count(of.tasks, 'task')}`);
  const amounts = node.occupancy?.resources.filter(({ reserved }) => reserved).map(amountText) ?? [];
  const lines = [`${node.name}: ${node.state}`, node.problem, node.outdated && versionText(node), ...notesOf(node), ...tasks, ...amounts];
  const title = lines.filter(Boolean).map(visible).join('\n');
  const content = isDense
    ? [{ 'aria-label': title, style: { '--stack': stack(loads) } }, signs[node.state]]
    : [named(node.name), tileNote(node), h('span.slots', loads.map(blocks))];
  return h(`a.node.${node.state}${marksOf(node)}`, { key: node.name, href: path('nodes', node.name), title, tabindex }, content);
}

const amountText = (amount) => `${reservedText(amount)} ${resourceNoun(amount.name)}`;

function tileNote(node) {
  if (node.state !== 'up') return h('small', nodeState(node));
  // Two sizes don't fit next to the name.
  const { fullest } = node.occupancy;
  return h('small', ['memory', 'disk'].includes(fullest.name) ? fullness(fullest) : amountText(fullest));
}

function blocks({ colour, tasks, part }) {
  const length = tasks > blocksMax ? 1 : tasks;
  return Array.from({ length }, () => h('i', { style: { background: colour, width: `${part / length}%` } }));
}

// The stops of a gradient with one band for each owner.
function stack(loads) {
  let top = 0;
  return [...loads.map(({ colour, part }) => `${colour} 0 ${Math.ceil((top += part))}%`), 'var(--line) 0 100%'].join();
}

function moveFocus(event) {
  const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
  if (!step || event.altKey || !event.target.matches('.node')) return;
  const all = [...event.currentTarget.querySelectorAll('.node')];
  all[all.indexOf(event.target) + step]?.focus();
  event.preventDefault();
}

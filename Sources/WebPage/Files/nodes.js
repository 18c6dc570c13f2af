// The table of all nodes, or of those in one rack.

import { isOperator } from './access.js';
import { count, decimal, fullDate, percent, reservedText, resourceNoun, resourceTitle } from './amounts.js';
import { draw, h, link, named } from './dom.js';
import { meter } from './figure.js';
import { List } from './list.js';
import { orderButtons } from './orders.js';
import { GivenRows } from './rows.js';

// The symbols for the node states other than `up`.
export const signs = {
  draining: 'D',
  drained: 'D',
  interrupted: 'I',
  unhealthy: '!',
  failing: '!',
  suspect: '?',
  unknown: '?',
  lost: '×',
};

const silences = {
  lost: 'The agent has stopped or is unreachable.',
  suspect: 'The agent has missed its heartbeats.',
  unknown: "The agent hasn't reported to a rack scheduler.",
};

// The resources of such a node are unknown, although the API reports none as free.
export const isAbsent = ({ state }) => state === 'lost' || state === 'unknown';
export const problemOf = ({ problem, state }) => problem || silences[state] || '';
export const versionText = ({ version, outdated }) => (outdated ? `${version} (outdated)` : version || '–');
export const windowText = ({ startTime, endTime, record: { reason } }) =>
  `${fullDate(startTime)} to ${fullDate(endTime)}${reason && `: ${reason}`}`;
export const windowVerbs = (nodes) => ['planWindow', nodes.some(({ windows }) => windows.length) && 'cancelWindows'];
export const fullness = ({ name, reserved, total }) => `${percent(reserved, total)} ${resourceNoun(name)}`;

// The end of a sentence that starts with the rack's name. `null`: the rack works, or has no nodes.
export function rackProblem({ name, state, nodeCount }, nodes) {
  if (!nodeCount) return null;
  if (nodes.filter((node) => node.rack === name && node.state === 'lost').length === nodeCount) return 'is lost';
  return state === 'away' ? 'is disconnected' : null;
}

export function nodeState({ state }) {
  return h(`span.node-state.${state}`, signs[state] && h('b', signs[state]), state);
}

const amountOf = (node, resource) => node.occupancy?.resources.find(({ name }) => name === resource);
const othersOf = (node) => node.occupancy?.resources.slice(3).filter(({ name }) => name !== 'gpu') ?? [];
const othersText = (node) => othersOf(node).map((amount) => `${reservedText(amount)} ${amount.name}`).join(', ');
const othersCell = (node) => h('span', { title: othersText(node) }, othersText(node) || '–');
const partOf = ({ occupancy }) => (occupancy ? occupancy.fullest.reserved / (occupancy.fullest.total || 1) : -1);

function reservation(prefix, resource, width) {
  const cell = (node) => (amountOf(node, resource) ? reservedText(amountOf(node, resource)) : '–');
  return [prefix + resourceTitle(resource), width, cell, (node) => amountOf(node, resource)?.reserved ?? -1];
}

function noticeOf(node) {
  const maintenance = node.windows.length ? `Maintenance ${windowText(node.windows[0])}` : '';
  return node.inMaintenance ? maintenance : problemOf(node) || node.drainRecord?.reason || maintenance;
}

const busyCpus = (node) => (isAbsent(node) || !node.usage ? -1 : node.usage.cpus);

const columnsOf = (nodes) => [
  ['Node', 'minmax(6em, 1fr)', (node) => link(node.name, 'nodes', node.name), (node) => node.name],
  ['State', '6.5em', nodeState, (node) => node.state],
  ['++Rack', 'minmax(4em, 0.7fr)', ({ rack }) => link(rack, 'nodes', { rack }), (node) => node.rack],
  ['+#Tasks', '3.5em', runningCell, (node) => node.runningTaskCount],
  ['Reserved', 'minmax(6em, 9.5em)', (node) => (node.occupancy ? [meter(partOf(node)), fullness(node.occupancy.fullest)] : '–'), partOf],
  reservation('+#', 'cpus', '5.5em'),
  nodes.some((node) => node.customResources.gpu) && reservation('+#', 'gpu', '4.5em'),
  reservation('++#', 'memory', '9.5em'),
  nodes.some(othersText) && ['++Other', 'minmax(4em, 2fr)', othersCell, othersText],
  ['++#CPUs busy', '5.5em', (node) => (busyCpus(node) < 0 ? '–' : decimal(busyCpus(node))), busyCpus],
  ['+Problem', 'minmax(4em, 2.5fr)', (node) => named(noticeOf(node) || '–'), noticeOf],
].filter(Boolean);

function runningCell({ name, runningTaskCount: running }) {
  return running ? link(count(running), 'tasks', { node: name, state: 'running' }) : '–';
}

function actions(nodes, done) {
  const verbs = [nodes.some((node) => !node.drained) && 'drain', nodes.some((node) => node.drained) && 'resume'];
  return orderButtons([...verbs, ...windowVerbs(nodes)], nodes, done);
}

export default async function show(page) {
  const rack = new URLSearchParams(location.search).get('rack');
  page.title('Nodes');
  page.same('reeve nodes', 'ListNodes', { rack });
  page.element.classList.add('full');
  const head = h('div.title');
  const rows = new GivenRows();
  const empty = rack ? 'This rack has no nodes.' : 'No node has joined yet.';
  const holder = h('div.holder');
  page.element.append(head, holder);
  let columnCount = 0;
  page.watch();
  await page.every(3, async () => {
    const nodes = await page.list('ListNodes', { rack });
    const columns = columnsOf(nodes);
    if (columns.length > columnCount) {
      columnCount = columns.length;
      holder.replaceChildren(new List(page, { label: 'Nodes', columns, rows, empty, actions: isOperator() && actions }).element);
    }
    const isUp = (node) => node.state === 'up';
    draw(
      head,
      h('h1', 'Nodes', rack && [' of ', named(rack)]),
      h('span.quiet', `${count(nodes.filter(isUp).length)} of ${count(nodes.length, 'node')} up and in service.`),
      rack && link('All nodes', 'nodes'),
    );
    // Nodes that aren't up come first, because they may need attention.
    rows.set(nodes.sort((a, b) => isUp(a) - isUp(b)));
  });
}

// One live picture of the cluster: frameworks or users, masters, rack schedulers, racks and nodes.

import { count, customTexts, percent, sum } from './amounts.js';
import { path } from './api.js';
import { draw, h, link, named, tabs, time } from './dom.js';
import { Hierarchy } from './hierarchy.js';
import { versionText } from './nodes.js';
import { reservationLegend } from './reservations.js';

// The style sheet has this many colours. Smaller owners are grey.
const colourCount = 8;
const kinds = ['user', 'framework'];

export default async function show(page) {
  page.title('Cluster');
  page.same('reeve masters; reeve racks; reeve nodes', 'ListNodes', { loads: true });
  const [head, top, hierarchy] = [h('div.title'), h('div'), new Hierarchy()];
  const note = h('p.quiet', "Racks and nodes show their fullest resource. Point at a node to see its tasks' owners.");
  page.element.append(head, h('div.hierarchy', top, hierarchy.element), note);
  page.watch();
  // The name of the owner of each colour.
  let coloured = [];
  const colourOf = (name) => (coloured.includes(name) ? `var(--owner-${coloured.indexOf(name)})` : 'var(--pending)');
  // The choice is made once, so that the colours don't change their meaning.
  let defaultKind = null;
  const paint = (cluster, { masters }, frameworks, racks, nodes) => {
    defaultKind ??= frameworks.some(({ jobId, taskCounts }) => jobId && taskCounts.running) ? 'framework' : 'user';
    const kind = kinds.find((by) => by === new URLSearchParams(location.search).get('by')) ?? defaultKind;
    const hasMixedVersions = new Set([...masters, ...racks, ...nodes].map(({ version }) => version).filter(Boolean)).size > 1;
    const nameOf = (load) => (kind === 'user' ? load.user : load.frameworkId);
    const owners = ownersOf(nodes, nameOf, kind === 'user' ? [] : frameworks);
    coloured = assignColours(coloured, owners);
    const largest = coloured.filter(Boolean).map((name) => owners.get(name)).sort((a, b) => b.part - a.part);
    const cards = largest.map((owner) => ownerCard(owner, kind, colourOf(owner.name)));
    const rest = owners.size - cards.length;
    drawHead(head, cluster, kind);
    draw(
      top,
      reservationLegend(nodes),
      h('ul.level.owners', cards, rest > 0 && h('li.card', link(count(rest, `more ${kind}`), 'shares'))),
      h('p.edge', { hidden: !owners.size }, h('span', 'The leader decides the shares')),
      h('ul.level.masters', masters.map((master) => masterCard(master, cluster, hasMixedVersions)), masters.length < 2 && vacancy(masters)),
      h('p.edge', h('span', nodes.length ? 'Each rack scheduler decides the node' : 'No node has joined yet')),
    );
    return hierarchy.set(racks, nodes, { nameOf, colourOf }, hasMixedVersions);
  };
  await page.every(2, async () => {
    const answers = await Promise.all([
      page.call('GetOverview'),
      page.call('ListMasters'),
      page.list('ListFrameworks'),
      page.list('ListRacks'),
      page.list('ListNodes', { loads: true }),
    ]);
    page.requery = () => paint(...answers);
    await page.requery();
  });
}

function drawHead(holder, { nodeCount, upNodeCount, rackCount }, kind) {
  draw(
    holder,
    h('h1', 'Cluster'),
    h('span.quiet', `${count(upNodeCount)} of ${count(nodeCount, 'node')} up in ${count(rackCount, 'rack')}`),
    h('div.last', tabs('Colours', kinds.map((by) => [`By ${by}`, path('cluster', { by }), by === kind]))),
  );
}

// The owners of running tasks and all `frameworks`, by name.
function ownersOf(nodes, nameOf, frameworks) {
  const owners = new Map(frameworks.map((framework) => [framework.frameworkId, { framework }]));
  const loads = Map.groupBy(nodes.flatMap((node) => node.loads), nameOf);
  for (const name of new Set([...owners.keys(), ...loads.keys()])) {
    const total = (field) => sum(loads.get(name) ?? [], (load) => load[field]);
    const custom = Object.create(null);
    for (const [resource, amount] of (loads.get(name) ?? []).flatMap((load) => Object.entries(load.customResources))) {
      custom[resource] = (custom[resource] ?? 0) + amount;
    }
    const tasks = total('taskCount') - total('repeatedTaskCount');
    owners.set(name, { ...owners.get(name), name, tasks, cpus: total('cpus'), custom, part: total('part') });
  }
  return owners;
}

// The largest owners get a colour, and keep the one that they had.
function assignColours(before, owners) {
  const largest = [...owners.values()].sort((a, b) => b.part - a.part).slice(0, colourCount).map(({ name }) => name);
  const added = largest.filter((name) => !before.includes(name)).sort();
  return Array.from({ length: colourCount }, (_, i) => (largest.includes(before[i]) ? before[i] : added.shift()));
}

function ownerCard({ name, tasks, cpus, custom, framework }, kind, colour) {
  const { actual, fair } = framework?.share ?? {};
  const share = framework?.connected ? `share ${percent(actual, 1)}, fair ${percent(fair, 1)}` : 'disconnected';
  return h(
    'li.card',
    { key: name, style: { '--owner': colour } },
    h('div', h('b', link(name, 'shares', { [kind]: name })), ' ', h('small', framework && !framework.jobId ? 'job queue' : kind)),
    h('div', [count(tasks, 'task'), count(cpus, 'CPU'), ...customTexts(custom)].join(' · ')),
    framework && h('small', share),
  );
}

function masterCard({ address, leader, lag, catchingUp, faults, ...master }, { term, leaderStartTime }, showsVersion) {
  const progress = catchingUp ? 'catching up' : `lag ${count(lag, 'write')}`;
  return h(
    `li.card${leader ? '.leader' : ''}`,
    h('div', h('b', leader ? 'Leader' : 'Standby'), ' ', h('small', named(address))),
    h('div', leader ? [`term ${term} · since `, time(leaderStartTime)] : progress),
    h('div', faults?.length ? h('b', `impaired: ${faults.join(', ')}`) : 'healthy', showsVersion && ` · ${versionText(master)}`),
  );
}

function vacancy(masters) {
  const [title, text] = masters.length
    ? ['No standby', ['Start one with ', h('code', 'reeve master')]]
    : ['Masters unknown', "Their store doesn't answer"];
  return h('li.card.vacant', h('b', title), h('div', text));
}

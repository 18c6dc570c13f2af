// The pools with their machines, hours and costs.

import { between, count, size } from './amounts.js';
import { draw, h, link, named, table } from './dom.js';

const hundredths = new Intl.NumberFormat('en-US', { minimumFractionDigits: 2, maximumFractionDigits: 2 }).format;
const hours = (seconds) => hundredths(seconds / 3600);

// More machines would make the page slow. `reeve pools --machines` lists all.
const machinesMax = 500;

export default async function show(page) {
  page.title('Pools');
  page.same('reeve pools', 'ListPools');
  page.watch();
  await page.every(3, async () => {
    const [{ pools }, limit] = await Promise.all([page.call('ListPools'), page.call('GetPoolLimit')]);
    const machines = pools.flatMap(({ spec, machines }) => machines.map((machine) => [machine, spec.name]));
    draw(
      page.element,
      h('div.title', h('h1', 'Pools'), h('span.quiet', use(limit))),
      pools.length ? poolSection(pools) : noPools(),
      machines.length > 0 && machineSection(machines),
    );
  });
}

function use({ maxMachines, machineCount, maxMachineDuration: most, machineDuration }) {
  const time = most === null ? 'no limit on hours' : `${hours(machineDuration)} of ${hours(most)} hours used`;
  return `${count(machineCount)} of ${count(maxMachines, 'machine')} in use, ${time}.`;
}

function stateOf({ state, interrupted }) {
  return interrupted && state !== 'stopping' ? 'interrupted' : state;
}

// The numbers of starting, running and all other machines.
function countsOf(machines) {
  const starting = machines.filter((machine) => machine.state === 'starting').length;
  const running = machines.filter((machine) => stateOf(machine) === 'running').length;
  return [starting, running, machines.length - starting - running];
}

function noPools() {
  return h('p', 'A pool starts machines when tasks wait. Add one with ', h('code', 'reeve pools set'), '.');
}

function poolSection(pools) {
  const heads = ['Pool', 'State', 'Machine', '#Ordered', '#Starting', '#Running', '#Stopping', '#Max', '#Hours', '#Cost'];
  const row = (pool) => [
    named(pool.spec.name),
    pool.removed ? 'removed' : pool.errorCode ? 'failing' : 'ready',
    `${count(pool.spec.resources.cpus, 'CPU')}, ${size(pool.spec.resources.memoryBytes)}`,
    ...[pool.orderedCount, ...countsOf(pool.machines), pool.spec.maxMachines].map((number) => count(number)),
    hours(pool.machineDuration),
    pool.cost === null ? '–' : hundredths(pool.cost),
  ];
  const reason = (pool) => pool.reason && h(pool.errorCode ? 'p.message' : 'p', named(`${pool.spec.name}: ${pool.reason}`));
  return h('section', table(heads, pools.map(row)), pools.map(reason));
}

function machineSection(machines) {
  const row = ([machine, pool]) => [
    named(machine.machineId),
    named(pool),
    stateOf(machine),
    ['running', 'draining'].includes(stateOf(machine)) ? link(machine.node, 'nodes', machine.node) : '–',
    between(machine.orderTime),
    named(machine.keepReason || '–'),
  ];
  return h(
    'section',
    h('h2', machines.length > machinesMax ? `The first ${machinesMax} machines` : 'Machines'),
    table(['Machine', 'Pool', 'State', 'Node', '#Age', 'Reason'], machines.slice(0, machinesMax).map(row)),
  );
}

// The pools with their machines, hours and costs.

import { between, count, size } from './amounts.js';
import { draw, h, link, named, table } from './dom.js';

const hundredths = new Intl.NumberFormat('en-US', { minimumFractionDigits: 2, maximumFractionDigits: 2 }).format;

// More machines would make the page slow. `reeve pools --machines` lists all.
const machinesMax = 500;

export default async function show(page) {
  page.title('Pools');
  page.same('reeve pools', '/pools');
  page.watch([]);
  await page.every(3, async () => {
    const paths = ['/pools', '/pools/machines', '/pools/limit'];
    const [pools, machines, limit] = await Promise.all(paths.map((path) => page.get(path)));
    draw(
      page.element,
      h('div.title', h('h1', 'Pools'), h('span.quiet', use(limit))),
      pools.items.length ? poolSection(pools.items) : noPools(),
      machines.items.length > 0 && machineSection(machines.items),
    );
  });
}

function use({ machines, machinesUsed, hours, hoursUsed }) {
  const time = hours === null ? 'no limit on hours' : `${hundredths(hoursUsed)} of ${hundredths(hours)} hours used`;
  return `${count(machinesUsed)} of ${count(machines, 'machine')} in use, ${time}.`;
}

function noPools() {
  return h('p', 'A pool starts machines when tasks wait. Add one with ', h('code', 'reeve pools set'), '.');
}

function poolSection(pools) {
  const heads = ['Pool', 'State', 'Machine', '#Ordered', '#Starting', '#Running', '#Stopping', '#Max', '#Hours', '#Cost'];
  const row = (pool) => [
    named(pool.name),
    pool.state,
    `${count(pool.cpus, 'CPU')}, ${size(pool.memory)}`,
    ...[pool.ordered, pool.starting, pool.running, pool.stopping, pool.max].map((number) => count(number)),
    hundredths(pool.hours),
    pool.cost === null ? '–' : hundredths(pool.cost),
  ];
  const reason = (pool) => pool.reason && h(pool.error ? 'p.message' : 'p', named(`${pool.name}: ${pool.reason}`));
  return h('section', table(heads, pools.map(row)), pools.map(reason));
}

function machineSection(machines) {
  const row = ({ id, pool, state, node, ordered, reason }) => [
    named(id),
    named(pool),
    state,
    state === 'running' || state === 'draining' ? link(node, 'nodes', node) : '–',
    between(ordered),
    named(reason ?? '–'),
  ];
  return h(
    'section',
    h('h2', machines.length > machinesMax ? `The first ${machinesMax} machines` : 'Machines'),
    table(['Machine', 'Pool', 'State', 'Node', '#Age', 'Reason'], machines.slice(0, machinesMax).map(row)),
  );
}

// The page of the shares: users, roles, frameworks with their offers, and the policy.

import { count, customTexts, decimal, percent, size, span, sum } from './amounts.js';
import { sentence } from './causes.js';
import { draw, h, link, named, sortsBy, svg, table } from './dom.js';
import { drawPolicy } from './policy.js';
import { constraintText } from './spec.js';

// More rows would make the page slow, or hide the rest.
const [offersMax, linesMax, waitingJobsMax] = [20, 3, 50];
const shareHeads = ['Share', '#Fair', 'Last hour'];

// Tasks are indivisible, so a small gap is normal.
const isBelow = ({ actual, fair }) => actual < 0.8 * fair;

// The last of the minutes has only begun, so three of them cover at least one whole minute.
export function staysBelowShare({ share, history: { minutes } }) {
  return minutes.length > 0 && [share, ...minutes.slice(-3)].every(isBelow);
}

const chosen = (kind) => new URLSearchParams(location.search).get(kind);

export default async function show(page) {
  page.title('Shares');
  page.same('reeve users; reeve roles; reeve frameworks; reeve offers', 'ListUsers');
  const [cards, form] = [h('div.shares'), h('form')];
  page.element.append(
    h('div.title', h('h1', 'Shares'), h('span.quiet', 'A share is the largest part of any one resource, so the sum can exceed 100%. Orange ones are below their fair share.')),
    cards,
    h('section.card', h('h2', 'Policy of the queue'), form),
  );
  page.watch();
  await page.every(3, async () => {
    const [frameworks, roles, users, offers, policy, usage] = await Promise.all([
      page.list('ListFrameworks'),
      page.list('ListRoles'),
      loadUsers(page),
      page.list('ListOffers'),
      page.call('GetPolicy'),
      page.call('GetUsage', { groups: ['user'] }),
    ]);
    const hasEnded = chosen('framework') && !frameworks.some(({ frameworkId }) => frameworkId === chosen('framework'));
    const external = frameworks.filter(({ jobId }) => jobId);
    const hasFrameworks = external.length > 0 || chosen('framework');
    draw(
      cards,
      hasEnded && h('p.advice', 'Framework ', named(chosen('framework')), " isn't running, so it has no share."),
      userCard(users, policy),
      roleCard(roles),
      hasFrameworks && card('Frameworks', table(['Framework', ...shareHeads, 'Role', '#Running', 'Demand'], frameworks.map(frameworkRow))),
      offerCard(external, offers),
      usageCard(usage.rows),
    );
    drawPolicy(form, policy);
  });
  requestAnimationFrame(() => cards.querySelector('.chosen')?.scrollIntoView({ block: 'center' }));
}

// `ListUsers` can lack users that only wait.
async function loadUsers(page) {
  const [users, { jobs }] = await Promise.all([page.list('ListUsers'), page.call('ExplainJobs', { limit: waitingJobsMax })]);
  const missing = new Set(jobs.map(({ job }) => job.user));
  for (const { name } of users) missing.delete(name);
  return users.concat(await Promise.all([...missing].map((user) => page.call('GetUser', { user }))));
}

function card(title, ...parts) {
  return h(`section.card.${title.toLowerCase()}`, { key: title }, h('h2', title), parts);
}

function usageCard(rows) {
  const hours = (seconds) => sortsBy(seconds, decimal(seconds / 3600));
  const cells = ({ user, sum: total }) => [
    h('b', named(user)),
    hours(total.requestedCpuSeconds),
    percent(total.usedCpuSeconds, total.requestedCpuSeconds),
    percent(total.wastedCpuSeconds, total.requestedCpuSeconds),
    hours(total.requestedMemoryByteSeconds / 2 ** 30),
    hours(total.requestedGpuSeconds),
    percent(total.idleGpuSeconds, total.usedGpuSeconds + total.idleGpuSeconds),
  ];
  const heads = ['User', '#CPU hours', '#Used', '#Wasted', '#GiB hours', '#GPU hours', '#GPUs idle'];
  return rows.length > 0 && card('Accounting', h('p.quiet', 'The last 30 days. Measured use follows when an attempt ends.'), table(heads, rows.map(cells)));
}

function nameCell(name, isChosen, note) {
  return [h(isChosen ? 'b.chosen' : 'b', name), note && [' ', h('small', named(note))]];
}

function firstLines(all) {
  return [all.slice(0, linesMax).map((line) => h('p', line)), all.length > linesMax && h('p', `and ${all.length - linesMax} more`)];
}

function shareCells({ share, history }) {
  if (!share) return ['0%', '–', '–'];
  const style = { '--actual': percent(share.actual, 1), '--fair': percent(Math.min(1, share.fair), 1) };
  const gauge = h(`span.gauge${staysBelowShare({ share, history }) ? '.below' : ''}`, { style });
  return [[gauge, percent(share.actual, 1)], percent(share.fair, 1), sortsBy(history.mean.actual, sparkline(history, share))];
}

// The means of the minutes, followed by the present share.
function sparkline({ minutes, mean }, share) {
  const all = [...minutes, share];
  const most = Math.max(0.01, ...all.flatMap(({ actual, fair }) => [actual, fair]));
  const steps = (field) => all.map((each, i) => `${i},${1 - each[field] / most} ${i + 1},${1 - each[field] / most}`).join(' ');
  const label = `Mean of ${count(minutes.length, 'minute')}: ${percent(mean.actual, 1)}, fair ${percent(mean.fair, 1)}`;
  const picture = svg(
    'svg',
    { viewBox: `0 0 ${all.length} 1`, preserveAspectRatio: 'none' },
    svg('polygon', { points: `0,1 ${steps('actual')} ${all.length},1` }),
    svg('polyline', { points: steps('fair') }),
  );
  return h('span.sparkline', { role: 'img', title: label, 'aria-label': label }, picture);
}

// Formats a quota, in which `null` is an absent amount.
function amountsText({ cpus, memoryBytes, diskBytes, customResources }) {
  const parts = [
    cpus !== null && count(cpus, 'CPU'),
    memoryBytes !== null && `${size(memoryBytes)} memory`,
    diskBytes !== null && `${size(diskBytes)} disk`,
    ...Object.entries(customResources).map(([name, amount]) => `${count(amount)} ${name}`),
  ];
  return named(parts.filter(Boolean).join(', '));
}

// Formats a demand or an offer.
function slicesText({ count: number, nodeCount, resources, gpus, customResources, constraints = [] }) {
  const { cpus, memoryBytes, diskBytes } = resources;
  const custom = { ...(gpus && { gpu: gpus }), ...customResources };
  return [
    `${count(number)} × `,
    nodeCount > 1 && `${count(nodeCount, 'node')} with `,
    amountsText({ cpus, memoryBytes: memoryBytes || null, diskBytes: diskBytes || null, customResources: custom }),
    constraints.map((constraint) => named(`, ${constraintText(constraint)}`)),
  ];
}

function frameworkRow(framework) {
  const { frameworkId: id, jobId, displayName, user, role, taskCounts, waitMessage } = framework;
  const demands = framework.demands.filter((demand) => demand.count);
  const note = jobId ? [displayName !== id && displayName, user].filter(Boolean).join(' · ') : 'job queue';
  return [
    [nameCell(jobId ? link(id, 'jobs', jobId) : link(id, 'queue'), id === chosen('framework'), note), h('p.quiet', sentence(waitMessage))],
    ...shareCells(framework),
    named(role),
    count(taskCounts.running),
    sortsBy(sum(demands, (demand) => demand.count), demands.length ? firstLines(demands.map(slicesText)) : '–'),
  ];
}

function offerCard(frameworks, offers) {
  if (!frameworks.length) return null;
  const counts = ({ frameworkId, answerTime, offerCounts: { accepted, declined, expired, rescinded } }) => {
    const open = offers.filter((offer) => offer.frameworkId === frameworkId).length;
    const cells = [open, accepted, declined, expired, rescinded].map((number) => count(number));
    return [named(frameworkId), ...cells, sortsBy(answerTime, span(answerTime))];
  };
  const row = (offer) => [named(offer.frameworkId), named(offer.rack), slicesText(offer), sortsBy(offer.ttl, span(offer.ttl))];
  return card(
    'Offers',
    table(['Framework', '#Open', '#Accepted', '#Declined', '#Expired', '#Rescinded', '#Answer time'], frameworks.map(counts)),
    // It is folded, because the page would otherwise jump with each offer.
    h(
      'details',
      h('summary', offers.length > offersMax ? `The ${offersMax} oldest open offers` : count(offers.length, 'open offer')),
      offers.length
        ? table(['Framework', 'Rack', 'Slices', '#Expires in'], offers.slice(0, offersMax).map(row))
        : h('p.quiet', 'Most offers are answered too soon to be listed.'),
    ),
  );
}

// A single role has the whole cluster, unless a limit applies.
function roleCard(roles) {
  if (roles.length < 2 && !roles[0]?.limit) return null;
  const row = (role) => [
    nameCell(named(role.name)),
    ...shareCells(role),
    role.weight,
    ...[role.guarantee, role.limit].map((quota) => (quota ? amountsText(quota) : '–')),
  ];
  return card('Roles', table(['Role', ...shareHeads, '#Weight', 'Guarantee', 'Limit'], roles.map(row)));
}

function userCard(users, { userShares }) {
  const weights = new Map(Object.entries(userShares));
  const row = ({ name, used, pendingTaskCount: pending, ...user }) => [
    nameCell(link(name, 'jobs', { user: name }), name === chosen('user')),
    ...shareCells(user),
    weights.get(name) ?? 1,
    count(used.cpus),
    sortsBy(used.memoryBytes, size(used.memoryBytes)),
    customTexts(user.usedCustomResources).join(', ') || '–',
    pending ? link(count(pending), 'queue') : 0,
    user.disabled ? 'disabled' : user.limits?.resources ? amountsText(user.limits.resources) : '–',
  ];
  const heads = ['User', ...shareHeads, '#Weight', '#CPUs', '#Memory', 'Other', '#Pending', 'Limit'];
  const largest = users.toSorted((a, b) => b.share.actual - a.share.actual);
  return card('Users', users.length ? table(heads, largest.map(row)) : h('p.quiet', 'No tasks run or wait.'));
}

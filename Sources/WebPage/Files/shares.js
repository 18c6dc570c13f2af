// The page of the shares: frameworks with their offers, roles, users and the policy.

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
  page.same('reeve frameworks; reeve roles; reeve offers', 'ListFrameworks');
  const [cards, form] = [h('div.shares'), h('form')];
  page.element.append(
    h('div.title', h('h1', 'Shares'), h('span.quiet', 'A share is the largest part of any resource. Lines mark the fair share.')),
    cards,
    h('section.card', h('h2', 'Policy of the queue'), form),
  );
  page.watch();
  await page.every(3, async () => {
    const [frameworks, roles, users, offers, waiting, policy, usage] = await Promise.all([
      page.list('ListFrameworks'),
      page.list('ListRoles'),
      page.list('ListUsers'),
      page.list('ListOffers'),
      page.call('ExplainJobs', { limit: waitingJobsMax }),
      page.call('GetPolicy'),
      page.call('GetUsage', { groups: ['user'] }),
    ]);
    const hasEnded = chosen('framework') && !frameworks.some(({ frameworkId }) => frameworkId === chosen('framework'));
    draw(
      cards,
      hasEnded && h('p.advice', 'Framework ', named(chosen('framework')), " isn't running, so it has no share."),
      card('Frameworks', table(['Framework', ...shareHeads, 'Role', '#Running', 'Demand'], frameworks.map(frameworkRow))),
      offerCard(frameworks.filter(({ jobId }) => jobId), offers),
      roleCard(roles, frameworks, waiting),
      userCard(users, frameworks, waiting, policy),
      usageCard(usage.rows),
    );
    drawPolicy(form, policy);
  });
  requestAnimationFrame(() => cards.querySelector('.chosen')?.scrollIntoView({ block: 'center' }));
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
  return rows.length > 0 && card('Accounting', h('p.quiet', 'Ended attempts of the last 30 days.'), table(heads, rows.map(cells)));
}

// A name, and below it the reasons why it gets no more.
function nameCell(name, isChosen, reasons, note) {
  return [h(isChosen ? 'b.chosen' : 'b', name), note && [' ', h('small', named(note))], h('div.quiet', firstLines(reasons))];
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
    nameCell(jobId ? link(id, 'jobs', jobId) : link(id, 'queue'), id === chosen('framework'), [sentence(waitMessage)], note),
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

function reasonsOf(frameworks) {
  const waiting = frameworks.filter(({ waitReason }) => waitReason !== 'no-demand');
  return waiting.map(({ frameworkId, waitMessage }) => [named(frameworkId), ': ', sentence(waitMessage)]);
}

const jobReason = ({ job, explanation }) => [link(`Job ${job.jobId}`, 'jobs', job.jobId), ': ', sentence(explanation.message)];

function roleCard(roles, frameworks, { jobs, omittedCount }) {
  const row = (role) => {
    const reasons = [
      ...jobs.filter(({ job }) => job.role === role.name).map(jobReason),
      ...reasonsOf(frameworks.filter((framework) => framework.jobId && framework.role === role.name)),
    ];
    if (!reasons.length && !omittedCount) reasons.push('No demand.');
    return [
      nameCell(named(role.name), false, reasons, count(role.frameworkCount, 'framework')),
      ...shareCells(role),
      role.weight,
      ...[role.guarantee, role.limit].map((quota) => (quota ? amountsText(quota) : '–')),
    ];
  };
  return card('Roles', table(['Role', ...shareHeads, '#Weight', 'Guarantee', 'Limit'], roles.map(row)));
}

// `ListUsers` can lack users that only wait.
function userCard(users, frameworks, { jobs, omittedCount }, { userShares }) {
  const external = frameworks.filter(({ jobId }) => jobId);
  const weights = new Map(Object.entries(userShares));
  const names = new Set([...users.map(({ name }) => name), ...jobs.map(({ job }) => job.user), ...external.map(({ user }) => user)]);
  const row = (name) => {
    const user = users.find((user) => user.name === name) ?? { used: { cpus: 0, memoryBytes: 0 } };
    const reasons = [
      ...jobs.filter(({ job }) => job.user === name).map(jobReason),
      ...reasonsOf(external.filter((framework) => framework.user === name)),
    ];
    if (!reasons.length && !omittedCount) reasons.push('No demand.');
    return [
      nameCell(link(name, 'jobs', { user: name }), name === chosen('user'), reasons),
      ...shareCells(user),
      weights.get(name) ?? 1,
      count(user.used.cpus),
      sortsBy(user.used.memoryBytes, size(user.used.memoryBytes)),
      customTexts(user.usedCustomResources ?? {}).join(', ') || '–',
      user.disabled ? 'disabled' : user.limits?.resources ? amountsText(user.limits.resources) : '–',
    ];
  };
  const heads = ['User', ...shareHeads, '#Weight', '#CPUs', '#Memory', 'Other', 'Limit'];
  return card('Users', names.size ? table(heads, [...names].sort().map(row)) : h('p.quiet', 'No tasks run or wait.'));
}

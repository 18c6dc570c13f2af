// The strip "Needs attention". A finding is `{key, title, href, cause, isMinor}`, and its link leads to the details.

import { count, percent } from './amounts.js';
import { path } from './api.js';
import { sentence } from './causes.js';
import { draw, h, named, time } from './dom.js';
import { problemOf, rackProblem } from './nodes.js';
import { staysBelowShare } from './shares.js';
import { withSkipped } from './states.js';

// The events of a night must still be there in the morning.
const isRecent = (when) => Date.now() - Date.parse(when) < 24 * 3600 * 1000;
// Further findings of one kind are folded, so that they don't hide the other kinds.
const openMax = 3;
// Only the newest active jobs and the last failed ones are read, because a cluster can have millions.
const jobsMax = 100;
// A busy standby is always some writes behind.
const lagMax = 1000;
const storageKey = 'Reeve-Dismissed';

// Keeps the strip up to date.
export function watchProblems(page, holder) {
  let [jobs, due] = [[], 0];
  return page.every(5, async () => {
    const cluster = await page.call('GetOverview');
    const start = performance.now();
    if (start >= due) {
      jobs = cluster.taskCounts.failed ? await latestJobs(page) : [];
      // The leader reads all its jobs for this list, so a slow answer is kept for up to a minute.
      due = start + Math.min(60_000, 20 * (performance.now() - start));
    }
    drawProblems(holder, await findProblems(page, cluster, jobs));
  });
}

async function latestJobs(page) {
  const filters = [
    { states: ['pending', 'running'], recent: true },
    { states: 'failed', orderBy: 'end_time desc' },
  ];
  const answers = await Promise.all(filters.map((filter) => page.call('ListJobs', { ...filter, pageSize: jobsMax })));
  return answers.flatMap(({ jobs }) => jobs).filter((job) => !job.reusedBy);
}

// Returns one list of findings for each kind.
async function findProblems(page, cluster, jobs) {
  const [{ masters, lostAddresses }, racks, nodes, frameworks, { jobs: stuck }, outdatedNodes] = await Promise.all([
    page.call('ListMasters'),
    page.list('ListRacks'),
    page.list('ListNodes', { states: ['lost', 'suspect', 'unhealthy', 'failing'] }),
    page.list('ListFrameworks'),
    page.call('ExplainJobs', { stuckOnly: true, limit: 20 }),
    page.list('ListNodes', { outdatedOnly: true }),
  ]);
  const brokenRacks = racks.filter((rack) => rackProblem(rack, nodes));
  // The queue's fair share includes the tasks that can't run.
  const competes = ({ jobId }) => jobId || (frameworks.length > 1 && !stuck.length);
  return [
    brokenRacks.map((rack) => rackFinding(rack, nodes)),
    nodeFindings(nodes.filter((node) => !brokenRacks.some((rack) => rack.name === node.rack))),
    jobFindings(jobs),
    stuck.map(stuckFinding),
    masterFindings(cluster, masters, lostAddresses),
    versionFindings({ master: masters, rack: racks, node: outdatedNodes }),
    frameworks.filter(competes).filter(staysBelowShare).map(shareFinding),
  ];
}

function rackFinding(rack, nodes) {
  const title = `Rack ${rack.name} ${rackProblem(rack, nodes)}`;
  const cause = rack.state === 'away' ? "Its rack scheduler isn't connected." : 'None of its agents answers.';
  const href = path('nodes', { rack: rack.name });
  return { key: title, title, href, cause: `${cause} No tasks start on its ${count(rack.nodeCount, 'node')}.` };
}

const several = (names) => names.slice(0, openMax).join(', ') + (names.length > openMax ? ` and ${names.length - openMax} more` : '');

function versionFindings(processesByKind) {
  return Object.entries(processesByKind).flatMap(([kind, processes]) => {
    const names = processes.filter(({ outdated }) => outdated).map(({ name, address, version }) => `${name ?? address} (${version})`);
    const title = count(names.length, `outdated ${kind}`);
    return names.length ? { key: title, title, href: '/cluster', cause: named(`Upgrade ${several(names)}.`), isMinor: true } : [];
  });
}

// Nodes with the same state and the same kind of problem, such as "disk full", are one finding.
function nodeFindings(nodes) {
  const groups = Map.groupBy(nodes, ({ state, problem }) => `${state} ${problem.split(/[:\d]/)[0]}`);
  return [...groups.values()].map((group) => {
    const [{ name, state }] = group;
    const names = group.map((node) => node.name);
    return {
      key: `${state} ${names}`,
      title: group.length > 1 ? `Nodes ${several(names)} are ${state}` : `Node ${name} is ${state}`,
      href: group.length > 1 ? '/nodes' : path('nodes', name),
      cause: named(problemOf(group[0])),
    };
  });
}

function jobFindings(jobs) {
  const failed = (job) => withSkipped(job.taskCounts).failed;
  const finding = (job) => ({
    key: `failed ${job.jobId} ${job.endTime}`,
    title: `Job ${job.jobId} has ${count(failed(job), 'failed task')}`,
    href: path('jobs', job.jobId),
    cause: [named(job.user), ` · ${count(job.taskCounts.total, 'task')} · `, job.endTime ? ['ended ', time(job.endTime)] : job.state],
  });
  const failing = jobs.filter((job) => failed(job) && (!job.endTime || isRecent(job.endTime)));
  return failing.sort((a, b) => failed(b) - failed(a)).map(finding);
}

function stuckFinding({ job, explanation }) {
  const title = `Job ${job.jobId} has tasks that can never run`;
  return { key: title, title, href: path('jobs', job.jobId), cause: sentence(explanation.message) };
}

function masterFindings({ storeFull, term, leaderStartTime, nodeCount }, masters, lostAddresses) {
  const finding = (title, cause, more) => ({ key: title, title, cause, href: '/cluster', isMinor: true, ...more });
  const behind = ({ address, lag, catchingUp }) =>
    finding(`Standby ${address} is behind`, catchingUp ? 'It still reads the journal.' : `It lacks ${count(lag, 'write')}.`);
  const impaired = ({ address, leader, faults }) =>
    finding(`Master ${address} is impaired`, `Check its ${faults.join(' and ')}.`, { isMinor: !leader });
  const change = [named(masters[0]?.address), ' leads since ', time(leaderStartTime), '. The former leader has stopped.'];
  return [
    storeFull && finding("The masters' disk is nearly full", 'Jobs are rejected, and no tasks start.', { isMinor: false }),
    !masters.length && finding("The masters' store doesn't answer", 'Check etcd or the data directory.', { isMinor: false }),
    term > 1 && isRecent(leaderStartTime) && finding(`New leader in term ${term}`, change),
    masters.length === 1 && nodeCount > 1 && finding('No standby', 'If the leader dies, no tasks start until it returns.'),
    ...lostAddresses.map((address) => finding(`Master ${address} is lost`, 'Start it again.', { isMinor: false })),
    ...masters.filter(({ faults }) => faults?.length).map(impaired),
    ...masters.filter(({ lag, catchingUp }) => catchingUp || lag > lagMax).map(behind),
  ].filter(Boolean);
}

function shareFinding({ frameworkId, share, waitMessage }) {
  const title = `Framework ${frameworkId} stays below its share`;
  const cause = [`It has ${percent(share.actual, 1)} instead of ${percent(share.fair, 1)}. `, sentence(waitMessage)];
  return { key: title, title, cause, href: path('shares', { framework: frameworkId }), isMinor: true };
}

// `dismissed`: the keys that this browser hides. A key is forgotten with its problem, so that a relapse shows.
function drawProblems(holder, kinds, dismissed = JSON.parse(localStorage.getItem(storageKey)) ?? []) {
  const hidden = kinds.flat().map(({ key }) => key).filter((key) => dismissed.includes(key));
  localStorage.setItem(storageKey, JSON.stringify(hidden));
  const button = (text, keys, label) =>
    h('button.as-link', { type: 'button', 'aria-label': label, onclick: () => drawProblems(holder, kinds, keys) }, text);
  const item = ({ key, title, href, cause, isMinor }) =>
    h(
      isMinor ? 'li.minor' : 'li',
      { key },
      h('a', { href }, named(title)),
      h('span', cause),
      button('Dismiss', [...hidden, key], `Dismiss: ${title}`),
    );
  const shown = kinds.map((findings) => findings.filter(({ key }) => !hidden.includes(key)));
  const open = shown.flatMap((findings) => findings.slice(0, openMax));
  const folded = shown.flatMap((findings) => findings.slice(openMax));
  holder.classList.toggle('trouble', open.some(({ isMinor }) => !isMinor));
  draw(
    holder,
    h(
      'div.title',
      h('h2', open.length ? 'Needs attention' : 'Nothing needs attention'),
      hidden.length > 0 && h('span.last', button(`Show ${hidden.length} dismissed`, [])),
    ),
    h('ul', open.map(item)),
    folded.length > 0 && h('details', h('summary', `${folded.length} more`), h('ul', folded.map(item))),
  );
}

// The page of one task: its state with an explanation, its resource usage and its output.

import { between, count, decimal, fullDate, size, span } from './amounts.js';
import { sentence } from './causes.js';
import { draw, fact, h, link, named, pairs, sortsBy, table, time } from './dom.js';
import { drawExplanation } from './explain.js';
import { followForecasts, forecastText } from './forecast.js';
import { labels } from './job.js';
import { Output } from './output.js';
import { quoted } from './page.js';
import { fewest, Plot, usage } from './plot.js';
import { sandboxOf } from './sandbox.js';
import { commandOf, constraintText, variables } from './spec.js';
import { cancellations, reasonText, titleOf } from './states.js';
import { frameworkTaskActions, hasEnded, taskActions, taskBadge, taskLink } from './tasks.js';

// More rows would take longer than a frame.
const membersMax = 200;

export default async function show(page, jobId, taskId) {
  const [ids, name] = [{ jobId, taskId }, `${jobId}/${taskId}`];
  page.title(name);
  let [task, job] = await Promise.all([page.call('GetTask', ids), page.call('GetJob', { jobId })]);
  let forecast = null;
  const head = h('section.head');
  const why = h('section.why', { hidden: true, 'aria-label': 'Reason' });
  const details = h('section.card.settings');
  const [output, files] = [new Output(page, ids), sandboxOf(page, ids)];
  const plots = h('section.plots', { hidden: true, 'aria-label': 'Usage' });
  const scope = `${task.nodeCount > 1 ? ' of the first node' : ''}, last minute`;
  const cpus = new Plot(page, `CPUs${scope}`, usage('requested'), decimal);
  const memory = new Plot(page, `Memory${scope}`, usage('requested'), size);
  plots.append(cpus.element, memory.element);

  const explain = async () => {
    const explanation = await page.call('ExplainTask', ids);
    why.hidden = task.state !== 'pending';
    drawExplanation(why, explanation);
  };
  const paint = () => {
    drawHead(head, task, job, forecast);
    drawDetails(details, task);
    if (task.state !== 'pending') why.hidden = true;
    const started = numbered(task).filter((attempt) => attempt.node);
    if (!task.details.redacted && (started.length || task.reusedFrom)) {
      output.update(started);
      files.update(task);
    }
    const used = task.details.liveUsage?.cpus ?? [];
    plots.hidden = used.length < fewest;
    if (plots.hidden) return;
    const now = new Date().toISOString();
    cpus.set([used, used.map(() => task.resources.cpus)], now, 2);
    memory.set([task.details.liveUsage.memoryBytes, used.map(() => task.resources.memoryBytes)], now, 2);
  };
  page.element.append(head, why, plots, output.element, files.element, details);
  page.same(`reeve ${task.state === 'pending' ? 'explain' : 'show'} ${quoted(name)}`, 'GetTask', ids);
  paint();
  page.watch({ tasks: [name] }, {
    task: (news) => {
      task = news;
      paint();
    },
  });
  followForecasts(page, () => !hasEnded(task) && { jobIds: [jobId], taskIds: [taskId] }, ([next]) => {
    forecast = next;
    drawHead(head, task, job, forecast);
  });
  await page.every(2, async () => {
    if (hasEnded(task)) return;
    task = await page.call('GetTask', ids);
    paint();
    if (task.state === 'pending') await explain();
  });
}

// Counts the attempts from 1. The cluster keeps only the last ones.
function numbered({ attemptCount, details: { attempts } }) {
  return attempts.map((attempt, i) => ({ ...attempt, number: i + 1 + Math.max(0, attemptCount - attempts.length) }));
}

function drawHead(holder, task, job, forecast) {
  const duration = between(task.startTime, task.endTime);
  const end = ending(task);
  const others = task.nodeCount > 1 && ` and ${count(task.nodeCount - 1, 'other node')}`;
  const { message, failureHint, rerunMessage } = task.details;
  const [jobId, taskId] = task.reusedFrom.split('/');
  draw(
    holder,
    h(
      'div.title',
      h('span.quiet', link(titleOf(job), 'jobs', task.jobId), ' /'),
      h('h1', named(task.taskId)),
      taskBadge(task),
      (job.frameworkId ? frameworkTaskActions : taskActions)([{ ...task, user: job.user }]),
    ),
    h(
      'p.quiet',
      task.node && ['on ', link(task.node, 'nodes', task.node), others, ' · '],
      task.startTime ? `${task.endTime ? 'took' : 'for'} ${duration}` : ['submitted ', time(task.createTime)],
      hasEnded(task) && !['', 'exit-code', 'signal'].includes(task.reason) && ` · ${reasonText(task.reason)}`,
      end && ` · ${end}`,
    ),
    forecast && !hasEnded(task) && h('p.forecast', named(forecastText(forecast, task.state === 'pending'))),
    [message, failureHint].map((text) => text && h('p.message', sentence(text))),
    taskId && h('p.advice', "The task didn't run again. It has the result of ", taskLink({ jobId, taskId }), '.'),
    rerunMessage && h('p.advice', 'The task ', named(rerunMessage), '.'),
    task.powerCut && powerCut(task),
    task.details.progress !== null && progress(task.details),
  );
}

function powerCut({ state, details }) {
  const hint = state === 'completed' && ' Retry the task to write them again.';
  return h('p.message', 'Warning: ', named(details.powerCutMessage), '.', hint);
}

function ending(task) {
  if (task.exitCode !== null) return `exit code ${task.exitCode}`;
  return task.signal ? `signal ${task.signal}` : null;
}

function progress({ progress, progressMessage }) {
  return h(
    'p',
    h('progress', { max: 1, value: progress, 'aria-label': 'Progress' }),
    ` ${Math.round(progress * 100)}% `,
    named(progressMessage),
  );
}

function containerFacts({ image, driver, mounts, network, pull }) {
  if (!network) return [];
  const textOf = ({ source, target, readOnly }) =>
    [source, target !== source && target, readOnly && 'ro'].filter(Boolean).join(':');
  return [
    image && fact('Image', named(image), pull !== 'missing' && ` (pull: ${pull})`),
    driver && fact('Driver', driver),
    mounts.length > 0 && fact('Mounts', named(mounts.map(textOf).join(', '))),
    network !== 'host' && fact('Network', network),
  ];
}

function drawDetails(holder, task) {
  const { details, resources, usage } = task;
  const { dependencies: after, env, results, checkpoint } = details;
  draw(
    holder,
    h('h2', 'Command'),
    details.redacted
      ? h('p', 'Only the owner of the job and operators can see its command, variables and output.')
      : commandOf(details.command),
    h(
      'dl',
      containerFacts(details),
      fact(
        'Requested',
        task.nodeCount > 1 && `${count(task.nodeCount, 'node')}${details.sameRack ? ' in one rack' : ''}, each with `,
        `${count(resources.cpus, 'CPU')}, ${size(resources.memoryBytes)} of memory`,
        resources.diskBytes > 0 && `, ${size(resources.diskBytes)} of disk`,
        details.gpus > 0 && `, ${count(details.gpus, 'GPU')}`,
        Object.entries(details.customResources).map(([name, amount]) => name !== 'gpu' && `, ${name}=${amount}`),
        details.timeLimit && `, time limit ${span(details.timeLimit)}`,
      ),
      details.prefer?.length > 0 && fact('Prefers', details.prefer.map(constraintText).join(' and ')),
      ...Object.entries(details.resourceIds).map(([name, ids]) => fact(`Assigned ${name}`, ids.replaceAll(',', ', '))),
      details.perNode > 0 && fact('Ranks', `${count(details.perNode)} per node`),
      task.startTime && usage && fact(
        'Used',
        `${span(usage.cpuTime)} of CPU time, up to ${size(usage.peakMemoryBytes)} of memory, `,
        `${size(usage.readBytes)} read, ${size(usage.writeBytes)} written`,
      ),
      task.gpuUsage && fact(
        'GPUs used',
        `${Math.round(100 * task.gpuUsage.load)} % mean load, up to ${size(task.gpuUsage.peakMemoryBytes)} of memory`,
      ),
      after.length > 0 && fact(
        'Dependencies',
        named(after.slice(0, 12).join(', ')),
        after.length > 12 && ` and ${count(after.length - 12)} more`,
      ),
      fact('Priority', task.priority),
      fact('Submitted', time(task.createTime, fullDate)),
      checkpoint?.saveTime && fact('Checkpoint', time(checkpoint.saveTime), `, ${size(checkpoint.sizeBytes)}`),
      checkpoint?.problem && fact('Checkpoint', named(checkpoint.problem)),
      Object.keys(task.labels).length > 0 && fact('Labels', labels(task.labels)),
      Object.keys(env).length > 0 && fact('Variables', variables(env)),
      details.comment && fact('Comment', named(details.comment)),
      details.scriptPath && fact('Script', named(details.scriptPath)),
      details.submitDirectory && fact('Submitted from', named(details.submitDirectory)),
      details.secrets.length > 0 && fact('Secrets', details.secrets.join(', ')),
      Object.keys(results).length > 0 && fact('Results', pairs(results)),
    ),
    details.members.length > 0 && [h('h2', 'Nodes'), members(details.members)],
    details.attempts.length > 0 && [h('h2', 'Attempts'), attempts(numbered(task))],
  );
}

function outcomeOf({ ended, startTime, reason }) {
  if (!ended) return startTime ? 'running' : 'assigned';
  if (['gang-stopped', 'input-changed'].includes(reason)) return 'stopped';
  if (cancellations.includes(reason)) return 'cancelled';
  if (['preempted', 'interrupted', 'requeued'].includes(reason)) return reason;
  return { '': 'completed', 'node-lost': 'lost' }[reason] ?? 'failed';
}

// The end of a lost attempt is unknown.
function durationOf({ startTime, endTime }) {
  return endTime ? sortsBy(Date.parse(endTime) - Date.parse(startTime), between(startTime, endTime)) : '–';
}

function attempts(history) {
  return table(
    ['Attempt', 'Outcome', 'Node', 'Started', '#Time', 'Placement', 'ID'],
    history.map((one) => [
      one.number,
      [outcomeOf(one), one.reason && ` (${reasonText(one.reason)})`],
      one.node && link(one.node, 'nodes', one.node),
      time(one.startTime),
      durationOf(one),
      one.placementMessage,
      h('span.quiet', one.attemptId),
    ]),
  );
}

function members(all) {
  const isAtFault = ({ reason }) => !['', 'gang-stopped'].includes(reason);
  const ranked = all.map((member, rank) => ({ ...member, rank }));
  const shown = ranked.sort((a, b) => isAtFault(b.attempt) - isAtFault(a.attempt)).slice(0, membersMax);
  const row = ({ rank, attempt, usage, liveUsage }) => [
    String(rank),
    link(attempt.node, 'nodes', attempt.node),
    link(attempt.rack, 'nodes', { rack: attempt.rack }),
    [outcomeOf(attempt), isAtFault(attempt) && ` (${reasonText(attempt.reason)})`],
    liveUsage?.cpus.length ? decimal(liveUsage.cpus[0]) : '–',
    usage ? sortsBy(usage.cpuTime, span(usage.cpuTime)) : '–',
    usage ? sortsBy(usage.peakMemoryBytes, size(usage.peakMemoryBytes)) : '–',
  ];
  return [
    table(['Node rank', 'Node', 'Rack', 'Outcome', '#CPUs busy', '#CPU time', '#Peak memory'], shown.map(row)),
    all.length > shown.length && h('p.quiet', `These are ${membersMax} of ${count(all.length, 'node')}.`),
  ];
}

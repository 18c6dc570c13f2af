// The page of one task: its state with an explanation, its resource usage and its output.

import { between, clock, count, decimal, size, span } from './amounts.js';
import { draw, fact, h, lines, link, named, pairs, table } from './dom.js';
import { drawExplanation } from './explain.js';
import { labels } from './job.js';
import { orderButtons } from './orders.js';
import { outputOf } from './output.js';
import { quoted } from './page.js';
import { fewest, Plot, usage } from './plot.js';
import { cancellations, reasonText } from './states.js';
import { hasEnded, isHeld, taskBadge } from './tasks.js';

export default async function show(page, job, name) {
  const ids = { jobId: job, taskId: name };
  page.title(`${job}/${name}`);
  let task = await page.call('GetTask', ids);
  const head = h('section.head');
  const why = h('section.why', { 'aria-label': 'Reason' });
  const details = h('section');
  const plots = h('section.plots', { hidden: true, 'aria-label': 'Usage' });
  const cpus = new Plot(page, 'CPUs, last minute', usage('requested'), decimal);
  const memory = new Plot(page, 'Memory, last minute', usage('requested'), size);
  plots.append(cpus.element, memory.element);

  const explain = async () => {
    const explanation = await page.call('ExplainTask', ids);
    why.hidden = false;
    drawExplanation(why, explanation);
  };
  const paint = () => {
    drawHead(head, task);
    drawDetails(details, task);
    output.element.hidden = !task.startTime || task.details.redacted;
    const used = task.details.liveUsage?.cpus ?? [];
    plots.hidden = used.length < fewest;
    if (plots.hidden) return;
    const now = new Date().toISOString();
    cpus.set([used, used.map(() => task.resources.cpus)], now, 2);
    memory.set([task.details.liveUsage.memoryBytes, used.map(() => task.resources.memoryBytes)], now, 2);
  };
  const renew = async () => {
    task = await page.call('GetTask', ids);
    paint();
    if (task.state === 'pending') await explain();
    else why.hidden = true;
  };
  const output = task.details.redacted ? { open() {}, element: h('section') } : outputOf(page, ids, renew);
  page.element.append(head, why, plots, output.element, details);
  page.same(`reeve ${task.state === 'pending' ? 'explain' : 'show'} ${quoted(`${job}/${name}`)}`, 'GetTask', ids);
  page.watch({ tasks: [`${job}/${name}`] }, {
    task: (news) => {
      const hasChanged = news.state !== task.state;
      task = news;
      paint();
      if (hasChanged) renew();
      if (!hasEnded(task)) output.open();
    },
  });
  await page.every(2, async () => {
    if (!hasEnded(task) || !head.firstChild) await renew();
  });
}

function drawHead(holder, task) {
  const verbs = [
    isHeld(task) ? 'release' : task.state === 'pending' && 'hold',
    (task.state === 'failed' || (task.state === 'completed' && task.powerCut)) && 'retry',
    !hasEnded(task) && 'cancel',
  ];
  const time = between(task.startTime, task.endTime);
  const end = ending(task);
  draw(
    holder,
    h('p.quiet', link(task.jobId, 'jobs', task.jobId), ' /'),
    h(
      'div.title',
      h('h1', named(task.taskId)),
      taskBadge(task),
      orderButtons(verbs, { jobId: task.jobId, taskId: task.taskId }),
    ),
    h(
      'p',
      task.node && ['on ', link(task.node, 'nodes', task.node), ' · '],
      task.startTime ? `${task.endTime ? 'took' : 'for'} ${time}` : `submitted ${clock(task.createTime)}`,
      hasEnded(task) && task.reason && task.reason !== 'exit-code' && ` · ${reasonText(task.reason)}`,
      end && ` · ${end}`,
    ),
    task.details.message && h('p.message', lines(task.details.message)),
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

function commandOf({ command }) {
  if (command.length === 0) return h('p', "The task runs the image's own command.");
  return h('pre', lines(command.map(quoted).join(' ')));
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
      ? h('p', 'Only the owner of the job and operators can see its command, environment and output.')
      : commandOf(details),
    h(
      'dl',
      containerFacts(details),
      fact(
        'Requested',
        `${count(resources.cpus, 'CPU')}, ${size(resources.memoryBytes)} of memory`,
        resources.diskBytes > 0 && `, ${size(resources.diskBytes)} of disk`,
        details.gpus > 0 && `, ${count(details.gpus, 'GPU')}`,
        details.timeLimit && `, time limit ${span(details.timeLimit)}`,
      ),
      task.startTime && usage && fact(
        'Used',
        `${span(usage.cpuTime)} of CPU time, up to ${size(usage.peakMemoryBytes)} of memory, `,
        `${size(usage.readBytes)} read, ${size(usage.writeBytes)} written`,
      ),
      after.length > 0 && fact(
        'Dependencies',
        named(after.slice(0, 12).join(', ')),
        after.length > 12 && ` and ${count(after.length - 12)} more`,
      ),
      fact('Priority', task.priority),
      fact('Submitted', clock(task.createTime)),
      checkpoint?.saveTime && fact('Checkpoint', `${clock(checkpoint.saveTime)}, ${size(checkpoint.sizeBytes)}`),
      checkpoint?.problem && fact('Checkpoint', named(checkpoint.problem)),
      Object.keys(task.labels).length > 0 && fact('Labels', labels(task.labels)),
      Object.keys(env).length > 0 && fact('Environment', pairs(env)),
      Object.keys(results).length > 0 && fact('Results', pairs(results)),
    ),
    details.attempts.length > 0 && [h('h2', 'Attempts'), attempts(details.attempts)],
  );
}

function outcomeOf({ ended, startTime, reason }) {
  if (!ended) return startTime ? 'running' : 'assigned';
  if (cancellations.includes(reason)) return 'cancelled';
  return { '': 'completed', 'node-lost': 'lost', preempted: reason, interrupted: reason }[reason] ?? 'failed';
}

function attempts(history) {
  return table(
    ['Attempt', 'Outcome', 'Node', 'Started', '#Time', 'Placement'],
    history.map((one) => [
      one.attemptId,
      [outcomeOf(one), one.reason && ` (${reasonText(one.reason)})`],
      one.node && link(one.node, 'nodes', one.node),
      clock(one.startTime),
      between(one.startTime, one.endTime),
      one.placementMessage,
    ]),
  );
}

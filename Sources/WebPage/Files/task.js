// The page of one task: its state with an explanation, its resource usage and its output.

import { between, clock, count, decimal, size, span } from './amounts.js';
import { path } from './api.js';
import { draw, fact, h, lines, link, named, pairs, table } from './dom.js';
import { drawExplanation } from './explain.js';
import { labels } from './job.js';
import { orderButtons } from './orders.js';
import { outputOf } from './output.js';
import { quoted } from './page.js';
import { fewest, Plot, usage } from './plot.js';
import { reasonText } from './states.js';
import { taskBadge } from './tasks.js';

export default async function show(page, job, name) {
  const where = path('jobs', job, 'tasks', name);
  page.title(`${job}/${name}`);
  let task = await page.get(where);
  const head = h('section.head');
  const why = h('section.why', { 'aria-label': 'Reason' });
  const details = h('section');
  const plots = h('section.plots', { hidden: true, 'aria-label': 'Usage' });
  const cpus = new Plot(page, 'CPUs, last minute', usage('requested'), decimal);
  const memory = new Plot(page, 'Memory, last minute', usage('requested'), size);
  plots.append(cpus.element, memory.element);

  const explain = async () => {
    const explanation = await page.get(path('jobs', job, 'tasks', name, 'explain'));
    why.hidden = false;
    drawExplanation(why, explanation);
  };
  const paint = () => {
    drawHead(head, task);
    drawDetails(details, task);
    output.element.hidden = !task.started || isPrivate(task);
    const used = task.cpusHistory ?? [];
    plots.hidden = used.length < fewest;
    if (plots.hidden) return;
    const now = new Date().toISOString();
    cpus.set([used, used.map(() => task.cpus)], now, 2);
    memory.set([task.memoryHistory, used.map(() => task.memory)], now, 2);
  };
  const renew = async () => {
    task = await page.get(where);
    paint();
    if (task.state === 'pending') await explain();
    else why.hidden = true;
  };
  const output = isPrivate(task) ? { open() {}, element: h('section') } : outputOf(page, task, renew);
  page.element.append(head, why, plots, output.element, details);
  page.same(`reeve ${task.state === 'pending' ? 'explain' : 'show'} ${quoted(`${job}/${name}`)}`, where);
  page.watch([`task=${encodeURIComponent(`${job}/${name}`)}`], {
    task: (news) => {
      const hasChanged = news.state !== task.state;
      task = { ...task, ...news };
      paint();
      if (hasChanged) renew();
      if (!task.ended) output.open();
    },
  });
  await page.every(2, async () => {
    if (!task.ended || !head.firstChild) await renew();
  });
}

// The master leaves out the command and the container of a task that the user may not read.
const isPrivate = (task) => task.command?.length === 0 && !task.container;

function drawHead(holder, task) {
  const verbs = [
    task.phase === 'held' ? 'release' : task.state === 'pending' && 'hold',
    task.state === 'failed' && 'retry',
    !task.ended && 'cancel',
  ];
  const time = between(task.started, task.ended);
  const end = ending(task);
  draw(
    holder,
    h('p.quiet', link(task.job, 'jobs', task.job), ' /'),
    h(
      'div.title',
      h('h1', named(task.name)),
      taskBadge(task),
      orderButtons(verbs, ['jobs', task.job, 'tasks', task.name]),
    ),
    h(
      'p',
      task.node && ['on ', link(task.node, 'nodes', task.node), ' · '],
      task.started ? `${task.ended ? 'took' : 'for'} ${time}` : `submitted ${clock(task.submitted)}`,
      task.reason && task.reason !== 'exit-code' && ` · ${reasonText(task.reason)}`,
      end && ` · ${end}`,
    ),
    task.message && h('p.message', lines(task.message)),
    Number.isFinite(task.progress) && progress(task),
  );
}

function ending(task) {
  if (task.exitCode !== null && task.ended) return `exit code ${task.exitCode}`;
  return task.signal ? `signal ${task.signal}` : null;
}

function progress({ progress, progressMessage }) {
  return h(
    'p',
    h('progress', { max: 1, value: progress, 'aria-label': 'Progress' }),
    ` ${Math.round(progress * 100)}% `,
    named(progressMessage ?? ''),
  );
}

function commandOf({ command = [], container }) {
  if (container && command.length === 0) return h('p', "The task runs the image's own command.");
  return h('pre', lines(command.map(quoted).join(' ')));
}

function containerFacts(container) {
  if (!container) return [];
  const { image, driver, mounts, network, pull } = container;
  return [
    image && fact('Image', named(image), pull !== 'missing' && ` (pull: ${pull})`),
    driver && fact('Driver', driver),
    mounts.length > 0 && fact('Mounts', named(mounts.join(', '))),
    network !== 'host' && fact('Network', network),
  ];
}

function drawDetails(holder, task) {
  const after = task.after ?? [];
  const env = task.env ?? {};
  const results = task.outputValues ?? {};
  draw(
    holder,
    h('h2', 'Command'),
    isPrivate(task)
      ? h('p', 'Only the owner of the job and operators can see its command, environment and output.')
      : commandOf(task),
    h(
      'dl',
      containerFacts(task.container),
      fact(
        'Requested',
        `${count(task.cpus, 'CPU')}, ${size(task.memory)} of memory`,
        task.disk > 0 && `, ${size(task.disk)} of disk`,
        task.resources.gpu > 0 && `, ${count(task.resources.gpu, 'GPU')}`,
        task.time && `, time limit ${span(task.time)}`,
      ),
      task.started && task.cpuSeconds !== null && fact(
        'Used',
        `${span(task.cpuSeconds)} of CPU time, up to ${size(task.memoryPeak)} of memory, `,
        `${size(task.readBytes)} read, ${size(task.writeBytes)} written`,
      ),
      after.length > 0 && fact(
        'Dependencies',
        named(after.slice(0, 12).join(', ')),
        after.length > 12 && ` and ${count(after.length - 12)} more`,
      ),
      fact('Priority', task.priority),
      fact('Submitted', clock(task.submitted)),
      task.checkpointed && fact('Checkpoint', `${clock(task.checkpointed)}, ${size(task.checkpointBytes)}`),
      task.checkpointProblem && fact('Checkpoint', named(task.checkpointProblem)),
      Object.keys(task.labels).length > 0 && fact('Labels', labels(task.labels)),
      Object.keys(env).length > 0 && fact('Environment', pairs(env)),
      Object.keys(results).length > 0 && fact('Results', pairs(results)),
    ),
    task.history?.length > 0 && [h('h2', 'Attempts'), attempts(task.history)],
  );
}

function attempts(history) {
  return table(
    ['Attempt', 'Outcome', 'Node', 'Started', '#Time', 'Placement'],
    history.map((one) => [
      one.attempt,
      [one.outcome, one.reason && ` (${reasonText(one.reason)})`],
      one.node && link(one.node, 'nodes', one.node),
      clock(one.started),
      between(one.started, one.ended),
      one.why,
    ]),
  );
}

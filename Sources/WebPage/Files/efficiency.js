// Compares the resources that each step of a job requested and used.

import { count, customTexts, decimal, percent, size, span } from './amounts.js';
import { draw, h, named, sortsBy, table } from './dom.js';
import { meter } from './figure.js';

// Tasks without a request reserve this much, and have no limit. They get no advice.
const defaultMemoryBytes = 64 << 20;

export function efficiencyOf(page, jobId) {
  const element = h('section.card.efficiency', h('p.quiet', 'Loading …'));
  const refresh = async () => {
    const { steps } = await page.call('GetJobUsage', { jobId });
    if (!steps.length) return draw(element, h('p.quiet', 'The usage appears when a task has run and ended.'));
    const hasGpus = steps.some((step) => step.requestedGpus > 0);
    const gpuHeads = hasGpus ? ['GPU load', '#Peak GPU memory'] : [];
    const heads = ['Step', 'CPUs', ...gpuHeads, 'Memory, 95th percentile', '#Peak memory', '#Tasks', '#Median', '#Longest'];
    draw(element, h('h2', 'Used and requested per task'), table(heads, steps.map((step) => row(step, hasGpus))), advice(steps));
  };
  return { element, refresh };
}

const share = (part, ...text) => sortsBy(part, meter(part), text);

function gpuCells({ requestedGpus, gpuUsage }) {
  const gpus = count(requestedGpus, 'GPU');
  if (!gpuUsage) return [sortsBy(-1, requestedGpus ? `${gpus}, not measured` : '–'), sortsBy(-1, '–')];
  const { load, peakMemoryBytes } = gpuUsage;
  return [share(load, `${percent(load, 1)} of ${gpus}`), sortsBy(peakMemoryBytes, size(peakMemoryBytes))];
}

function row(step, hasGpus) {
  const { cpus, memoryBytes } = step.requested;
  const high = step.highMemoryBytes;
  return [
    [h('b', named(step.step)), customTexts(step.requestedCustomResources).map((text) => [' ', h('small', text)])],
    share(step.usedCpus / cpus, `${percent(step.usedCpus, cpus)} of ${decimal(cpus)}`),
    ...(hasGpus ? gpuCells(step) : []),
    share(memoryBytes && high / memoryBytes, size(high), memoryBytes > 0 && ` of ${size(memoryBytes)}`),
    sortsBy(step.maxMemoryBytes, size(step.maxMemoryBytes)),
    count(step.taskCount),
    sortsBy(step.medianDuration, span(step.medianDuration)),
    sortsBy(step.maxDuration, span(step.maxDuration)),
  ];
}

function advice(steps) {
  const about = (applies, text) => {
    const names = steps.filter(applies).map(({ step }) => step);
    const more = names.length > 5 && ` and ${count(names.length - 5)} more`;
    return names.length > 0 && h('p.advice', h('b', named(names.slice(0, 5).join(', '))), more, text);
  };
  const fewer = 'If you request less, more tasks can run at once.';
  return [
    about(
      ({ requested, maxMemoryBytes }) => requested.memoryBytes > 0 && maxMemoryBytes > 0.9 * requested.memoryBytes,
      ' used over 90% of the requested memory. Request more to be safe.',
    ),
    about(
      ({ requested, maxMemoryBytes: peak }) =>
        peak > 0 && requested.memoryBytes > Math.max(defaultMemoryBytes, 4 * peak),
      ` used less than a quarter of the requested memory. ${fewer}`,
    ),
    about(
      ({ requested, usedCpus }) => requested.cpus > Math.max(1, 4 * usedCpus),
      ` used less than a quarter of the requested CPUs. ${fewer}`,
    ),
    about(
      ({ gpuUsage }) => gpuUsage?.load < 0.25,
      ' kept the GPUs busy for less than a quarter of the time. Request fewer, or a fraction of one.',
    ),
  ];
}

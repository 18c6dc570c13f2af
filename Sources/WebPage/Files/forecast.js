// Loads the forecast of a job or task, and words it as the command line does.

import { clock } from './amounts.js';

// No page waits for a forecast. `receive` gets null if it has failed or isn't wanted.
export function followForecast(page, request, isWanted, receive) {
  page.every(5, async () => {
    const response = isWanted() ? await page.call('ForecastJobs', request).catch(() => null) : null;
    if (!page.signal.aborted) receive(response?.forecasts[0] ?? null);
  });
}

export function forecastText({ start, end }, isPending) {
  const condition = ' if nothing more urgent arrives';
  const first = isPending && start && sentenceOf('Start', start, condition);
  return [first, end && (!first || start.likelyTime) && sentenceOf('End', end, first ? '' : condition)].filter(Boolean).join(' ');
}

function sentenceOf(event, { likelyTime, lateTime, notBeforeTime, obstacle, blockingTask }, condition) {
  const future = (word, time, rest = '') => Date.parse(time) > Date.now() + 1000 && `${word} ${clock(time)}${rest}`;
  const likely = likelyTime ? future('at about', likelyTime) || 'now' : future('not before', notBeforeTime);
  const times = [likely, future('by', lateTime, condition)].filter(Boolean).join(', ');
  if (times) return `${event}s ${times}.`;
  const reasons = {
    'unknown-run-time': `${blockingTask || 'a task'} has no time limit`,
    'needs-change': "waiting isn't enough",
  };
  return `${event} unknown: ${reasons[obstacle] ?? "the latest forecast doesn't cover it"}.`;
}

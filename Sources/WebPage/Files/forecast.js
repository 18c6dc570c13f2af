// Loads forecasts, and words them as estimates.

import { clockMinute } from './amounts.js';

const minute = 60_000;
const limitsCondition = 'if all tasks use their time limits';
// The error of a forecast grows with its distance. Each pair has a distance and the rounding up to it, in minutes.
const precisions = [[15, 1], [120, 5], [720, 15], [Infinity, 60]];

// No page waits for forecasts. `receive` gets none if the call fails, or if `requestOf` returns no request.
export function followForecasts(page, requestOf, receive) {
  page.every(5, async () => {
    const request = requestOf();
    const response = request ? await page.call('ForecastJobs', request).catch(() => null) : null;
    if (!page.signal.aborted) receive(response?.forecasts ?? []);
  });
}

export function forecastText({ start, end }, isPending) {
  const first = isPending && start && sentenceOf('Start', start);
  return [first, end && (!first || start.likelyTime) && sentenceOf('End', end)].filter(Boolean).join(' ');
}

function sentenceOf(event, forecastTime) {
  const likely = estimateText(forecastTime);
  if (!likely) return `${event} unknown: ${obstacleText(forecastTime)}.`;
  const late = roundedClock(forecastTime.lateTime);
  const isEstimate = roundedClock(forecastTime.likelyTime) !== null;
  const observed = isEstimate ? `${likely} if run times are as observed` : likely;
  if (!late) return `${event}s ${observed}.`;
  const limited = `at about ${late}`;
  const times = limited === likely ? likely : `${observed}, or ${limited}`;
  return `${event}s ${times} ${limitsCondition}.`;
}

// The likely time, such as "at about 14:10". `null`: see `obstacleText`.
export function estimateText({ likelyTime, notBeforeTime }) {
  const time = roundedClock(likelyTime ?? notBeforeTime);
  if (likelyTime) return time ? `at about ${time}` : 'within a minute';
  return time && `probably after ${time}`;
}

export function obstacleText({ obstacle, blockingTask }) {
  const reasons = {
    'unknown-run-time': `${blockingTask || 'a task'} has no time limit`,
    'needs-change': "waiting isn't enough",
  };
  return reasons[obstacle] ?? "the latest forecast doesn't cover it";
}

// `null`: the time is absent, or less than a minute away.
function roundedClock(time) {
  const distance = (Date.parse(time) - Date.now()) / minute;
  if (!time || distance < 1) return null;
  const step = minute * precisions.find(([limit]) => distance < limit)[1];
  const midnight = new Date(time).setHours(0, 0, 0, 0);
  return clockMinute(midnight + Math.round((Date.parse(time) - midnight) / step) * step);
}

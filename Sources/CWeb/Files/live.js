// The one stream of events, for all that the page shows.
// A tab that nobody sees has none: browsers allow few connections.

import { clock } from './amounts.js';
import { get, withKey } from './api.js';

let source = null;
let topics = '';
let handlers = {};
let patience = 0;
let wait = 1;

// `watch('job=a', {job: show})`: each handler gets the whole state of its topic, at most once a frame.
export function watch(query, on) {
  topics = query;
  handlers = on;
  close();
  open();
}

export function unwatch() {
  close();
  topics = '';
}

function open() {
  if (document.hidden || !topics) return;
  const stream = new EventSource(withKey(`/events?${topics}`));
  source = stream;
  const news = new Map();
  const tell = () => {
    const all = [...news.values()];
    news.clear();
    if (source !== stream) return;
    for (const { type, data } of all) handlers[type]?.(JSON.parse(data));
  };
  for (const type of ['cluster', 'job', 'task']) {
    stream.addEventListener(type, (event) => {
      if (!news.size) requestAnimationFrame(tell);
      news.set(type, event);
    });
  }
  stream.onopen = () => {
    wait = 1;
    away(false);
  };
  stream.onerror = () => {
    away(true);
    if (stream.readyState !== EventSource.CLOSED) return;
    // The browser tries again by itself only where the connection broke, not where it was refused.
    close();
    patience = setTimeout(again, wait * 1000);
    wait = Math.min(wait * 2, 10);
  };
}

async function again() {
  // A stream does not tell why it was refused. A request does, and leads to the login where that is missing.
  await get('/overview').catch(() => {});
  if (!source) open();
}

function close() {
  clearTimeout(patience);
  source?.close();
  source = null;
}

let since = null;
let notice = 0;

// Says that what is shown is old, unless that is over in a moment.
export function away(isAway) {
  const element = document.getElementById('away');
  if (!isAway) {
    clearTimeout(notice);
    since = null;
    element.hidden = true;
    return;
  }
  // Each try that fails says it again.
  if (since) return;
  since = new Date();
  notice = setTimeout(() => {
    element.textContent =
      `No connection to the cluster since ${clock(since)}. This page shows the last known state. ` +
      'It reconnects automatically.';
    element.hidden = false;
  }, 1500);
}

document.addEventListener('visibilitychange', () => (document.hidden ? close() : source ?? open()));
addEventListener('offline', () => away(true));

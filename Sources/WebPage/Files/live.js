// The single event stream that updates the page.
// A hidden tab closes its stream, because browsers allow only a few connections.

import { clock } from './amounts.js';
import { call, stream } from './api.js';

let source = null;
let topics = null;
let handlers = {};
let patience = 0;
let wait = 1;

// `watch({jobIds: ['a']}, {job: show})`: each handler gets the whole state of its topic, at most once a frame.
export function watch(request, on) {
  topics = request;
  handlers = on;
  close();
  open();
}

export function unwatch() {
  close();
  topics = null;
}

function open() {
  if (document.hidden || !topics) return;
  const news = new Map();
  const tell = () => {
    const all = [...news];
    news.clear();
    if (source !== opened) return;
    for (const [kind, state] of all) handlers[kind](state);
  };
  const opened = stream('WatchTopics', topics, (event) => {
    const kind = Object.keys(handlers).find((kind) => event[kind]);
    if (!kind) return;
    if (!news.size) requestAnimationFrame(tell);
    news.set(kind, event[kind]);
  });
  source = opened;
  opened.onopen = () => {
    wait = 1;
    away(false);
  };
  opened.onerror = () => {
    away(true);
    if (opened.readyState !== EventSource.CLOSED) return;
    // The browser reconnects by itself after a broken connection, but not after a rejected request.
    close();
    patience = setTimeout(again, wait * 1000);
    wait = Math.min(wait * 2, 10);
  };
}

async function again() {
  // An event stream doesn't report why it was rejected.
  // A normal request does, and opens the login page if the user isn't logged in.
  await call('GetOverview').catch(() => {});
  if (!source) open();
}

function close() {
  clearTimeout(patience);
  source?.close();
  source = null;
}

let since = null;
let notice = 0;

// Shows or hides the notice that the data is stale. It appears only if the outage lasts 1.5 s.
export function away(isAway) {
  const element = document.getElementById('away');
  if (!isAway) {
    clearTimeout(notice);
    since = null;
    element.hidden = true;
    return;
  }
  // Each failed retry calls this function again. Only the first call starts the timer.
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

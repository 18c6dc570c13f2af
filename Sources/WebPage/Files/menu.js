// The menu: a few groups in the header, and below it the pages of the current group.

import { maySubmit } from './access.js';
import { call } from './api.js';
import { draw, h } from './dom.js';

// A group opens its first page. A page with a `method` is listed only if that method lists something.
const groups = {
  Overview: [{ href: '/' }],
  Jobs: [
    { href: '/jobs', name: 'Jobs' },
    { href: '/tasks', name: 'Tasks' },
    { href: '/schedules', name: 'Schedules', method: 'ListSchedules' },
  ],
  Queue: [{ href: '/queue' }],
  Cluster: [
    { href: '/cluster', name: 'Map' },
    { href: '/nodes', name: 'Nodes' },
    { href: '/shares', name: 'Shares' },
    { href: '/data', name: 'Data', method: 'ListDataSets' },
    { href: '/pools', name: 'Pools', method: 'ListPools' },
    { href: '/messages', name: 'Messages', method: 'ListChannels' },
  ],
  Submit: [{ href: '/submit' }],
};

// The methods that have listed something. They aren't called again, because some are expensive.
const methodsInUse = new Set();

const isCurrent = ({ href }) => href === `/${location.pathname.split('/')[1]}`;

// The page of a single job or node has its own links instead.
function siblings() {
  const pages = Object.values(groups).find((pages) => pages.some(({ href }) => href === location.pathname));
  return pages?.length > 1 ? pages : [];
}

export function drawMenu() {
  const entry = (name, href, current) => h('a', { key: href, href, 'aria-current': current }, name);
  const allowed = Object.entries(groups).filter(([name]) => name !== 'Submit' || maySubmit());
  const listed = siblings().filter((page) => !page.method || methodsInUse.has(page.method) || isCurrent(page));
  draw(document.getElementById('groups'), allowed.map(([name, pages]) => entry(name, pages[0].href, pages.some(isCurrent) && 'true')));
  draw(document.getElementById('siblings'), listed.map((page) => entry(page.name, page.href, isCurrent(page) && 'page')));
}

// Adds the pages of the features that are in use.
export async function completeMenu() {
  const probe = async ({ method }) => {
    const response = await call(method);
    if (Object.values(response).find(Array.isArray).length) methodsInUse.add(method);
  };
  await Promise.allSettled(siblings().filter(({ method }) => method && !methodsInUse.has(method)).map(probe));
  drawMenu();
}

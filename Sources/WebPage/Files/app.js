// The router. It maps URLs to pages, and navigates between them without a reload.
// All modules load at the start, so that a later outage or a slow link can't break a page.

import { caller, identify } from './access.js';
import { logOut } from './api.js';
import channels from './channels.js';
import cluster from './cluster.js';
import data from './data.js';
import { draw, h, named } from './dom.js';
import job from './job.js';
import jobs from './jobs.js';
import { away } from './live.js';
import login from './login.js';
import { completeMenu, drawMenu } from './menu.js';
import node from './node.js';
import nodes from './nodes.js';
import overview from './overview.js';
import { Page, visit } from './page.js';
import pools from './pools.js';
import queue from './queue.js';
import schedules from './schedules.js';
import { isSearchKey, Search } from './search.js';
import shares from './shares.js';
import submit from './submit.js';
import task from './task.js';
import tasks from './tasks.js';

// A page gets the groups of its pattern as arguments.
const routes = [
  [/^\/$/, overview],
  [/^\/jobs$/, jobs],
  [/^\/jobs\/([^/]+)(?:\/(timeline|graph|tasks|results|efficiency|spec))?$/, job],
  [/^\/jobs\/([^/]+)\/tasks\/([^/]+)$/, task],
  [/^\/tasks$/, tasks],
  [/^\/queue$/, queue],
  [/^\/schedules(?:\/([^/]+))?$/, schedules],
  [/^\/cluster$/, cluster],
  [/^\/shares$/, shares],
  [/^\/nodes$/, nodes],
  [/^\/nodes\/([^/]+)$/, node],
  [/^\/data(?:\/([^/]+))?$/, data],
  [/^\/pools$/, pools],
  [/^\/messages$/, channels],
  [/^\/submit$/, submit],
  [/^/, notFound],
];

const main = document.getElementById('page');
let page = null;

function notFound(page) {
  page.title('Not found');
  page.element.append(h('h1', 'Not found'), h('p', 'Check the address. ', h('a', { href: '/' }, 'Go to the overview')));
  page.watch();
}

async function show(render, names = []) {
  const isFirst = page === null;
  // The tabs of a job are one page for the user, so the view and the focus stay.
  const isTab = render === job && page?.render === job && page.names[0] === names[0];
  page?.leave();
  const mine = Object.assign(new Page(location), { render, names });
  page = mine;
  const fill = async () => {
    if (render !== login) await identify();
    showCaller();
    if (!mine.signal.aborted) await render(mine, ...names.map((name) => name && decodeURIComponent(name)));
  };
  const shown = fill().catch((error) => mine.fail(error));
  // The old page stays for up to 250 ms, so that a fast page replaces it without a blank screen.
  await Promise.race([shown, new Promise((resolve) => setTimeout(resolve, isFirst ? 0 : 250))]);
  if (page !== mine) return;
  main.replaceChildren(mine.element);
  if (isFirst) return;
  if (!isTab) scrollTo(0, 0);
  ((isTab && main.querySelector('.tabs [aria-current]')) || main).focus({ preventScroll: true });
}

// Shows the parts of the header that depend on the login.
function showCaller() {
  drawMenu();
  if (caller) completeMenu();
  document.getElementById('find').hidden = !caller;
  // Loading the page again also closes its event streams and forgets its data.
  const onclick = () => logOut().then(() => location.assign('/'), () => away(true));
  draw(
    document.getElementById('me'),
    caller && h('span', { title: `Access level: ${caller.accessLevel}` }, named(caller.user)),
    caller && h('button', { type: 'button', onclick }, 'Log out'),
  );
}

function go() {
  if (page?.requery && page.path === location.pathname) return page.requery();
  drawMenu();
  const [pattern, render] = routes.find(([pattern]) => pattern.test(location.pathname));
  return show(render, pattern.exec(location.pathname).slice(1));
}

document.addEventListener('click', (event) => {
  const link = event.target.closest('a[href^="/"]');
  const opensElsewhere = event.button || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey;
  if (!link || event.defaultPrevented || opensElsewhere) return;
  if (link.target) return;
  event.preventDefault();
  visit(link.href);
});
document.getElementById('find').onclick = () => new Search();
document.addEventListener('keydown', (event) => {
  if (!caller || !isSearchKey(event)) return;
  event.preventDefault();
  if (!document.querySelector('dialog[open]')) new Search();
});
addEventListener('popstate', () => {
  document.querySelector('dialog[open]')?.close();
  go();
});
document.addEventListener('denied', () => page.render === login || show(login));
document.addEventListener('again', go);
go();

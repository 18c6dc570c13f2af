// The router. It maps URLs to pages, and navigates between them without a reload.

import { call, describe, logOut } from './api.js';
import { draw, h, named } from './dom.js';
import { away } from './live.js';
import { Page, visit } from './page.js';

const routes = [
  [/^\/$/, 'overview'],
  [/^\/jobs\/([^/]+)\/tasks\/([^/]+)$/, 'task'],
  [/^\/jobs\/([^/]+)$/, 'job'],
  [/^\/nodes\/([^/]+)$/, 'node'],
  [/^\/(jobs|tasks|nodes|pools|queue|submit)$/, null],
];

const main = document.getElementById('page');
let page = null;

// The number of failed imports. Each retry uses a new path with this number.
// Otherwise the browser would reuse the cached failure for the module and for all its imports.
let failures = 0;

// Imports the module of a page. Retries until the cluster is reachable.
async function load(name, mine) {
  const silence = setTimeout(() => away(true), 1500);
  for (let mistakes = 0; ; ) {
    try {
      const module = await import(`/web/${failures ? `${failures}/` : ''}${name}.js`);
      clearTimeout(silence);
      away(false);
      mine.element.replaceChildren();
      return module;
    } catch (error) {
      failures += 1;
      const isAnswered = await fetch(`/web/${name}.js`).then(() => true, () => false);
      // If the cluster answers, the error is in the file itself.
      mistakes = isAnswered ? mistakes + 1 : 0;
      if (mistakes > 2 || mine.signal.aborted) {
        clearTimeout(silence);
        throw error;
      }
      if (isAnswered) continue;
      away(true);
      draw(mine.element, h('p', 'Waiting for the cluster …'));
      await new Promise((resolve) => setTimeout(resolve, 500));
    }
  }
}

async function show(name, names = []) {
  const isFirst = page === null;
  page?.leave();
  const mine = new Page(location);
  page = mine;
  const shown = load(name, mine)
    .then(async (module) => {
      if (name !== 'login') await describe();
      if (!mine.signal.aborted) await module.default(mine, ...names);
    })
    .catch((error) => mine.fail(error));
  // The old page stays for up to 250 ms, so that a fast page replaces it without a blank screen.
  await Promise.race([shown, new Promise((resolve) => setTimeout(resolve, isFirst ? 0 : 250))]);
  if (page !== mine) return;
  main.replaceChildren(mine.element);
  if (isFirst) return;
  scrollTo(0, 0);
  main.focus({ preventScroll: true });
}

// Shows the user's name and the button to log out. Without a login, the header has neither.
async function showUser() {
  const holder = document.getElementById('me');
  const me = await call('GetCaller').catch(() => null);
  if (!me) return holder.replaceChildren();
  const button = h('button', { type: 'button' }, 'Log out');
  // Loading the page again also closes its event streams and forgets its data.
  button.onclick = () => logOut().then(() => location.assign('/'), () => away(true));
  draw(holder, h('span', { title: `Access level: ${me.accessLevel}` }, named(me.user)), button);
}

function go() {
  if (page?.requery && page.path === location.pathname) return page.requery();
  for (const link of document.querySelectorAll('header nav a')) {
    const isHere = location.pathname.startsWith(link.getAttribute('href'));
    if (isHere) link.setAttribute('aria-current', 'page');
    else link.removeAttribute('aria-current');
  }
  for (const [pattern, name] of routes) {
    const match = pattern.exec(location.pathname);
    if (match) return show(name ?? match[1], name ? match.slice(1).map(decodeURIComponent) : []);
  }
  page?.leave();
  page = new Page(location);
  page.title('Not found');
  page.element.append(
    h('h1', 'Not found'),
    h('p', 'Check the address. ', h('a', { href: '/' }, 'Go to the overview')),
  );
  main.replaceChildren(page.element);
}

document.addEventListener('click', (event) => {
  const link = event.target.closest('a[href^="/"]');
  const opensElsewhere = event.button || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey;
  if (!link || event.defaultPrevented || opensElsewhere) return;
  if (link.target) return;
  event.preventDefault();
  visit(link.href);
});
addEventListener('popstate', go);
document.addEventListener('denied', () => {
  if (page.path === 'login') return;
  document.getElementById('me').replaceChildren();
  show('login');
  page.path = 'login';
});
document.addEventListener('again', go);
document.addEventListener('again', showUser);
go();
showUser();

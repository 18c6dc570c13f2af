// The shared directories, or the nodes that have a path of one.

import { count, decimal, size } from './amounts.js';
import { path } from './api.js';
import { draw, h, link, named, table } from './dom.js';
import { quoted, visit } from './page.js';

// Each refresh calls all nodes with shares.
const refreshSeconds = 10;

export default async function show(page, name) {
  page.watch();
  if (name) return showCopies(page, name);
  page.title('Data');
  page.same('reeve data', 'ListDataSets');
  const heads = ['Share', 'State', '#Nodes', '#Size', '#Files', '#Copies', '#Conflicts'];
  const row = (share) => [
    link(share.name, 'data', share.name),
    share.state,
    count(share.nodeCount),
    size(share.sizeBytes),
    count(share.fileCount),
    decimal(share.copies),
    count(share.conflictCount),
  ];
  await page.every(refreshSeconds, async () => {
    const shares = await page.list('ListDataSets');
    const none = h('p', 'No node shares a directory. Offer one with ', h('code', 'reeve agent --share'), '.');
    draw(page.element, h('div.title', h('h1', 'Data')), shares.length ? h('section', table(heads, shares.map(row))) : none);
  });
}

async function showCopies(page, name) {
  const request = { dataSet: name, path: new URLSearchParams(location.search).get('path') ?? '' };
  page.title(name, 'Data');
  page.same(`reeve data ${quoted(request.path ? `${name}:${request.path}` : name)}`, 'LocateData', request);
  const input = h('input', { name: 'path', value: request.path, placeholder: 'v1/*.bin', autocomplete: 'off' });
  const form = h('form.filter', h('label', 'Path', input), h('button', 'Find nodes'));
  form.onsubmit = (event) => {
    event.preventDefault();
    visit(path('data', name, { path: input.value }));
  };
  const section = h('section');
  page.element.append(h('div.title', h('span.quiet', link('Data', 'data'), ' /'), h('h1', named(name))), form, section);
  const heads = ['Node', 'Rack', 'State', '#Size', '#Files', '#Conflicts', 'Problem'];
  const row = (copy) => [
    link(copy.node, 'nodes', copy.node),
    named(copy.rack),
    copy.state,
    size(copy.sizeBytes),
    count(copy.fileCount),
    request.path ? count(copy.conflictCount) : '–',
    named(copy.problem || '–'),
  ];
  await page.every(refreshSeconds, async () => {
    try {
      draw(section, table(heads, (await page.call('LocateData', request)).copies.map(row)));
    } catch (error) {
      if (![400, 404, 413].includes(error.status)) throw error;
      draw(section, h('p.message', error.message));
    }
  });
}

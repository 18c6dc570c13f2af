// The files in the sandbox of a task.

import { count, size } from './amounts.js';
import { stream } from './api.js';
import { draw, h, named, sortsBy, table, time } from './dom.js';
import { quoted, say } from './page.js';

// A longer table would take more than a frame.
const filesMax = 200;
// A download passes through the memory of the tab.
const downloadBytesMax = 64 << 20;

// Returns an element, and `update(task)`, which lists the files if the task's state has changed.
// `ids`: `{jobId, taskId}`.
export function sandboxOf(page, ids) {
  const list = h('div');
  const row = (file) => {
    const onclick = () => download(page, ids, file).catch((error) => say(error.message));
    const isReadable = file.kind === 'file' && !file.problem && file.sizeBytes <= downloadBytesMax;
    const name = named(file.linkTarget ? `${file.path} → ${file.linkTarget}` : file.path);
    return [
      isReadable ? h('button.as-link', { type: 'button', title: 'Download', onclick }, name) : name,
      file.problem ? named(file.problem) : sortsBy(file.sizeBytes, size(file.sizeBytes)),
      time(file.modifyTime),
    ];
  };
  let latest = null;
  const refresh = async () => {
    const files = (latest = []);
    const problem = await read(page, 'ListFiles', ids, ({ files: next, attemptId }) => {
      for (const file of next) if (file.kind !== 'directory') files.push({ ...file, attemptId });
      return files.length > filesMax;
    }).catch((error) => error.message);
    if (files !== latest) return;
    if (problem || !files.length) return draw(list, h('p.quiet', named(problem ?? 'The sandbox has no new files.')));
    draw(
      list,
      table(['File', '#Size', 'Changed'], files.slice(0, filesMax).map(row)),
      h(
        'p.quiet',
        files.length > filesMax && `These are the first ${count(filesMax)} files. `,
        'Copy all files with ',
        h('code', named(`reeve get ${quoted(`${ids.jobId}/${ids.taskId}`)}`)),
      ),
    );
  };
  const button = h('button', { type: 'button', onclick: refresh }, 'Refresh');
  const element = h('figure.card.files', { hidden: true }, h('figcaption', h('h2', 'Files'), button), list);
  let seen = null;
  const update = ({ state, attemptId }) => {
    if (seen !== state + attemptId) refresh();
    [seen, element.hidden, button.hidden] = [state + attemptId, false, state !== 'running'];
  };
  return { element, update };
}

async function download(page, ids, { path, attemptId }) {
  const parts = [];
  await read(page, 'ReadFiles', { ...ids, attemptId, paths: [path] }, (part) => void parts.push(part));
  if (parts.at(-1).problem) throw new Error(`${path}: ${parts.at(-1).problem}`);
  const href = URL.createObjectURL(new Blob(parts.map((part) => part.data), { type: 'application/octet-stream' }));
  h('a', { href, download: path.split('/').at(-1) }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

// Reads a stream until its last message, or until `receive` returns true.
function read(page, method, fields, receive) {
  return new Promise((resolve, reject) => {
    const source = stream(method, fields, (message) => {
      if (!receive(message) && !message.last) return;
      source.close();
      resolve();
    });
    source.onerror = ({ data }) => {
      const isRejected = source.readyState === EventSource.CLOSED;
      source.close();
      const fail = () => reject(new Error(data ? JSON.parse(data).message : 'The transfer broke off. Try again.'));
      // An event stream doesn't report why it was rejected, but a normal request does.
      if (isRejected) page.call(method, fields).then(fail, (error) => (error.status ? reject(error) : fail()));
      else fail();
    };
  });
}

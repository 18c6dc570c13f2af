// The fields of the forms for new jobs, and their submission.

import { callRaw, path } from './api.js';
import { h } from './dom.js';
import { say, visit } from './page.js';

// The label, placeholder and help of each field. Long fields also have their number of rows.
const texts = {
  command: ['Command', 'sort in.txt > out.txt', 'A shell command. In an array, $REEVE_ARRAY_INDEX is the index.', 3],
  job: ['ID', 'automatic', 'Unique, such as sweep-7.'],
  name: ['Name', 'none', 'Shown in lists.'],
  array: ['Array', 'one task', 'One task for each index, such as 0-99.'],
  cpus: ['CPUs', '1', 'For example 2 or 0.5.'],
  memory: ['Memory', '64MiB', 'For example 512MiB or 2GiB.'],
  disk: ['Disk', 'none', 'For example 10GiB.'],
  gpus: ['GPUs', '0', 'For example 2 or 0.25.'],
  nodes: ['Nodes', '1', 'The task runs on all at once. Resources apply to each.'],
  perNode: ['Ranks per node', 'none', 'Without ranks, the command runs once, on the first node.'],
  sameRack: ['Same rack', null, 'Otherwise the task gets as few racks as possible.'],
  time: ['Time limit', 'none', 'For example 90s, 10m or 2h.'],
  priority: ['Priority', '0', 'A larger number is more urgent.'],
  role: ['Role', 'your default', 'The job uses the share of this role.'],
  retries: ['Retries', '0', 'Further attempts after a failure.'],
  after: ['Dependencies', 'none', 'IDs of jobs that must complete first.'],
  directory: ['Directory', 'an empty one', 'An absolute path on the node.'],
  env: ['Variables', 'MODE=fast', 'One NAME=VALUE per line.', 2],
  secrets: ['Secrets', 'none', 'Names of your secrets, such as API_KEY.'],
  notify: ['Events', 'none', 'Use failed, ended or started.'],
  notifyChannel: ['Channel', 'the first for mail', 'A name from the page Messages.'],
  notifyTo: ['Addresses', 'yours', 'For example ada@example.org.'],
  image: ['Image', 'none', 'For example python:3.13.'],
  driver: ['Driver', 'any', 'Runs the container, such as docker.'],
  mounts: ['Mounts', 'none', 'For example /data:/mnt:ro.'],
  network: ['Network', 'host', 'Use host or none.'],
  pull: ['Pull image', 'missing', 'Use missing, always or never.'],
  file: ['Job file', null, 'YAML or JSON. List the dependencies of a task in its key "after".', 14],
};

const flags = ['sameRack'];

// `kind`: a key of `texts`. `name` is unique in the form.
export function field(kind, value = '', name = kind) {
  const [label, placeholder, help, rows] = texts[kind];
  const input = h(rows ? 'textarea' : 'input', {
    id: name,
    name,
    placeholder,
    rows,
    spellcheck: 'false',
    autocomplete: 'off',
    'aria-describedby': `${name}-help ${name}-problem`,
  });
  Object.assign(input, flags.includes(kind) ? { type: 'checkbox', defaultChecked: Boolean(value) } : { defaultValue: value });
  return h(
    `div.field${rows ? '.large' : ''}`,
    h('label', { for: name }, label),
    input,
    h('p.problem', { id: `${name}-problem` }),
    h('p.quiet', { id: `${name}-help` }, help),
  );
}

// An error in the text of the field `input`.
export function invalid(input, hint, text = input.value) {
  return Object.assign(new Error(`invalid value "${text}"; ${hint}`), { input });
}

export function variablesOf(input) {
  const pair = (line) => {
    const match = /^\s*([^=\s]+)=(.*)$/.exec(line);
    if (!match) throw invalid(input, 'write NAME=VALUE', line);
    return match.slice(1);
  };
  return Object.fromEntries(input.value.split('\n').filter((line) => line.trim()).map(pair));
}

// `request()`: the body of `CreateJob`. `locate(error)`: the name of the field that the cluster has rejected.
export function jobForm(parts, request, locate) {
  const general = h('p.problem', { role: 'alert' });
  const form = h('form.submit', parts, general, h('button.primary', 'Submit job'));
  // All tries of the same job have the same ID. If an answer is lost, the job is still submitted only once.
  let requestId = null;
  form.addEventListener('input', () => (requestId = null));
  form.onsubmit = async (event) => {
    event.preventDefault();
    for (const problem of form.querySelectorAll('.problem')) problem.textContent = '';
    for (const input of form.elements) input.ariaInvalid = null;
    requestId ??= crypto.getRandomValues(new Uint32Array(2)).join('-');
    try {
      const job = await callRaw('CreateJob', { ...request(), requestId });
      visit(path('jobs', job.jobId));
      if (job.optionWarnings?.length) say(`Warning: ${job.optionWarnings.join('. Warning: ')}.`);
    } catch (error) {
      const input = error.input ?? (error.field && form.elements[locate(error)]);
      // Lines and columns refer to a job file, which only one form shows.
      const text = form.elements.file ? error.message : error.message.replace(/^line \d+, column \d+: /, '');
      const key = !input || form.elements.file ? (error.field ?? '').replace(/^job_file\.?/, '') : '';
      (input ? input.nextSibling : general).textContent = key ? `${key}: ${text}` : text;
      if (!input) return;
      input.ariaInvalid = true;
      input.closest('details')?.setAttribute('open', '');
      input.focus();
    }
  };
  return form;
}

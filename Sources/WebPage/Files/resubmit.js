// The form that submits an earlier job again. Only edited fields change its spec, so all other settings stay exact.

import { caller } from './access.js';
import { count, parseSize, parseSpan, size, span } from './amounts.js';
import { callRaw } from './api.js';
import { h, link, named } from './dom.js';
import { field, invalid, jobForm, variablesOf } from './form.js';
import { quoted } from './page.js';

// A generated workflow can have thousands of steps.
const stepsMax = 200;

function parsed(input, parse, example) {
  const value = input.value.trim() ? parse(input.value.trim()) : undefined;
  if (value !== undefined && !Number.isFinite(value)) throw invalid(input, `write it like ${example}`);
  return value;
}

const text = (key) => [key, String, (input) => input.value.trim() || undefined];
const number = (key) => [key, String, (input) => parsed(input, Number, '2')];
const bytes = (key) => [key, (value) => size(Number(value)), (input) => parsed(input, parseSize, '2GiB')];
// Whether the last argument is the script of a shell.
const isScript = (words) => /(^|\/)(ba)?sh$/.test(words[0]) && / -c( --)?$/.test(words.slice(0, -1).join(' '));

// For each field: its key in `TaskSpec`, the text for a value, and the new value from the field and the old value.
const settings = {
  command: ['command', (words) => (isScript(words) ? words.at(-1) : words.map(quoted).join(' ')), commandOf],
  array: ['array', (array) => array.indices ?? `0-${(array.count ?? array.values.length) - 1}`, arrayOf],
  cpus: number('cpus'),
  memory: bytes('memoryBytes'),
  disk: bytes('diskBytes'),
  gpus: number('gpus'),
  nodes: number('nodes'),
  perNode: number('perNode'),
  sameRack: ['sameRack', Boolean, (input) => input.checked],
  time: ['timeLimit', (limit) => span(parseFloat(limit)), (input) => parsed(input, parseSpan, '10m')?.toFixed(3).concat('s')],
  priority: number('priority'),
  retries: ['retry', (retry) => retry.limit, (input, old) => ({ ...old, limit: parsed(input, Number, '2') })],
  directory: text('directory'),
  image: text('image'),
  // The values may be secret.
  env: ['env', () => '', (input, old) => ({ ...old, ...variablesOf(input) })],
};

function commandOf({ value }, old) {
  return old && isScript(old) && value.trim() ? old.with(-1, value) : undefined;
}

function arrayOf({ value }, old) {
  return value.trim() ? { ...old, count: undefined, indices: value.trim() } : undefined;
}

export async function resubmit(page, jobId) {
  const { spec, warnings = [] } = await callRaw('GetJobSpec', { jobId }, page.signal);
  page.same(`reeve show ${quoted(jobId)}`, 'GetJobSpec', { jobId });
  const { tasks = [] } = spec;
  const { user, role } = await page.call('GetJob', { jobId });
  if (user !== caller.user) warnings.push(`The commands and variables of ${user} will run with your rights.`);
  if (tasks.length > stepsMax) warnings.push(`You can change only the first ${stepsMax} of ${count(tasks.length, 'step')}.`);
  const textOf = (name) => form.elements[name].value.trim();
  const request = () => ({
    jobId: textOf('job'),
    spec: { ...spec, name: textOf('name'), role: textOf('role'), tasks: tasks.map((task, i) => edited(task, i, form)) },
  });
  const head = h('div.card', h('div.fields', field('job'), field('name', spec.name), field('role', role)));
  const form = jobForm([head, tasks.slice(0, stepsMax).map(step)], request, locate);
  page.element.append(
    h('h1', 'Submit again with changes'),
    h('p.quiet', 'The new job keeps all other settings of ', link(jobId, 'jobs', jobId), ', including its variables.'),
    ...warnings.map((warning) => h('p.advice', warning)),
    form,
  );
}

// The fields of a step are created when it opens.
function step(task, index) {
  const input = ([kind, [key, show]]) => {
    const value = (kind === 'command' && task.shellCommand) || (task[key] === undefined ? '' : show(task[key]));
    return field(kind, value, `${kind}-${index}`);
  };
  const details = h('details.card', { open: index === 0 }, h('summary', 'Step ', named(task.taskId ?? index)));
  details.ontoggle = () => details.children.length > 1 || details.append(h('div.fields', Object.entries(settings).map(input)));
  return details;
}

function isEdited(input) {
  if (input.type === 'checkbox') return input.checked !== input.defaultChecked;
  // A text area normalises line ends.
  return input.value !== input.defaultValue.replace(/\r\n?/g, '\n');
}

function edited(old, index, form) {
  const task = { ...old };
  for (const [kind, [key, , read]] of Object.entries(settings)) {
    const input = form.elements[`${kind}-${index}`];
    if (!input || !isEdited(input)) continue;
    task[key] = read(input, old[key]);
    if (kind === 'command') task.shellCommand = task.command ? undefined : input.value;
  }
  return task;
}

function locate({ field }) {
  const [, index, name] = /tasks\[(\d+)\]\.(?:shell_)?(\w+)/.exec(field) ?? [];
  if (!name) return { job_id: 'job', 'spec.name': 'name', 'spec.role': 'role' }[field];
  const isNamed = (kind) => settings[kind][0].toLowerCase() === name.replaceAll('_', '').toLowerCase();
  return `${Object.keys(settings).find(isNamed)}-${index}`;
}

// The page for a new job: one command, a job file, or an earlier job with changes.

import { maySubmit } from './access.js';
import { Refusal } from './api.js';
import { draw, h, tabs } from './dom.js';
import { field, jobForm, variablesOf } from './form.js';
import { quoted } from './page.js';
import { resubmit } from './resubmit.js';

// Except for `job`, `name`, `role` and the messages, these are the keys of a task in a job file.
const common = 'command job name array cpus memory disk gpus time priority role retries after directory env secrets'.split(' ');
const container = ['image', 'driver', 'mounts', 'network', 'pull'];
const gang = ['nodes', 'perNode', 'sameRack'];
const messages = ['notify', 'notifyChannel', 'notifyTo'];
const lists = ['after', 'notify', 'notifyTo', 'mounts', 'secrets'];
const numbers = ['cpus', 'gpus', 'priority', 'retries', 'nodes', 'perNode'];
// The options of `reeve submit` that aren't named like their field.
const options = { job: 'id', mounts: 'mount', secrets: 'secret' };
const optionOf = (name) => options[name] ?? name.replace(/[A-Z]/g, '-$&').toLowerCase();

const example = `name: nightly
tasks:
  - {id: fetch, command: "echo fetching; sleep 2"}
  - {id: tile, array: 0-63, command: "echo tile $REEVE_ARRAY_INDEX; sleep 1", after: [fetch]}
  - {id: join, command: "echo joining", after: [tile], time: 10m}
`;

export default function show(page) {
  page.title('Submit');
  page.watch();
  if (!maySubmit()) throw new Refusal(403, { message: "Viewers can't submit jobs. Ask an operator for another token." });
  const query = () => new URLSearchParams(location.search);
  if (query().has('from')) return resubmit(page, query().get('from'));
  const fields = (names) => h('div.fields', names.map((name) => field(name)));
  const folded = (title, names) => h('details.card', h('summary', title), fields(names));
  const one = jobForm(
    [h('div.card', fields(common)), folded('Container', container), folded('Several nodes', gang), folded('Messages', messages)],
    () => ({ jobFile: jobFileOf(one) }),
    ({ field }) => (/^job_(file\.)?id$/.test(field) ? 'job' : /^job_file\.(?:tasks\[0\]\.)?(\w+)/.exec(field)?.[1]),
  );
  // An empty text would count as a missing field.
  const file = jobForm(field('file', example), () => ({ jobFile: file.elements.file.value || '\n' }), () => 'file');
  one.oninput = () => {
    try {
      page.same(commandOf(one), 'CreateJob', { jobFile: jobFileOf(one) });
    } catch (error) {
      // The user is still typing. The submission reports the error.
      if (!error.input) throw error;
    }
  };
  const chooser = h('div');
  page.requery = () => {
    if (query().has('from')) return page.reload();
    const isFile = query().has('file');
    [one.hidden, file.hidden] = [isFile, !isFile];
    draw(chooser, tabs('Kind of input', [['One command', '/submit', !isFile], ['Job file', '/submit?file', isFile]]));
    if (isFile) page.same('reeve submit --sandbox -f job.yaml', 'CreateJob', {}, `"$(jq -Rs '{jobFile: .}' job.yaml)"`);
    else one.oninput();
  };
  page.element.append(h('h1', 'Submit a job'), chooser, one, file);
  page.requery();
}

// The values of the fields that aren't empty.
function valuesOf(form) {
  const valueOf = (input) => {
    const text = input.value.trim();
    if (input.checked) return true;
    if (input.name === 'env') return variablesOf(input);
    if (lists.includes(input.name)) return text.split(/[\s,]+/).filter(Boolean);
    // Other text is sent unchanged, so that the cluster validates it.
    return numbers.includes(input.name) && Number.isFinite(Number(text)) ? Number(text) : text;
  };
  const filled = [...form.elements].filter((input) => (input.type === 'checkbox' ? input.checked : input.value.trim()));
  return Object.fromEntries(filled.map((input) => [input.name, valueOf(input)]));
}

function jobFileOf(form) {
  const { job, name, role, after, notify: events, notifyChannel: channel, notifyTo: recipients, ...task } = valuesOf(form);
  const notify = (events ?? channel ?? recipients) && { events, channel, recipients };
  const script = task.command?.match(/^(?:python\S*|sh|bash|Rscript|julia|node|perl|ruby) (?:-[um] )*(?:\S*\/)?(\w[\w.-]*)(?: |$)/);
  const id = name?.replace(/[\s/]+/g, '-') ?? script?.[1] ?? task.command?.match(/^[\w.-]+/)?.[0];
  return JSON.stringify({ id: job, name, role, notify, tasks: [{ id, ...task, after: after?.map((job) => ({ job })) }] });
}

function commandOf(form) {
  const { command, env = {}, ...values } = valuesOf(form);
  values.env = Object.entries(env).map((pair) => pair.join('='));
  const argument = (word) => (word === true ? '' : `${/^-/.test(word) ? '=' : ' '}${quoted(word)}`);
  const words = Object.entries(values).flatMap(([name, value]) =>
    [value].flat().map((word) => `--${optionOf(name)}${argument(word)}`),
  );
  const shell = (command || !values.image) && `-- bash -eo pipefail -c -- ${quoted(command ?? 'COMMAND')}`;
  return ['reeve submit', !values.directory && '--sandbox', ...words, shell].filter(Boolean).join(' ');
}

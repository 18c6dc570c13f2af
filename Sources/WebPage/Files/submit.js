// A form for a new job: one command, or a whole job file.

import { call, path } from './api.js';
import { h } from './dom.js';
import { quoted, visit } from './page.js';

const fields = [
  {
    name: 'command',
    label: 'Command',
    hint: 'sort in.txt | uniq > out.txt',
    help: 'A shell command. In an array, $REEVE_ARRAY_INDEX is the index of the task.',
    key: 'tasks[0].command',
    large: true,
  },
  { name: 'name', label: 'Name', hint: 'nightly', key: 'name' },
  { name: 'cpus', label: 'CPUs', hint: '1', help: 'For example 2 or 0.5.', key: 'tasks[0].cpus' },
  {
    name: 'memory',
    label: 'Memory',
    hint: '64MiB',
    help: 'For example 512MiB or 2GiB.',
    key: 'tasks[0].memory',
  },
  {
    name: 'time',
    label: 'Time limit',
    hint: 'none',
    help: 'For example 90s, 10m or 2h.',
    key: 'tasks[0].time',
  },
  { name: 'array', label: 'Array', hint: '0-99', help: 'One task for each index.', key: 'tasks[0].array' },
  {
    name: 'after',
    label: 'Dependencies',
    hint: '12, nightly',
    help: 'Jobs that must complete first.',
    key: 'tasks[0].after',
  },
  {
    name: 'image',
    label: 'Image',
    hint: 'none',
    help: "A container image, such as python:3.13. Without a command, the image's own one runs.",
    key: 'tasks[0].image',
  },
  {
    name: 'driver',
    label: 'Driver',
    hint: 'any',
    help: 'Runs the container, such as docker.',
    key: 'tasks[0].driver',
  },
  {
    name: 'mount',
    label: 'Mounts',
    hint: '/data:/mnt:ro',
    help: 'Paths of the node for the container.',
    key: 'tasks[0].mounts',
  },
  { name: 'network', label: 'Network', hint: 'host', help: 'Use host or none.', key: 'tasks[0].network' },
  {
    name: 'pull',
    label: 'Pull image',
    hint: 'missing',
    help: 'Use missing, always or never.',
    key: 'tasks[0].pull',
  },
];

const fileField = {
  name: 'file',
  label: 'Job file',
  help: 'YAML or JSON. List the dependencies of a task in its key "after".',
  large: true,
  rows: 14,
};

const example = `name: nightly
tasks:
  - {id: fetch, command: "echo fetching; sleep 2"}
  - {id: tile, array: 0-63, command: "echo tile $REEVE_ARRAY_INDEX; sleep 1", after: [fetch]}
  - {id: join, command: "echo joining", after: [tile], time: 10m}
`;

export default function show(page) {
  page.title('Submit');
  page.watch();
  // All tries of the same job have the same key. If an answer is lost, the job is still submitted only once.
  let key = null;
  const general = h('p.problem', { role: 'alert' });
  const isFile = () => new URLSearchParams(location.search).has('file');
  const file = field(fileField);
  file.querySelector('textarea').value = example;
  const one = h('div.fields', fields.map(field));
  const form = h('form.submit', one, file, general, h('button.primary', 'Submit job'));
  const same = () => {
    if (isFile()) {
      const data = `"$(jq -Rs '{jobFile: .}' job.yaml)"`;
      return page.same('reeve submit --sandbox -f job.yaml', 'CreateJob', {}, data);
    }
    page.same(commandOf(form), 'CreateJob', { jobFile: JSON.stringify(jobOf(form)) });
  };
  const turn = () => {
    one.hidden = isFile();
    file.hidden = !isFile();
    for (const link of tabs.children) {
      link.setAttribute('aria-current', link.search === location.search && 'page');
    }
    key = null;
    same();
  };
  const tabs = h(
    'nav.tabs',
    { 'aria-label': 'Kind of input' },
    h('a', { href: '/submit' }, 'One command'),
    h('a', { href: '/submit?file' }, 'Job file'),
  );
  form.oninput = () => {
    key = null;
    same();
  };
  form.onsubmit = async (event) => {
    event.preventDefault();
    clear(form, general);
    try {
      // An empty text would count as a missing field.
      const jobFile = isFile() ? form.elements.file.value || '\n' : JSON.stringify(jobOf(form));
      const job = await call('CreateJob', { jobFile, requestId: (key ??= newKey()) });
      visit(path('jobs', job.jobId));
    } catch (error) {
      complain(form, general, error, isFile());
    }
  };
  page.requery = turn;
  page.element.append(h('h1', 'Submit a job'), tabs, form);
  turn();
}

function newKey() {
  return [...crypto.getRandomValues(new Uint32Array(2))].map((number) => number.toString(36)).join('-');
}

function field({ name, label, hint, help, large, rows = 3 }) {
  const input = h(large ? 'textarea' : 'input', {
    id: name,
    name,
    placeholder: hint,
    rows: large && rows,
    spellcheck: 'false',
    autocomplete: 'off',
    'aria-describedby': `${name}-help ${name}-problem`,
  });
  return h(
    `div.field${large ? '.large' : ''}`,
    h('label', { for: name }, label),
    input,
    h('p.problem', { id: `${name}-problem` }),
    h('p.quiet', { id: `${name}-help` }, help),
  );
}

// Splits a typed list at commas and whitespace.
function wordsOf(text) {
  return text.split(/[\s,]+/).filter(Boolean);
}

function jobOf(form) {
  const value = (name) => form.elements[name].value.trim() || undefined;
  const program = value('command')?.match(/^[\w.-]+/)?.[0];
  const task = {
    id: value('name')?.replace(/[\s/]+/g, '-') ?? program,
    command: value('command'),
    cpus: value('cpus'),
    memory: value('memory'),
    time: value('time'),
    array: value('array'),
    after: value('after') && wordsOf(value('after')).map((job) => ({ job })),
    image: value('image'),
    driver: value('driver'),
    mounts: value('mount') && wordsOf(value('mount')),
    network: value('network'),
    pull: value('pull'),
  };
  // Numeric text is sent as a number. Other text is sent unchanged, so that the cluster validates it.
  if (task.cpus && !Number.isNaN(Number(task.cpus))) task.cpus = Number(task.cpus);
  return { name: value('name'), tasks: [task] };
}

function commandOf(form) {
  const options = fields.slice(1).flatMap(({ name }) => {
    const value = form.elements[name].value.trim();
    const words = ['after', 'mount'].includes(name) ? wordsOf(value) : [value].filter(Boolean);
    return words.map((word) => `--${name} ${quoted(word)}`);
  });
  const command = form.elements.command.value.trim();
  const isOfImage = !command && form.elements.image.value.trim();
  const shell = isOfImage ? [] : ['-- bash -eo pipefail -c --', quoted(command || 'COMMAND')];
  return ['reeve submit --sandbox', ...options, ...shell].join(' ');
}

function clear(form, general) {
  general.textContent = '';
  for (const input of form.querySelectorAll('[aria-invalid]')) {
    input.removeAttribute('aria-invalid');
    document.getElementById(`${input.name}-problem`).textContent = '';
  }
}

// Shows an error at the field that caused it. If no field matches, the error is shown for the whole form.
function complain(form, general, error, isFile) {
  const wrongKey = (error.field ?? '').replace(/^job_file\.?/, '');
  const isAbout = ({ key }) => wrongKey === key || wrongKey.startsWith(`${key}[`) || wrongKey.startsWith(`${key}.`);
  const name = isFile ? 'file' : fields.find(isAbout)?.name;
  if (!name) {
    general.textContent = error.message;
    return;
  }
  const input = form.elements[name];
  input.setAttribute('aria-invalid', 'true');
  // For form fields, drop the line and column, because they refer to JSON that the user never sees.
  const text = isFile
    ? `${wrongKey} ${error.message}`
    : error.message.replace(/^line \d+, column \d+: /, '');
  document.getElementById(`${name}-problem`).textContent = text;
  input.focus();
}

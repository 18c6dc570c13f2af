// The description of a job: the command and the settings of each step.

import { mayChange } from './access.js';
import { count, size, span } from './amounts.js';
import { callRaw, path } from './api.js';
import { draw, fact, h, lines, named, pairs } from './dom.js';
import { quoted } from './page.js';

// More steps would take longer than a frame.
const stepsMax = 50;

export function specOf(page, jobId, known) {
  if (!mayChange(known.job)) {
    return { element: h('p', 'Only the owner of the job and operators can see its spec.'), refresh() {} };
  }
  const element = h('section.spec', h('p.quiet', 'Loading …'));
  let shownTotal = null;
  const refresh = async () => {
    const { total } = known.job.taskCounts;
    if (total === shownTotal) return;
    const { spec, warnings = [] } = await callRaw('GetJobSpec', { jobId }, page.signal);
    shownTotal = total;
    const { tasks = [], defaults, ...job } = spec;
    const again = h('a.button.last', { href: path('submit', { from: jobId }) }, 'Submit again with changes');
    draw(
      element,
      h('div.card', h('div.title', h('h2', 'Job'), again), settings({ ...job, ...defaults })),
      warnings.map((warning) => h('p.advice', warning)),
      tasks.slice(0, stepsMax).map(step),
      tasks.length > stepsMax && h('p.quiet', `These are the first ${stepsMax} of ${count(tasks.length)} steps.`),
    );
  };
  return { element, refresh };
}

function step({ taskId, command = [], shellCommand, ...rest }) {
  const text = shellCommand ? h('pre', lines(shellCommand)) : commandOf(command);
  return h('div.card', h('h2', named(taskId)), text, settings(rest));
}

const names = { cpus: 'CPUs', gpus: 'GPUs', env: 'Variables', inheritedEnv: 'Inherited variables' };
const wordsOf = (field) => field.replace(/Bytes$|Id$/, '').replace(/[A-Z]/g, ' $&').toLowerCase();

// Shows every field of a message in protobuf JSON, so that new settings need no change here.
function settings(message) {
  const setting = ([field, value]) => {
    const name = names[field] ?? wordsOf(field).replace(/^./, (letter) => letter.toUpperCase());
    if (field === 'env' || field === 'inheritedEnv') return fact(name, variables(value));
    return fact(name, ['labels', 'customResources'].includes(field) ? pairs(value) : named(textOf(value, field)));
  };
  return h('dl', Object.entries(message).map(setting));
}

function textOf(value, field) {
  if (field === 'uploads') return count(value.length, 'archive');
  if (Array.isArray(value)) {
    const items = value.slice(0, 20).map((item) => textOf(item, field));
    const more = value.length > items.length ? ` and ${count(value.length - items.length)} more` : '';
    return items.join(typeof value[0] === 'object' ? '; ' : ', ') + more;
  }
  if (typeof value === 'object') {
    return Object.entries(value).map(([name, part]) => `${wordsOf(name)} ${textOf(part, name)}`).join(', ');
  }
  if (field.endsWith('Bytes')) return size(Number(value));
  if (field === 'stdin') return size(atob(value).length);
  if (field === 'umask') return value.toString(8).padStart(3, '0');
  return field === 'timeLimit' ? span(parseFloat(value)) : String(value);
}

// Values can be passwords, so they are hidden until the user asks for them.
export function variables(env) {
  const all = Object.keys(env).sort();
  return h(
    'details.variables',
    h('summary', named(textOf(all, 'env')), h('span.as-link', ' Show values')),
    pairs(Object.fromEntries(all.map((name) => [name, env[name]]))),
  );
}

// Shows a script as the user wrote it, without the quotes that a shell would need around it.
export function commandOf(words) {
  if (!words.length) return h('p', "The task runs the image's own command.");
  const line = (some) => lines(some.map(quoted).join(' '));
  const script = (text, call) => [h('pre', lines(text)), h('p.quiet', 'Runs as ', h('code', line(call)))];
  const flag = words.findIndex((word) => /^-[elux]*c$/.test(word));
  const at = flag + (words[flag + 1] === '--' ? 2 : 1);
  if (flag < 0 || at >= words.length) return h('pre', line(words));
  // A shell writes a script with `#!` to a file. Its arguments are the name, the text and the interpreter.
  if (words[at].includes('$REEVE_SANDBOX/.reeve-$') && at + 3 < words.length) {
    const end = at + 2 + Number(/^_reeve_t=\S+ shift (\d+)/.exec(words[at])?.[1] ?? 1);
    const text = words.slice(at + 2, end).join('');
    return script(text, words.slice(end).toSpliced(words[at].includes('a=$3') ? 2 : 1, 0, 'SCRIPT'));
  }
  const isScript = /(^|\/)((ba|da|k|z)?sh|python[\d.]*)$/.test(words[0]);
  return isScript ? script(words[at], words.with(at, 'SCRIPT')) : h('pre', line(words));
}

export const constraintText = ({ attribute, negated, values }) => `${attribute}${negated ? '!=' : '='}${values}`;

// Says why the tasks of a job have failed or wait.

import { count } from './amounts.js';
import { h, lines, link, named } from './dom.js';
import { withSkipped } from './states.js';
import { endingOf, taskLink } from './tasks.js';
import { coloured } from './terminal.js';

// Further groups are folded, so that the tabs stay in sight.
const openGroups = 3;

export function failures({ taskCounts }, { groups, omittedTaskCount }) {
  const { failed } = withSkipped(taskCounts);
  const skipped = taskCounts.dependencyFailed;
  const heading = failed
    ? [`${count(failed)} failed`, skipped > 0 && `, and ${count(skipped)} couldn't run because of that`]
    : `${count(skipped, 'task')} couldn't run, because a dependency didn't complete`;
  const rest = groups.slice(openGroups);
  return h(
    'section.card.trouble.failures',
    h('h2', heading),
    h('ul', groups.slice(0, openGroups).map(group)),
    rest.length > 0 && h('details', h('summary', count(rest.length, 'more cause')), h('ul', rest.map(group))),
    omittedTaskCount > 0 && h('p', `${count(omittedTaskCount, 'task')} failed for other causes.`),
  );
}

function group({ step, taskCount, mixed, nodeCount, example }) {
  const { redacted, message, failureHint, stderrTail, stdoutTail } = example.details;
  const tail = new TextDecoder().decode(stderrTail.length ? stderrTail : stdoutTail).trimEnd();
  const place = nodeCount > 1 ? count(nodeCount, 'node') : example.node && link(example.node, 'nodes', example.node);
  return h(
    'li',
    h(
      'div.title',
      h('b', named(step)),
      taskCount > 1 && h('span', `× ${count(taskCount)}`),
      h('span.quiet', endingOf(example), place && [' on ', place], mixed && ', with different messages'),
      h('span.last', taskLink(example, `${redacted || !tail ? 'Details' : 'Output'} of ${example.taskId}`)),
    ),
    tail && h('pre', coloured(tail.split('\n').slice(-4).join('\n').slice(-800))),
    (message || failureHint) && h('p', sentence(`${message} ${failureHint}`)),
  );
}

export function waiting({ taskCounts }, { explanation, stuck }) {
  const { task, message } = explanation;
  return h(
    `section.card.waits${stuck ? '.trouble' : ''}`,
    h(
      'div.title',
      h('h2', `${count(taskCounts.pending)} pending`, stuck && ", and the job can't finish without a change"),
      h('span.last', taskLink(task, `Details of ${task.taskId}`)),
    ),
    h('p', sentence(message)),
  );
}

// Renders a message of the cluster, which has commands between backticks.
export function sentence(text) {
  return text.split(/`([^`]+)`/).map((part, i) => (i % 2 ? h('code', named(part)) : lines(part)));
}

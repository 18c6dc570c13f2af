// The parameters and results of a job's tasks, as in `reeve results`: a sortable table and a plot.

import { count, span } from './amounts.js';
import { compare, draw, h, link, named, nextOrder, visible } from './dom.js';
import { numberOf, Scatter } from './scatter.js';
import { badge } from './states.js';

// More tasks would take too long to load, and more cells too long to draw.
const [tasksMax, rowsMax, columnsMax] = [10_000, 200, 60];

export class Results {
  #rows = [];
  #columns = [];
  #order = null;
  // The names of the plotted columns, if the user has chosen them.
  #chosen = {};

  constructor(page, jobId) {
    Object.assign(this, { page, jobId, scatter: new Scatter(page), choices: h('div.filter') });
    this.figure = h('figure', { hidden: true }, this.choices, this.scatter.frame);
    this.table = h('div', h('p.quiet', 'Loading …'));
    this.element = h('section.card.results', this.figure, this.table);
  }

  async refresh() {
    const rows = [];
    let pageToken;
    do {
      const answer = await this.page.call('ListTasks', { jobId: this.jobId, includeDetails: true, pageToken });
      if (answer.tasks[0]?.details.redacted) return draw(this.table, h('p.quiet', 'The results are private.'));
      rows.push(...answer.tasks.map(rowOf));
      pageToken = answer.nextPageToken;
    } while (pageToken && rows.length < tasksMax);
    [this.#rows, this.#columns, this.isPartial] = [rows, columnsOf(this.jobId, rows), Boolean(pageToken)];
    this.#drawTable();
    this.#drawPlot();
  }

  #drawTable() {
    const [columns, order] = [this.#columns.slice(0, columnsMax), this.#order];
    const head = ({ name, title = name }) => {
      const onclick = () => {
        this.#order = nextOrder(order, name);
        this.#drawTable();
      };
      const button = h('button.sort', { type: 'button', onclick }, named(title));
      return h('th', { scope: 'col', 'aria-sort': order?.column === name && order.direction }, button);
    };
    const line = (row) => h('tr', columns.map(({ text, cell }) => h('td', cell?.(row) ?? named(text(row) || '–'))));
    const rows = sorted(this.#rows, columns.find(({ name }) => name === order?.column), order?.direction);
    const omitted = [
      this.isPartial && `The plot and the order cover only the first ${count(rows.length, 'task')}. `,
      rows.length > rowsMax && `The table shows the first ${rowsMax} of ${count(rows.length, 'row')}. `,
      this.#columns.length > columnsMax && `Only the first ${columnsMax} columns are shown. `,
    ].filter(Boolean);
    draw(
      this.table,
      !rows.some((row) => row.result.size) &&
        h('p.quiet', 'No ended task has set a result with ', h('code', 'reeve task output KEY=VALUE'), '.'),
      omitted.length > 0 && h('p.advice', omitted, 'List all with ', h('code', 'reeve results'), '.'),
      h('div.wide-table', h('table', h('thead', h('tr', columns.map(head))), h('tbody', rows.slice(0, rowsMax).map(line)))),
    );
  }

  #drawPlot() {
    const ofKind = (wanted) => this.#columns.slice(0, columnsMax).filter(({ kind }) => kind === wanted);
    const hasNumbers = ({ text }) => this.#rows.some((row) => Number.isFinite(numberOf(text(row))));
    const parameters = ofKind('value').length ? ofKind('value') : this.#columns.slice(0, 1);
    const options = { Result: ofKind('result').filter(hasNumbers), Parameter: parameters };
    this.figure.hidden = !options.Result.length;
    if (this.figure.hidden) return;
    const chosen = (label) => options[label].find(({ name }) => name === this.#chosen[label]) ?? options[label][0];
    const select = (label) => {
      const onchange = ({ target }) => {
        this.#chosen[label] = target.value;
        this.#drawPlot();
      };
      const option = ({ name }) => h('option', { key: name, value: name, selected: name === chosen(label).name }, visible(name));
      return h('label', label, h('select', { name: label, onchange }, options[label].map(option)));
    };
    draw(this.choices, Object.keys(options).map(select));
    const [x, y] = [chosen('Parameter'), chosen('Result')];
    const describe = (row) => [...parameters, y].map(({ name, text }) => h('div', named(name), ' ', h('b', named(text(row)))));
    const points = this.#rows.map((row) => ({ x: x.text(row), y: numberOf(y.text(row)), describe: () => describe(row) }));
    this.scatter.set(`${y.name} against ${x.name}`, points.filter((point) => point.x && Number.isFinite(point.y)));
  }
}

function rowOf({ taskId, state, startTime, endTime, details }) {
  const seconds = startTime ? Math.max(0, (endTime ? Date.parse(endTime) : Date.now()) - Date.parse(startTime)) / 1000 : '';
  const value = new Map(details.parameters.map((parameter) => [parameter.name, parameter.value]));
  return { taskId, state, seconds, value, result: new Map(Object.entries(details.results).sort()) };
}

// A name that is taken gets the prefix `value.` or `result.`.
function columnsOf(jobId, rows) {
  const columns = [
    { name: 'task', title: 'Task', text: (row) => row.taskId, cell: ({ taskId }) => link(taskId, 'jobs', jobId, 'tasks', taskId) },
    { name: 'state', title: 'State', text: (row) => row.state, cell: (row) => badge(row.state) },
    { name: 'seconds', title: 'Time', text: (row) => `${row.seconds}`, cell: ({ seconds }) => (seconds === '' ? '–' : span(seconds)) },
  ];
  for (const kind of ['value', 'result']) {
    for (const key of [...new Set(rows.flatMap((row) => [...row[kind].keys()]))].slice(0, columnsMax)) {
      let name = key;
      while (columns.some((column) => column.name === name)) name = `${kind}.${name}`;
      columns.push({ name, kind, text: (row) => row[kind].get(key) ?? '' });
    }
  }
  return columns;
}

// In both directions, numbers come first, then other texts, and then empty cells.
function sorted(rows, column, direction) {
  if (!column) return rows;
  const cells = rows.map((row) => {
    const [text, number] = [column.text(row), numberOf(column.text(row))];
    return Number.isNaN(number) ? { row, rank: text ? 1 : 2, key: text } : { row, rank: 0, key: number };
  });
  const sign = direction === 'descending' ? -1 : 1;
  return cells.sort((a, b) => a.rank - b.rank || sign * compare(a.key, b.key)).map(({ row }) => row);
}

// Draws when the tasks of a job waited and ran. Small jobs have one bar per task, and large ones have bins.

import { count, decimal, span } from './amounts.js';
import { path } from './api.js';
import { h, named, visible } from './dom.js';
import { visit } from './page.js';
import { colour, Picture, short } from './picture.js';

// The parts of a bin, from the bottom.
const stacked = ['failed', 'cancelled', 'completed', 'running'];
// Round distances between the marks of the axis, in seconds.
const ticks = [0.01, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21600, 43200];
const axisHeight = 22;

export class Timeline extends Picture {
  #rows = [];
  // The seconds that the bins cover, and those of the axis, which includes the forecast.
  #elapsed = 1;
  #duration = 1;
  // The start and the length of the time axis, in pixels.
  #left = 0;
  #width = 1;

  constructor(page, jobId, known) {
    super(page, 'timeline', 'Timeline');
    Object.assign(this, { page, jobId, known });
    const option = (value) => h('option', { value }, `${value}s`);
    const onchange = () => {
      history.replaceState(null, '', `?rows=${this.choice.value}`);
      this.refresh().catch((error) => (this.caption.textContent = error.message));
    };
    this.choice = h('select', { name: 'rows', onchange }, ['step', 'node', 'rack'].map(option));
    this.caption = h('span', 'Loading …');
    const key = (ink) => h('li', h('i', { style: { background: `var(--${ink})` } }), ink);
    this.element = h(
      'figure.card',
      h('figcaption', this.caption, h('label.last', 'Rows ', this.choice)),
      this.frame,
      h('ul.legend', { 'aria-label': 'Legend' }, ['waiting', ...stacked.toReversed(), 'forecast'].map(key)),
    );
    this.canvas.onpointermove = (event) => this.#point(event);
    this.canvas.onclick = (event) => {
      const { bar } = this.#under(event);
      if (bar) visit(path('jobs', jobId, 'tasks', bar.taskId));
    };
  }

  async refresh() {
    const kind = new URLSearchParams(location.search).get('rows') ?? 'step';
    this.choice.value = kind;
    const request = { jobId: this.jobId, rows: kind, binCount: kind === 'node' ? 60 : 200 };
    const { rows, duration, startTime } = await this.page.call('GetJobTimeline', request);
    if (kind !== this.choice.value) return;
    [this.#rows, this.#elapsed] = [rows, duration || 1];
    if (kind === 'step' && !this.known.job.endTime) addForecast(rows, this.known.forecast?.steps ?? [], startTime, duration);
    this.#duration = Math.max(this.#elapsed, ...rows.map((row) => row.expected?.to ?? 0));
    this.frame.style.height = `${arrange(rows) + axisHeight}px`;
    this.frame.hidden = !rows.length;
    const meaning = rows[0]?.bars.length ? 'Each bar is a task while it ran.' : 'The height is the number of tasks.';
    this.caption.textContent = rows.length ? meaning : 'No task has run in this job.';
    const names = rows.slice(0, 20).map((row) => `${row.name}: ${count(row.taskCount, 'task')}`);
    this.canvas.setAttribute('aria-label', `Timeline of ${span(this.#duration)}. ${names.join(', ')}`);
    this.redraw();
  }

  #x(seconds) {
    return this.#left + (seconds / this.#duration) * this.#width;
  }

  paint(pen, width, height) {
    pen.font = '12px system-ui, sans-serif';
    const names = this.#rows.map((row) => short(visible(row.name), width < 500 ? 14 : 26));
    this.#left = Math.ceil(Math.max(0, ...names.map((name) => pen.measureText(name).width))) + 16;
    this.#width = width - this.#left - 2;
    this.#rows.forEach((row, i) => {
      pen.fillStyle = colour('text');
      pen.fillText(names[i], 0, row.top + Math.min(14, row.height - 2));
      this.#paintBins(pen, row, ['waiting']);
      if (!row.expected) return;
      const [from, to] = [this.#x(row.expected.from), this.#x(row.expected.to)];
      pen.fillStyle = colour('forecast');
      pen.fillRect(from, row.top, Math.max(2, to - from), row.height);
    });
    this.#paintAxis(pen, height);
    for (const row of this.#rows) {
      if (row.bars.length) this.#paintBars(pen, row);
      else this.#paintBins(pen, row, stacked);
    }
  }

  #paintAxis(pen, height) {
    const least = (this.#duration * 80) / Math.max(80, this.#width);
    const step = ticks.find((tick) => tick >= least) ?? Math.ceil(least / 86400) * 86400;
    for (let at = 0; at <= this.#duration; at += step) {
      const [x, text] = [Math.round(this.#x(at)), at ? `+${span(at)}` : '0'];
      pen.fillStyle = colour('line');
      pen.fillRect(x, 0, 1, height - axisHeight);
      pen.fillStyle = colour('quiet');
      if (x + pen.measureText(text).width < this.#left + this.#width) pen.fillText(text, x, height - 6);
    }
  }

  #paintBars(pen, { started, top, laneHeight }) {
    const height = laneHeight > 3 ? laneHeight - 1 : Math.max(1, laneHeight * 0.8);
    // Thin bars overlap, so failed ones are drawn last.
    for (const state of stacked.toReversed()) {
      pen.fillStyle = colour(state);
      for (const bar of started.filter((bar) => bar.state === state)) {
        const [from, to] = [this.#x(bar.startSeconds), this.#x(bar.endSeconds)];
        pen.fillRect(from, top + bar.lane * laneHeight, Math.max(2, to - from - 0.5), height);
      }
    }
  }

  // Stacks the lists `kinds`, so that their peak fills the row. A single failure still gets a pixel.
  #paintBins(pen, row, kinds) {
    const length = binCountOf(row);
    const sums = Array.from({ length }, (_, i) => kinds.reduce((sum, kind) => sum + (row[kind][i] ?? 0), 0));
    const scale = row.height / Math.max(...sums);
    const floors = sums.map(() => row.top + row.height);
    const edge = (i) => Math.round(this.#x((i / length) * this.#elapsed));
    for (const kind of kinds) {
      pen.fillStyle = colour(kind);
      row[kind].forEach((tasks, i) => {
        if (!tasks) return;
        const height = Math.max(1, Math.round(tasks * scale));
        floors[i] -= height;
        pen.fillRect(edge(i), floors[i], edge(i + 1) - edge(i), height);
      });
    }
  }

  #under({ offsetX: x, offsetY: y }) {
    const row = this.#rows.find(({ top, height }) => y >= top && y < top + height);
    const isHit = (bar) =>
      bar.lane === Math.floor((y - row.top) / row.laneHeight) &&
      x >= this.#x(bar.startSeconds) - 1 &&
      x <= this.#x(bar.endSeconds) + 2;
    return { row, bar: row?.started.find(isHit) };
  }

  #point(event) {
    const { row, bar } = this.#under(event);
    this.canvas.style.cursor = bar ? 'pointer' : '';
    if (!row) return this.say(null);
    const say = (name, text) => this.say(event.offsetX, event.offsetY, h('div', named(name)), text);
    if (bar) {
      const [waited, ran] = [bar.startSeconds - bar.createSeconds, bar.endSeconds - bar.startSeconds];
      return say(bar.taskId, `${bar.state}, waited ${span(waited)}, ran ${span(ran)}`);
    }
    const part = (event.offsetX - this.#left) / (this.#x(this.#elapsed) - this.#left);
    if (part > 1 && row.expected) return say(row.name, `expected from +${span(row.expected.from)} to +${span(row.expected.to)}`);
    if (part < 0 || part > 1) return say(row.name, count(row.taskCount, 'task'));
    const at = (kind) => row[kind][Math.floor(part * binCountOf(row))] ?? 0;
    const ran = stacked.reduce((sum, kind) => sum + at(kind), 0);
    say(row.name, `at +${span(part * this.#elapsed)}: ${decimal(ran)} running, ${decimal(at('waiting'))} waiting`);
  }
}

// Gives each row the seconds in which its remaining tasks are expected to run.
function addForecast(rows, steps, startTime, elapsed) {
  const secondsOf = ({ likelyTime }) => Math.max(elapsed, (Date.parse(likelyTime) - Date.parse(startTime)) / 1000);
  for (const row of rows) {
    const { start, end } = steps.find((step) => step.taskId === row.name) ?? {};
    if (!end?.likelyTime) continue;
    row.expected = { from: start?.likelyTime && !row.running.length ? secondsOf(start) : elapsed, to: secondsOf(end) };
  }
}

function binCountOf(row) {
  return Math.max(row.waiting.length, ...stacked.map((kind) => row[kind].length));
}

// Gives each row its position, and each bar the first lane that is free at its start. Returns the total height.
function arrange(rows) {
  const tallest = Math.round(Math.max(12, Math.min(160, 500 / rows.length)));
  let top = 4;
  for (const row of rows) {
    const ends = [];
    row.started = row.bars.filter((bar) => bar.endSeconds > bar.startSeconds);
    for (const bar of row.started.sort((a, b) => a.startSeconds - b.startSeconds)) {
      const free = ends.findIndex((end) => end <= bar.startSeconds);
      bar.lane = free < 0 ? ends.length : free;
      ends[bar.lane] = bar.endSeconds;
    }
    const height = Math.min(tallest, Math.max(20, 10 * (row.bars.length ? ends.length : row.taskCount)));
    Object.assign(row, { top, height, laneHeight: height / ends.length });
    top += height + (rows.length > 25 ? 2 : 8);
  }
  return top;
}

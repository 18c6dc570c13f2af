// A line chart of time series.

import { ceiling, clock, size } from './amounts.js';
import { h } from './dom.js';
import { colour, Picture } from './picture.js';

const left = 54;
const bottom = 18;
const top = 6;

// The minimum number of samples. With fewer, a plot shows a notice instead of lines.
export const fewest = 3;

export function usage(limit, name = 'in use') {
  return [{ name, colour: 'running', fill: true }, { name: limit, colour: 'quiet', dashed: true }];
}

function ago(seconds) {
  return seconds >= 120 ? `${Math.round(seconds / 60)} min ago` : `${Math.round(seconds)} s ago`;
}

export class Plot extends Picture {
  #series = [[]];
  #at = null;

  // `lines`: `{name, colour, fill, dashed}`. `unit` formats a value.
  constructor(page, label, lines, unit) {
    super(page, 'plot', label);
    Object.assign(this, { label, lines, unit });
    const key = lines.map(({ name, colour }) =>
      h('span', h('i', { style: { background: `var(--${colour})` } }), name),
    );
    this.empty = h('p.quiet', { hidden: true }, 'Not enough data yet');
    this.frame.append(this.empty);
    this.element = h('figure', h('figcaption', label, h('span.key', key)), this.frame);
    const { canvas } = this;
    canvas.onpointermove = ({ offsetX }) => {
      const part = (offsetX - left) / (this.frame.clientWidth - left);
      this.#look(Math.round(part * this.#last));
    };
    canvas.onpointerleave = canvas.onblur = () => this.#look(null);
    canvas.onkeydown = (event) => {
      const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
      if (!step) return;
      event.preventDefault();
      this.#look((this.#at ?? this.#last) + step);
    };
  }

  get #last() {
    return this.#series[0].length - 1;
  }

  // `series`: one list of values per line, all of equal length. `end`: the time of the last value.
  set(series, end, step) {
    this.#series = series;
    this.end = Date.parse(end);
    this.step = step;
    const known = series[0].filter((value) => value !== null);
    this.canvas.hidden = known.length < fewest;
    this.empty.hidden = !this.canvas.hidden;
    const now = this.lines.map((line, i) => `${line.name} ${this.unit(series[i].at(-1) ?? 0)}`).join(', ');
    this.canvas.setAttribute('aria-label', `${this.label}, now: ${now}. Arrow keys show earlier values.`);
    this.#look(this.#at);
  }

  #look(at) {
    this.#at = at === null || this.#last < 0 ? null : Math.max(0, Math.min(this.#last, at));
    this.redraw();
    if (this.#at === null) return this.say(null);
    const values = this.#series.map((series) => series[this.#at]);
    const rows = this.lines.map(({ name }, i) => {
      const text = values[i] === null ? 'unknown' : this.unit(values[i]);
      return h('div', `${name} `, h('b', text));
    });
    const time = this.end - (this.#last - this.#at) * this.step * 1000;
    this.say(this.#x(this.#at, this.frame.clientWidth), 40, clock(time), rows);
  }

  #x(i, width) {
    return left + (i / Math.max(1, this.#last)) * (width - left - 1);
  }

  paint(pen, width, height) {
    const highest = this.#series.flat().reduce((a, b) => Math.max(a, b ?? 0), 0);
    const most = ceiling(highest, this.unit === size ? 1024 : 10);
    const y = (value) => top + (1 - value / most) * (height - top - bottom);
    const write = (text, x, y, align) => {
      pen.textAlign = align;
      pen.fillText(text, x, y);
    };
    pen.font = '11px system-ui, sans-serif';
    pen.textBaseline = 'middle';
    for (const part of [0, 0.5, 1]) {
      const at = Math.round(y(most * part));
      pen.fillStyle = colour('line');
      pen.fillRect(left, at, width - left, 1);
      pen.fillStyle = colour('quiet');
      write(this.unit(most * part), left - 6, at, 'right');
    }
    if (this.#last > 0) write(ago(this.#last * this.step), left, height - 6, 'left');
    write('now', width - 1, height - 6, 'right');
    if (this.#at !== null) pen.fillRect(Math.round(this.#x(this.#at, width)), top, 1, height - top - bottom);
    pen.lineWidth = 1.5;
    this.lines.forEach((line, i) => this.#paintLine(pen, line, this.#series[i] ?? [], width, y));
  }

  #paintLine(pen, line, values, width, y) {
    pen.strokeStyle = pen.fillStyle = colour(line.colour);
    pen.setLineDash(line.dashed ? [4, 3] : []);
    for (let from = 0; from < values.length; from += 1) {
      // Unknown values leave a gap.
      if (values[from] === null) continue;
      let to = from;
      pen.beginPath();
      for (; to < values.length && values[to] !== null; to += 1) {
        pen.lineTo(this.#x(to, width), y(values[to]));
      }
      pen.stroke();
      if (line.fill) {
        pen.lineTo(this.#x(to - 1, width), y(0));
        pen.lineTo(this.#x(from, width), y(0));
        pen.globalAlpha = 0.14;
        pen.fill();
        pen.globalAlpha = 1;
      }
      from = to;
    }
  }
}

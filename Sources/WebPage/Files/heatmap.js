// Draws up to a million tasks as squares. If they don't fit, each square represents several tasks.

import { count } from './amounts.js';
import { draw, h } from './dom.js';
import { told } from './places.js';
import { colour, Picture } from './picture.js';
import { phases } from './states.js';

// The maximum height of the map, in pixels.
const highest = 240;
// The number of tasks shown after the user selects a square that represents several.
const close = 1500;

export class HeatMap extends Picture {
  #from = 0;
  #to = 0;
  #columns = 1;
  #size = 1;
  #each = 1;
  #at = null;

  // `entries` give the index range of each task or array. `open(place)` shows the task with that index.
  constructor(page, places, entries, open) {
    super(page, 'heat', 'The states of all tasks as squares. Arrow keys move, Enter opens.');
    Object.assign(this, { places, open, all: 0 });
    this.use(entries);
    this.caption = h('span');
    const showAll = () => this.look(0, this.all);
    this.whole = h('button', { type: 'button', onclick: showAll, hidden: true }, 'Show all');
    this.legend = h('ul.legend', { 'aria-label': 'Legend' });
    this.element = h(
      'figure',
      h('figcaption', h('h2', 'Task map'), this.caption, this.whole),
      this.frame,
      this.legend,
    );
    this.canvas.onpointermove = (event) => this.#point(this.#under(event));
    this.canvas.onclick = (event) => this.#choose(this.#under(event));
    this.canvas.onkeydown = (event) => this.#key(event);
  }

  // An open job can get more entries.
  use(entries) {
    const all = entries.reduce((end, entry) => Math.max(end, entry.from + entry.tasks), 0);
    if (this.#to === this.all) this.#to = all;
    Object.assign(this, { entries, all });
  }

  look(from, to) {
    [this.#from, this.#to, this.#at] = [Math.max(0, from), Math.min(this.all, to), null];
    this.whole.hidden = this.#to - this.#from === this.all;
    this.say(null);
    this.redraw();
  }

  paint(pen, width) {
    const tasks = this.#to - this.#from;
    const room = (size) => Math.floor(width / size) * Math.floor(highest / size);
    let size = 20;
    while (size > 4 && room(size) < tasks) size -= 1;
    const columns = Math.floor(width / size);
    const each = Math.max(1, Math.ceil(tasks / room(size)));
    [this.#size, this.#columns, this.#each] = [size, columns, each];
    this.frame.style.height = `${Math.ceil(tasks / each / columns) * size}px`;
    const gap = size > 5 ? 2 : 1;
    const fill = (square) => pen.fillRect(...this.#corner(square), size - gap, size - gap);
    const squares = {};
    for (let square = 0; square * each < tasks; square += 1) {
      const [from, to] = this.#range(square);
      (squares[this.places.leading(from, to)] ??= []).push(square);
    }
    for (const letter in squares) {
      pen.fillStyle = colour(phases[letter] ?? 'line');
      squares[letter].forEach(fill);
    }
    this.#cross(pen, squares.f ?? [], size - gap);
    const key = ([letter, phase]) =>
      squares[letter] && h('li', h('i', { style: { background: `var(--${phase})` } }, letter === 'f' && '×'), phase);
    draw(this.legend, Object.entries(phases).map(key));
    pen.fillStyle = colour('text');
    if (this.#at !== null) fill(this.#at);
    const shown = `${count(this.#from + 1)} to ${count(this.#to)} of ${count(this.all)}. `;
    const several = `Each square is ${count(each)} tasks: it shows failed tasks first, then running ones. `;
    this.caption.textContent =
      (tasks < this.all ? shown : '') + (each > 1 ? `${several}Select one to zoom in.` : '');
  }

  // Marks failed squares by shape, for people who can't tell red from green.
  #cross(pen, squares, size) {
    if (size < 6) return;
    pen.beginPath();
    for (const square of squares) {
      const [x, y] = this.#corner(square);
      const [near, far] = [size / 4, (size * 3) / 4];
      pen.moveTo(x + near, y + near);
      pen.lineTo(x + far, y + far);
      pen.moveTo(x + far, y + near);
      pen.lineTo(x + near, y + far);
    }
    pen.strokeStyle = colour('raised');
    pen.lineWidth = size / 8;
    pen.stroke();
  }

  #corner(square) {
    return [(square % this.#columns) * this.#size, Math.floor(square / this.#columns) * this.#size];
  }

  #under({ offsetX, offsetY }) {
    const column = Math.min(this.#columns - 1, Math.floor(offsetX / this.#size));
    return Math.floor(offsetY / this.#size) * this.#columns + column;
  }

  #range(square) {
    const from = this.#from + square * this.#each;
    return [from, Math.min(from + this.#each, this.#to)];
  }

  #point(square) {
    const [from, to] = this.#range(square);
    if (square < 0 || from >= this.#to) return this.say(null);
    const entry = this.entries.findLast((one) => one.from <= from);
    const place = (task) => count(task - entry.from + 1);
    const which = to - from > 1 ? `tasks ${place(from)} to ${place(to - 1)}` : `task ${place(from)}`;
    const name = h('div', h('bdi', entry.name), entry.tasks > 1 && `, ${which} of ${count(entry.tasks)}`);
    this.say(...this.#corner(square), name, told(this.places.count(from, to)));
  }

  #choose(square) {
    const [from, to] = this.#range(square);
    if (from >= this.#to) return;
    if (to - from === 1) this.open(from);
    else this.look(from - close / 2, from + close / 2);
  }

  #key(event) {
    const steps = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -this.#columns, ArrowDown: this.#columns };
    const step = steps[event.key];
    if (event.key === 'Enter' && this.#at !== null) this.#choose(this.#at);
    else if (step) {
      const last = Math.ceil((this.#to - this.#from) / this.#each) - 1;
      this.#at = Math.max(0, Math.min(last, (this.#at ?? -step) + step));
      this.#point(this.#at);
      this.redraw();
    } else return;
    event.preventDefault();
  }
}

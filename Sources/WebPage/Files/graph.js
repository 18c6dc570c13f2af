// The dependency graph of a job, with the current task states. An array is one box.

import { count } from './amounts.js';
import { h } from './dom.js';
import { alike, arrange, box } from './layers.js';
import { colour, Picture, short } from './picture.js';
import { leading, told } from './places.js';
import { phases } from './states.js';

// Larger graphs start with similar tasks grouped.
const ungroupedMost = 40;
// The smallest scale at which names are drawn.
const legible = 0.45;
// A small graph starts at this scale or larger, even if the user must then drag it.
const readable = 0.9;

export class Graph extends Picture {
  // The viewport: the zoom factor, and the position of the layout's origin on the canvas.
  #scale = 0;
  #x = 0;
  #y = 0;
  #fittedWidth = 0;
  #layout = null;
  #at = null;
  #fingers = new Map();
  #dragged = 0;
  #turned = 0;

  constructor(page, places, entries, choose) {
    super(page, 'graph', 'Dependencies. Arrow keys move between boxes, Enter opens, + and - zoom.');
    Object.assign(this, { places, choose, entries, all: entries });
    const button = (text, title, onclick) => h('button', { type: 'button', title, onclick }, text);
    this.folded = button(
      'Group similar tasks',
      'Show tasks whose names differ only in numbers as one box',
      () => this.fold(this.entries === this.all),
    );
    this.element = h(
      'figure',
      h(
        'figcaption',
        h('h2', 'Dependencies'),
        h('span', 'Drag to move. Click, then scroll to zoom.'),
        entries.length > 12 && this.folded,
        button('−', 'Zoom out', () => this.#zoom(0.7)),
        button('+', 'Zoom in', () => this.#zoom(1.4)),
        button('Fit', 'Show the whole graph', () => this.fit(true)),
      ),
      this.frame,
    );
    this.#listen(this.canvas);
    if (entries.length > ungroupedMost) this.fold(true);
  }

  // An open job can get more entries.
  use(entries) {
    if (entries.length === this.all.length) return;
    const isFolded = this.entries !== this.all;
    this.all = entries;
    this.fold(isFolded);
  }

  // Groups similar tasks into one box, or shows them separately.
  fold(isFolded) {
    this.entries = isFolded ? alike(this.all) : this.all;
    this.folded.setAttribute('aria-pressed', isFolded);
    this.#layout = this.#at = null;
    this.say(null);
    this.fit();
  }

  fit(isWhole = false) {
    [this.#scale, this.isWhole] = [0, isWhole];
    this.redraw();
  }

  #listen(canvas) {
    canvas.onpointerdown = (event) => {
      canvas.setPointerCapture(event.pointerId);
      this.#fingers.set(event.pointerId, event);
      this.#dragged = 0;
    };
    canvas.onpointermove = (event) => {
      if (this.#fingers.has(event.pointerId)) this.#drag(event);
      else this.#point(this.#under(event));
    };
    canvas.onpointerup = canvas.onpointercancel = (event) => this.#fingers.delete(event.pointerId);
    canvas.onclick = (event) => this.#dragged < 5 && this.#open(this.#under(event));
    canvas.onwheel = (event) => {
      // The wheel scrolls the page, unless the canvas has the focus or Ctrl is pressed.
      if (document.activeElement !== canvas && !event.ctrlKey) return;
      event.preventDefault();
      this.#zoom(Math.exp(-event.deltaY / 300), event.offsetX, event.offsetY);
    };
    canvas.onkeydown = (event) => this.#key(event);
  }

  #drag(event) {
    const before = this.#fingers.get(event.pointerId);
    const other = [...this.#fingers.values()].find((finger) => finger !== before);
    const [x, y] = [event.offsetX - before.offsetX, event.offsetY - before.offsetY];
    this.#dragged += Math.abs(x) + Math.abs(y);
    this.#fingers.set(event.pointerId, event);
    if (!other) return this.#move(this.#x + x, this.#y + y);
    const apart = (finger) => Math.hypot(finger.offsetX - other.offsetX, finger.offsetY - other.offsetY);
    this.#zoom(apart(event) / Math.max(1, apart(before)), other.offsetX, other.offsetY);
  }

  #zoom(by, x = this.frame.clientWidth / 2, y = this.frame.clientHeight / 2) {
    const scale = Math.max(0.01, Math.min(3, this.#scale * by));
    const grown = scale / this.#scale;
    this.#scale = scale;
    this.#move(x - (x - this.#x) * grown, y - (y - this.#y) * grown);
  }

  #move(x, y) {
    [this.#x, this.#y, this.#turned] = [x, y, performance.now()];
    this.redraw();
  }

  #corner(i) {
    return [this.#layout.x[i] * this.#scale + this.#x, this.#layout.y[i] * this.#scale + this.#y];
  }

  #under({ offsetX, offsetY }) {
    const isIn = (at, start, length) => at >= start && at <= start + length * this.#scale;
    const found = this.entries.findIndex((_, i) => {
      const [x, y] = this.#corner(i);
      return isIn(offsetX, x, box.width) && isIn(offsetY, y, box.height);
    });
    return found < 0 ? null : found;
  }

  #point(i) {
    if (i !== this.#at) this.redraw();
    this.#at = i;
    this.canvas.style.cursor = i === null ? 'grab' : 'pointer';
    if (i === null) return this.say(null);
    const entry = this.entries[i];
    const tasks = sizeOf(entry);
    this.say(
      ...this.#corner(i),
      h('div', h('bdi', entry.name)),
      tasks > 1 && `${count(tasks)} tasks: `,
      told(this.places.tally(entry)),
    );
  }

  #open(i) {
    if (i === null) return;
    if (this.entries[i].more?.length) this.fold(false);
    else this.choose(this.entries[i]);
  }

  #key(event) {
    const at = this.#at ?? 0;
    const neighbours = {
      ArrowRight: this.#layout.children[at][0],
      ArrowLeft: this.entries[at].after[0],
      ArrowUp: at - 1,
      ArrowDown: at + 1,
    };
    const next = neighbours[event.key];
    if (event.key in neighbours) this.#show(this.#at === null || !this.entries[next] ? at : next);
    else if (event.key === 'Enter') this.#open(this.#at);
    else if (event.key === '+' || event.key === '-') this.#zoom(event.key === '+' ? 1.4 : 0.7);
    else return;
    event.preventDefault();
  }

  #show(i) {
    const { clientWidth: width, clientHeight: height } = this.frame;
    const [x, y] = this.#corner(i);
    const [wide, high] = [box.width * this.#scale, box.height * this.#scale];
    const isSeen = x > 0 && y > 0 && x < width - wide && y < height - high;
    if (!isSeen) this.#move(this.#x + width / 2 - x, this.#y + height / 2 - y);
    this.#point(i);
  }

  paint(pen, width, height) {
    if (!this.#layout) {
      this.most ??= height;
      this.#layout = arrange(this.entries);
      // The frame shrinks to fit a small graph.
      this.high = Math.min(this.most, Math.max(110, this.#layout.height + 60));
      this.frame.style.height = `${this.high}px`;
    }
    if (!this.#scale || width !== this.#fittedWidth) {
      this.#fittedWidth = width;
      const { width: wide, height: high } = this.#layout;
      this.#scale = Math.min(1, (width - 24) / wide, (this.high - 24) / high);
      // On a narrow screen, a small graph starts readable and at its left end.
      const tallest = (this.high - 24) / high;
      if (!this.isWhole && tallest > legible) this.#scale = Math.max(Math.min(readable, tallest), this.#scale);
      this.#x = Math.max(12, (width - wide * this.#scale) / 2);
      this.#y = (this.high - high * this.#scale) / 2;
    }
    this.#paintLines(pen, width, height);
    pen.translate(this.#x, this.#y);
    pen.scale(this.#scale, this.#scale);
    pen.strokeStyle = colour('accent');
    pen.lineWidth = 2 / Math.min(1, this.#scale);
    pen.font = '12px system-ui, sans-serif';
    pen.textBaseline = 'middle';
    if (this.#at !== null) {
      pen.stroke(this.#lines((parent, child) => parent === this.#at || child === this.#at));
    }
    const [wide, high] = [box.width * this.#scale, box.height * this.#scale];
    this.entries.forEach((entry, i) => {
      const [x, y] = this.#corner(i);
      if (x > width || y > height || x + wide < 0 || y + high < 0) return;
      this.#paintBox(pen, entry, this.#layout.x[i], this.#layout.y[i]);
      if (i === this.#at) pen.strokeRect(this.#layout.x[i], this.#layout.y[i], box.width, box.height);
    });
  }

  // Draws the edges once per viewport and caches the image, because drawing is slow.
  // Many edges are drawn faintly, so that they still show the overall flow.
  // A graph with more than 1,000 edges hides them while the viewport moves.
  #paintLines(pen, width, height) {
    const view = [this.#scale, this.#x, this.#y, width, height, colour('quiet'), this.entries.length].join();
    if (view !== this.view) {
      const edges = this.entries.reduce((sum, entry) => sum + entry.after.length, 0);
      if (edges > 1000 && performance.now() - this.#turned < 150) {
        clearTimeout(this.rest);
        this.rest = setTimeout(() => this.redraw(), 160);
        return;
      }
      this.view = view;
      const scale = devicePixelRatio;
      this.behind = new OffscreenCanvas(width * scale, height * scale);
      const other = this.behind.getContext('2d');
      other.setTransform(scale * this.#scale, 0, 0, scale * this.#scale, scale * this.#x, scale * this.#y);
      other.strokeStyle = colour('quiet');
      other.globalAlpha = Math.max(0.08, Math.min(0.6, 60 / edges));
      other.lineWidth = 1 / Math.min(1, this.#scale);
      other.stroke(this.#lines(() => true));
    }
    pen.drawImage(this.behind, 0, 0, width, height);
  }

  #lines(isWanted) {
    const path = new Path2D();
    const { x, y } = this.#layout;
    this.entries.forEach((entry, i) => {
      for (const parent of entry.after) {
        if (!isWanted(parent, i)) continue;
        const [fromX, fromY] = [x[parent] + box.width, y[parent] + box.height / 2];
        const [toX, toY] = [x[i], y[i] + box.height / 2];
        const bend = box.layer / 2;
        path.moveTo(fromX, fromY);
        // An edge that skips layers follows the gap above its source, so that it avoids that row's boxes.
        const gap = y[parent] - box.down / 2;
        const [lastX, lastY] = toX - fromX > box.width ? [toX - box.layer, gap] : [fromX, fromY];
        if (lastX !== fromX) {
          path.bezierCurveTo(fromX + bend, fromY, fromX + bend, gap, fromX + box.layer, gap);
          path.lineTo(lastX, gap);
        }
        // Thousands of curves would take longer than a frame.
        if (this.entries.length > 500) path.lineTo(toX, toY);
        else path.bezierCurveTo(lastX + bend, lastY, toX - bend, toY, toX, toY);
      }
    });
    return path;
  }

  #paintBox(pen, entry, x, y) {
    const tasks = sizeOf(entry);
    const tally = tasks > 1 && this.places.tally(entry);
    const fill = (ink, ...place) => {
      pen.fillStyle = colour(ink);
      pen.fillRect(...place);
    };
    const letter = tally ? leading(tally) : this.places.letters[entry.from];
    fill(phases[letter] ?? 'line', x, y, box.width, box.height);
    if (this.#scale < legible) return;
    fill('raised', x + 5, y + 1, box.width - 6, box.height - 2);
    let left = x + 5;
    for (const letter of tally ? 'sfckra' : '') {
      const width = ((box.width - 6) * tally[letter]) / tasks;
      fill(phases[letter], left, y + box.height - 5, width, 4);
      left += width;
    }
    pen.fillStyle = colour('text');
    const name = short(tally ? `${entry.name} ×${count(tasks)}` : entry.name, 22);
    const sign = { f: '× ', s: '✓ ', c: '– ', k: '» ' }[letter] ?? '';
    pen.fillText(sign + name, x + 12, y + box.height / 2 - (tally ? 2 : 0), box.width - 18);
  }
}

function sizeOf({ tasks, more = [] }) {
  return tasks + more.length;
}

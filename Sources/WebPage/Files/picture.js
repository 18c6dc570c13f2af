// A canvas with a tooltip. It is redrawn when its size, its data or the colour scheme changes.

import { draw, h } from './dom.js';

const dark = matchMedia('(prefers-color-scheme: dark)');
let colours = new Map();
dark.addEventListener('change', () => (colours = new Map()));

// The colour that the style sheet calls `--name`.
export function colour(name) {
  if (!colours.has(name)) {
    colours.set(name, getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim());
  }
  return colours.get(name);
}

// Subclasses implement `paint(pen, width, height)`, in CSS pixels.
export class Picture {
  #frame = 0;

  constructor(page, kind, label) {
    this.canvas = h('canvas', { tabindex: 0, role: 'img', 'aria-label': label });
    this.tip = h('div.tip', { hidden: true });
    this.frame = h(`div.picture.${kind}`, this.canvas, this.tip);
    const watcher = new ResizeObserver(() => this.redraw());
    watcher.observe(this.frame);
    page.signal.addEventListener('abort', () => {
      watcher.disconnect();
      // Free the pixels now, because browsers keep them long after the canvas is removed.
      this.canvas.width = this.canvas.height = 0;
    });
    dark.addEventListener('change', () => this.redraw(), { signal: page.signal });
    this.canvas.onpointerleave = this.canvas.onblur = () => this.say(null);
  }

  redraw() {
    this.#frame ||= requestAnimationFrame(() => {
      this.#frame = 0;
      const { clientWidth: width, clientHeight: height } = this.frame;
      if (!width || !height) return;
      const scale = devicePixelRatio;
      const [wide, high] = [Math.round(width * scale), Math.round(height * scale)];
      // Setting the size is slow, even if the size doesn't change.
      if (this.canvas.width !== wide || this.canvas.height !== high) {
        Object.assign(this.canvas, { width: wide, height: high });
      }
      const pen = this.canvas.getContext('2d');
      pen.setTransform(scale, 0, 0, scale, 0, 0);
      pen.clearRect(0, 0, width, height);
      this.paint(pen, width, height);
    });
  }

  // Shows `parts` beside a point of the picture; `null` hides them.
  say(x, y, ...parts) {
    this.tip.hidden = x === null;
    if (x === null) return;
    draw(this.tip, parts);
    const { offsetWidth: width, offsetHeight: height } = this.tip;
    const room = this.frame.clientWidth;
    const left = x + 14 + width > room ? x - width - 10 : x + 14;
    this.tip.style.left = `${Math.max(0, Math.min(room - width, left))}px`;
    this.tip.style.top = `${Math.max(-height, y - height - 8)}px`;
  }
}

// Shortens a name in the middle, because names usually differ at the start or the end. `length` is even.
export function short(name, length) {
  return name.length > length ? `${name.slice(0, length / 2)}…${name.slice(1 - length / 2)}` : name;
}

// A plot of numbers against the values of a parameter.

import { visible } from './dom.js';
import { colour, Picture, short } from './picture.js';

const [left, inset, bottom, top] = [60, 36, 28, 10];

export const numberOf = (text) => (text.trim() ? Number(text.replace(/^([-+]?)inf$/i, '$1Infinity')) : NaN);

// Returns a function that maps the range of some numbers to 0 to 1.
function scaleOf(numbers) {
  const [low, high] = [Math.min(...numbers), Math.max(...numbers)];
  return (number) => (high > low ? (number - low) / (high - low) : 0.5);
}

// The position of each text, ascending from 0 to 1. Positive numbers over two decades get a logarithmic scale.
function positionsOf(texts) {
  let numbers = texts.map(numberOf);
  if (!numbers.every(Number.isFinite)) numbers = [...texts.keys()];
  const low = Math.min(...numbers);
  if (low > 0 && Math.max(...numbers) > 99 * low) numbers = numbers.map(Math.log);
  const scale = scaleOf(numbers);
  return new Map(texts.map((text, i) => [text, scale(numbers[i])]).sort((a, b) => a[1] - b[1]));
}

export class Scatter extends Picture {
  #points = [];

  constructor(page) {
    super(page, 'scatter', 'Results');
    this.canvas.onpointermove = ({ offsetX, offsetY }) => {
      const point = this.#points.findLast(({ at }) => at && Math.hypot(at[0] - offsetX, at[1] - offsetY) < 7);
      return point ? this.say(...point.at, point.describe()) : this.say(null);
    };
  }

  // `points`: `{x, y, describe}` with a text, a number, and a function for the tooltip.
  set(label, points) {
    this.#points = points;
    this.canvas.setAttribute('aria-label', `${label}: ${points.length} points. The table has their values.`);
    this.redraw();
  }

  paint(pen, width, height) {
    if (!this.#points.length) return;
    const [positions, numbers] = [positionsOf([...new Set(this.#points.map(({ x }) => x))]), this.#points.map(({ y }) => y)];
    const [scale, low, high] = [scaleOf(numbers), Math.min(...numbers), Math.max(...numbers)];
    const xOf = (text) => left + inset + positions.get(text) * (width - left - 2 * inset);
    const yOf = (number) => top + (1 - scale(number)) * (height - top - bottom);
    Object.assign(pen, { font: '11px system-ui, sans-serif', textBaseline: 'middle', textAlign: 'right' });
    for (const number of new Set([low, (low + high) / 2, high])) {
      pen.fillStyle = colour('line');
      pen.fillRect(left, Math.round(yOf(number)), width - left, 1);
      pen.fillStyle = colour('quiet');
      pen.fillText(Number(number.toPrecision(5)), left - 6, yOf(number), left - 6);
    }
    pen.textAlign = 'center';
    let free = 0;
    for (const text of positions.keys()) {
      const label = visible(short(text, 12));
      const half = pen.measureText(label).width / 2 + 6;
      if (xOf(text) - half < free) continue;
      pen.fillText(label, xOf(text), height - 8);
      free = xOf(text) + half;
    }
    pen.fillStyle = colour('running');
    for (const point of this.#points) {
      point.at = [xOf(point.x), yOf(point.y)];
      pen.beginPath();
      pen.arc(...point.at, this.#points.length > 500 ? 2 : 4, 0, 2 * Math.PI);
      pen.fill();
    }
  }
}

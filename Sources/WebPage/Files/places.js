// The states of a job's tasks, as one letter per task.

import { count } from './amounts.js';
import { phases } from './states.js';

// The precedence of states. A box or square of several tasks shows the first state that any of them has.
const first = 'fraqbcks';
const ranks = new Uint8Array(128).fill(first.length);
[...first].forEach((letter, rank) => (ranks[letter.charCodeAt(0)] = rank));

export class Places {
  letters = '';
  #tallies = new Map();

  constructor(page, job) {
    this.page = page;
    this.job = job;
  }

  async fetch() {
    const { states } = await this.page.call('GetJobStateMap', { jobId: this.job });
    this.letters = states;
    this.#tallies.clear();
  }

  tally(entry) {
    if (!this.#tallies.has(entry)) {
      this.#tallies.set(entry, this.count(entry.from, entry.from + entry.tasks, entry.more));
    }
    return this.#tallies.get(entry);
  }

  // Returns the same as `leading(this.count(from, to))`, but is fast enough for a million tasks.
  leading(from, to) {
    let rank = first.length;
    for (let i = from; i < to && rank; i += 1) rank = Math.min(rank, ranks[this.letters.charCodeAt(i) & 127]);
    return first[rank];
  }

  count(from, to, more = []) {
    const codes = new Uint32Array(128);
    const add = (i) => (codes[this.letters.charCodeAt(i) & 127] += 1);
    for (let i = from; i < Math.min(to, this.letters.length); i += 1) add(i);
    more.forEach(add);
    return Object.fromEntries(Object.keys(phases).map((letter) => [letter, codes[letter.charCodeAt(0)]]));
  }
}

export function leading(tally) {
  return [...first].find((letter) => tally[letter]);
}

export function told(tally) {
  return Object.entries(tally)
    .filter(([, number]) => number)
    .map(([letter, number]) => `${count(number)} ${phases[letter]}`)
    .join(', ');
}

// Converts terminal output to plain text.

import { visible } from './dom.js';

// Escape sequences for colours, cursor movements and window titles.
// An unfinished line is converted again when more arrives, so a sequence may span two chunks.
const sequences = /\u001b(?:\[[0-?]*[ -/]*[@-~]|\][^\u0007\u001b]*(?:\u0007|\u001b\\)?|[ -/]*[0-~])/g;

// Returns the final text of a line. Text that a carriage return has overwritten is dropped.
export function lineOf(text) {
  const last = text.replace(/\r+$/, '').split('\r').at(-1);
  return last.replace(sequences, '').split('\t').map(visible).join('\t');
}

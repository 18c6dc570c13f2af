// Converts terminal output to text with colours.

import { h, visible } from './dom.js';

// Escape sequences for colours, cursor movements and window titles.
// An unfinished line is converted again when more arrives, so a sequence may span two chunks.
const sequences = /(\u001b(?:\[[0-?]*[ -/]*[@-~]|\][^\u0007\u001b\n]*(?:\u0007|\u001b\\)?|[ -/]*[0-~]))/g;

// Returns the text without escape sequences.
export function plain(text) {
  return escaped(withoutOverwritten(text).replace(sequences, ''));
}

// Returns texts and elements. `style` is `{colour, bold}` at the start, and becomes the style at the end.
export function coloured(text, style = {}) {
  return withoutOverwritten(text).split(sequences).map((part, i) => {
    if (i % 2) return apply(part, style);
    const classes = `${style.colour ? `.ansi-${style.colour}` : ''}${style.bold ? '.ansi-bold' : ''}`;
    return part && classes ? h(`span${classes}`, escaped(part)) : escaped(part);
  }).filter(Boolean);
}

const escaped = (text) => text.replace(/[^\n\t]+/g, (part) => visible(withoutErased(part)));

// Drops one character for each backspace, such as the earlier states of a spinner.
function withoutErased(text) {
  if (!text.includes('\b')) return text;
  const kept = [];
  // Backspaces at the end only move the cursor.
  for (const character of text.replace(/(?<![\b])[\b]+$/, '')) {
    if (character === '\b') kept.pop();
    else kept.push(character);
  }
  return kept.join('');
}

// Drops the text before a carriage return, such as the earlier states of a progress bar.
function withoutOverwritten(text) {
  return text.split('\n').map((line) => line.split('\r').findLast(Boolean) ?? '').join('\n');
}

// All colours are reduced to the eight basic ones, without backgrounds, so that both themes stay readable.
function apply(sequence, style) {
  const codes = /^\u001b\[([\d;]*)m$/.exec(sequence)?.[1].split(';').map(Number) ?? [];
  while (codes.length) {
    const code = codes.shift();
    if (code === 0 || code === 39) style.colour = 0;
    if (code === 0 || code === 1 || code === 22) style.bold = code === 1;
    if ((code >= 30 && code <= 37) || (code >= 90 && code <= 97)) style.colour = code % 10;
    if (code !== 38 && code !== 48) continue;
    const colour = codes.shift() === 5 ? fromPalette(codes.shift()) : nearest(codes.splice(0, 3));
    if (code === 38) style.colour = colour;
  }
}

// The palette has 16 basic colours, a cube of 6 × 6 × 6 colours, and greys.
function fromPalette(index) {
  if (index < 16) return index % 8;
  return index < 232 ? nearest([36, 6, 1].map((unit) => Math.floor((index - 16) / unit) % 6)) : 0;
}

// A basic colour has one bit each for red, green and blue.
function nearest(channels) {
  return channels.reduce((bits, value, i) => bits | ((value > Math.max(...channels) / 2) << i), 0);
}

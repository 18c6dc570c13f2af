// Formats sizes, numbers and times as the command line does.

const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'];

export function size(bytes) {
  if (!bytes) return '0';
  let unit = 0;
  while (bytes >= 1023.95 && unit < units.length - 1) {
    bytes /= 1024;
    unit += 1;
  }
  return decimal(bytes) + units[unit];
}

export function decimal(amount) {
  if (amount >= 99.95) return count(Math.round(amount));
  return String(amount < 1 ? Number(amount.toPrecision(2)) : Math.round(amount * 10) / 10);
}

const grouped = new Intl.NumberFormat('en-US', { maximumFractionDigits: 3 });

export function count(number, noun) {
  const text = grouped.format(number);
  return noun ? `${text} ${noun}${number === 1 ? '' : 's'}` : text;
}

const nouns = new Map([['cpus', 'CPUs'], ['gpu', 'GPUs'], ['memory', 'Memory'], ['disk', 'Disk']]);
const isSize = (name) => name === 'memory' || name === 'disk';

export const resourceTitle = (name) => nouns.get(name) ?? name;
export const resourceNoun = (name) => (isSize(name) ? name : resourceTitle(name));

// Formats one resource of an `occupancy`: "31 of 32".
export const reservedText = ({ name, reserved, total }) =>
  [reserved, total].map((amount) => (isSize(name) ? size(amount) : count(amount))).join(' of ');

// Formats custom resources: ["2 GPUs", "1 fpga"].
export function customTexts(amounts) {
  const text = ([name, amount]) => (name === 'gpu' ? count(amount, 'GPU') : `${count(amount)} ${name}`);
  return Object.entries(amounts).filter(([, amount]) => amount).sort().map(text);
}

export const sum = (items, valueOf) => items.reduce((total, item) => total + valueOf(item), 0);

export function percent(part, whole) {
  return whole && Number.isFinite(part) ? `${Math.round((100 * part) / whole)}%` : '–';
}

export function span(seconds) {
  if (seconds < 0.9995) return `${Math.max(0, Math.round(seconds * 1000))}ms`;
  if (seconds < 59.95) return `${Math.round(seconds * 10) / 10}s`;
  const whole = Math.round(seconds);
  const two = (number) => String(Math.floor(number)).padStart(2, '0');
  if (whole < 3600) return `${Math.floor(whole / 60)}m${two(whole % 60)}s`;
  if (whole < 86400) return `${Math.floor(whole / 3600)}h${two((whole / 60) % 60)}m`;
  return `${Math.floor(whole / 86400)}d${two((whole / 3600) % 24)}h`;
}

export function between(start, end) {
  return start ? span(((end ? Date.parse(end) : Date.now()) - Date.parse(start)) / 1000) : '–';
}

const minutes = { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' };
const clocks = new Intl.DateTimeFormat(undefined, { ...minutes, second: '2-digit' });
const shortClocks = new Intl.DateTimeFormat(undefined, minutes);
const days = new Intl.DateTimeFormat(undefined, { ...minutes, month: 'short', day: 'numeric' });
const dates = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'long', hourCycle: 'h23' });

export const fullDate = (time) => dates.format(new Date(time));

export const clockMinute = (time) => clock(time, shortClocks);

export function clock(time, today = clocks) {
  if (!time) return '–';
  const date = new Date(time);
  return date.toDateString() === new Date().toDateString() ? today.format(date) : days.format(date);
}

// Rounds up to a round number. With `base` 1024, a size is round in its own unit, such as GiB.
export function ceiling(value, base = 10) {
  if (value <= 0) return 1;
  const unit = base === 10 ? 1 : base ** Math.floor(Math.log(value) / Math.log(base));
  const ten = unit * 10 ** Math.floor(Math.log10(value / unit));
  return [1, 1.2, 1.5, 2, 2.5, 3, 4, 5, 6, 8, 10].find((step) => step * ten >= value) * ten;
}

// The bytes of "2GiB", "2G" or "2GB". `NaN`: the text is invalid.
export function parseSize(text) {
  if (text === '0') return 0;
  const [, amount, letter = 'B', suffix] = /^([\d.]+) ?(?:B|([KMGTP])(IB|B)?)$/.exec(text.toUpperCase()) ?? [];
  return Math.round(amount * (suffix === 'B' ? 1000 : 1024) ** 'BKMGTP'.indexOf(letter));
}

// The seconds of "90s" or "1h30m". `NaN`: the text is invalid.
export function parseSpan(text) {
  const seconds = { ms: 0.001, s: 1, m: 60, h: 3600, d: 86400 };
  const part = /([\d.]+) ?(ms|s|m|h|d) ?/g;
  if (!text || text.replace(part, '')) return NaN;
  return [...text.matchAll(part)].reduce((sum, [, amount, unit]) => sum + amount * seconds[unit], 0);
}

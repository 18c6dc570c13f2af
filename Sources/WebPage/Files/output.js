// The live output of a task in one pane. The view follows the end unless the user has scrolled up.

import { count, size } from './amounts.js';
import { addressOf, stream } from './api.js';
import { draw, h } from './dom.js';
import { coloured, plain } from './terminal.js';

// The most characters in the document, in one frame, and in a line. Layout takes time for each of them.
const [keptMax, frameMax, lineMax] = [400_000, 30_000, 16_000];
// The most blocks in the document, because a slow task adds one for each line.
const blocksMax = 2000;
// The bytes before the end of each stream that are shown at first, and that are searched.
const [shownBytes, searchedBytes] = [64 << 10, 16 << 20];

const gap = (amount) => ({ kind: 'quiet', text: `— ${amount} left out: open the whole file —\n` });

// Splits the messages of one stream into lines.
class LineReader {
  // The offset in the file up to which output has been received, in bytes.
  end = 0;
  // The last line, which hasn't ended.
  rest = '';
  style = {};
  // Keeps a character whose bytes arrive in two messages.
  #decoder = new TextDecoder();

  take({ offset, data }) {
    // After a reconnection, the stream may repeat bytes.
    let start = Math.max(0, this.end - offset);
    // A gap can end inside a character, which has up to three continuation bytes.
    while (offset > this.end && start < 3 && data[start] >> 6 === 0b10) start += 1;
    const news = data.subarray(start);
    this.end = Math.max(this.end, offset + data.length);
    const lines = (this.rest + this.#decoder.decode(news, { stream: true })).split('\n');
    // Binary data may have no lines at all.
    this.rest = lines.at(-1).length > lineMax ? '' : lines.pop();
    return lines;
  }

  // Returns the unfinished line, if there is one.
  finish() {
    const rest = this.rest + this.#decoder.decode();
    this.rest = '';
    return rest ? [rest] : [];
  }
}

export class Output {
  #source = null;
  #isOver = true;
  #attempt = null;
  #readers = {};
  // Blocks of lines for the next frames, as `{kind, text}`. The kind is a stream or 'quiet' for a remark.
  #queue = [];
  #kept = 0;
  #pattern = null;
  #matches = 0;
  #follows = true;
  #frame = 0;
  #timer = 0;

  // `ids`: `{jobId, taskId}`.
  constructor(page, ids) {
    Object.assign(this, { page, ids });
    const onchange = () => this.#restart();
    const streams = { '': 'Both streams', stdout: 'Standard output', stderr: 'Standard error' };
    const options = Object.entries(streams).map(([value, text]) => h('option', { value }, text));
    this.stream = h('select', { name: 'stream', 'aria-label': 'Stream', onchange }, options);
    this.attempts = h('select', { name: 'attempt', 'aria-label': 'Attempt', onchange });
    this.search = h('input', { type: 'search', name: 'word', placeholder: 'Search', 'aria-label': 'Search output' });
    this.search.oninput = () => {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(onchange, 300);
    };
    const wrap = h('input', { type: 'checkbox', name: 'wrap', checked: true });
    wrap.onchange = () => this.#later();
    this.file = h('a', { target: '_blank' }, 'Open whole file');
    [this.summary, this.warning, this.last] = [h('span'), h('p.problem'), h('div')];
    this.pre = h('pre', { tabindex: 0, role: 'group', 'aria-label': 'Output' }, this.last);
    this.pre.onscroll = () => {
      this.#follows = this.pre.scrollTop + this.pre.clientHeight > this.pre.scrollHeight - 30;
    };
    const controls = h('span.last', this.search, this.stream, this.attempts, h('label', wrap, 'Wrap'), this.file);
    const caption = h('figcaption', h('h2', 'Output'), this.summary, controls);
    this.element = h('figure.output.card', { hidden: true }, caption, this.warning, this.pre);
    const turn = () => (document.hidden ? this.#close() : this.#open());
    document.addEventListener('visibilitychange', turn, { signal: page.signal });
    // Lines wrap differently at a new width, which moves the end.
    const watcher = new ResizeObserver(() => this.#later());
    watcher.observe(this.pre);
    page.signal.addEventListener('abort', () => {
      watcher.disconnect();
      this.#close();
    });
  }

  // `attempts`: those that have started, each with its `number`. A new one is shown, unless the user chose an old one.
  update(attempts) {
    const latest = attempts.at(-1)?.attemptId ?? '';
    if (latest === this.latest) return this.#open();
    this.latest = latest;
    const chosen = this.attempts.value;
    const option = ({ attemptId: id, number }) =>
      h('option', { value: id === latest ? '' : id, selected: id === chosen }, `Attempt ${number}`);
    this.attempts.replaceChildren(...attempts.toReversed().map(option));
    this.attempts.hidden = attempts.length < 2;
    this.element.hidden = false;
    if (!this.attempts.value) this.#restart();
  }

  get #request() {
    return { ...this.ids, stream: this.stream.value, attemptId: this.attempts.value };
  }

  #restart() {
    const word = this.search.value.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
    this.#pattern = word ? new RegExp(`(${word})`, 'i') : null;
    this.file.href = addressOf('StreamLogs', this.#request);
    this.#isOver = false;
    this.#close();
    this.#clear();
    this.#open();
  }

  #clear() {
    [this.#readers, this.#queue, this.#kept, this.#matches, this.#follows] = [{}, [], 0, 0, true];
    this.pre.replaceChildren(this.last);
    this.#later();
  }

  #open() {
    if (document.hidden || this.page.signal.aborted || this.#source || this.#isOver) return;
    const range = { follow: !this.attempts.value, tailBytes: this.#pattern ? searchedBytes : shownBytes };
    const source = stream('StreamLogs', { ...this.#request, ...range }, (message) => this.#take(message));
    this.#source = source;
    source.onerror = ({ data }) => {
      this.warning.textContent = data ? JSON.parse(data).message : "The output can't be read now.";
      if (source.readyState === EventSource.CLOSED) this.#close();
    };
  }

  #close() {
    this.#source?.close();
    this.#source = null;
  }

  #take(message) {
    this.warning.textContent = message.warning;
    this.#later();
    if (message.data.length) {
      if (message.attemptId !== this.#attempt) this.#clear();
      this.#attempt = message.attemptId;
      const reader = (this.#readers[message.stream] ??= new LineReader());
      if (message.offset > reader.end) {
        this.#add(message.stream, reader.finish());
        this.#queue.push(gap(`${size(message.offset - reader.end)} of ${message.stream}`));
      }
      this.#add(message.stream, reader.take(message));
    }
    // Only the last message has the task.
    if (!message.task) return;
    for (const [kind, reader] of Object.entries(this.#readers)) this.#add(kind, reader.finish());
    this.#isOver = true;
    this.#close();
  }

  #isWanted(line) {
    return !this.#pattern || this.#pattern.test(/[\u001b\r\b]/.test(line) ? plain(line) : line);
  }

  #add(kind, all) {
    const lines = all.filter((line) => this.#isWanted(line));
    this.#matches += lines.length;
    for (let i = 0; i < lines.length; i += 200) {
      this.#queue.push({ kind, text: `${lines.slice(i, i + 200).join('\n')}\n` });
    }
    let length = 0;
    const excess = this.#queue.findLastIndex(({ text }) => (length += text.length) > keptMax);
    if (excess > 0) this.#queue.splice(0, excess, gap('lines'));
  }

  #later() {
    this.#frame ||= requestAnimationFrame(() => {
      this.#frame = 0;
      this.#draw();
    });
  }

  #block(kind, text, style) {
    if (!this.#pattern) return h(`div.${kind}`, coloured(text, style));
    return h(`div.${kind}`, plain(text).split(this.#pattern).map((part, i) => (i % 2 ? h('mark', part) : part)));
  }

  #draw() {
    for (let length = 0; this.#queue.length && length < frameMax; ) {
      const { kind, text } = this.#queue.shift();
      this.last.before(this.#block(kind, text, this.#readers[kind]?.style));
      this.#kept += this.last.previousSibling.textContent.length;
      // Short lines take as much time as longer ones.
      length += Math.max(text.length, frameMax / 5);
    }
    while (this.pre.childElementCount > (this.#kept > keptMax ? 2 : blocksMax)) {
      this.#kept -= this.pre.firstChild.textContent.length;
      this.pre.firstChild.remove();
    }
    const readers = Object.entries(this.#readers);
    const unfinished = readers.filter(([, { rest }]) => rest && this.#isWanted(rest));
    draw(this.last, unfinished.map(([kind, { rest, style }]) => this.#block(kind, rest, { ...style })));
    const bytes = readers.reduce((sum, [, { end }]) => sum + end, 0);
    const matches = count(this.#matches + unfinished.length, 'matching line');
    this.summary.textContent = this.#pattern ? matches : bytes ? size(bytes) : 'empty';
    this.summary.hidden = this.file.hidden = !bytes && Boolean(this.warning.textContent);
    if (this.#follows) this.pre.scrollTop = this.pre.scrollHeight;
    if (this.#queue.length) this.#later();
  }
}

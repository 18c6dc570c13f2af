// The live output of a task. The view follows the end unless the user has scrolled up.

import { size } from './amounts.js';
import { addressOf, stream } from './api.js';
import { h } from './dom.js';
import { lineOf } from './terminal.js';

// The number of characters kept in the document, for each of the two streams.
const most = 400_000;
const block = 16_000;

class Stream {
  #attempt = null;
  // The offset in the file up to which output has been received, in bytes.
  #end = 0;
  #held = 0;
  // Keeps a character whose bytes arrive in two messages.
  #decoder = new TextDecoder();
  // The last line, which has not ended.
  #rest = '';
  #news = [];
  #frame = 0;

  constructor(name, task, label) {
    this.last = h('span');
    this.pre = h('pre', { tabindex: 0, 'aria-label': label }, this.last);
    this.pre.onscroll = () => {
      const seen = this.pre.scrollTop + this.pre.clientHeight;
      this.follows = seen > this.pre.scrollHeight - 30;
    };
    this.follows = true;
    this.length = h('span.quiet', 'empty');
    const file = addressOf('StreamLogs', { ...task, stream: name });
    this.element = h(
      'figure.output',
      h('figcaption', h('h2', label), this.length, h('a', { href: file, target: '_blank' }, 'Open whole file')),
      this.pre,
    );
  }

  take({ attemptId: attempt, offset, data: bytes }) {
    if (attempt !== this.#attempt) {
      if (this.#attempt) this.#say(`— attempt ${attempt} —`);
      this.#attempt = attempt;
      this.#end = offset;
      if (offset) this.#say(`— ${size(offset)} of earlier output: open the whole file —`);
    }
    // After a reconnection, the stream may repeat or skip bytes.
    const known = this.#end - offset;
    if (known >= bytes.length) return;
    if (known < 0) this.#say(`— ${size(-known)} omitted: open the whole file —`);
    this.#end = offset + bytes.length;
    this.#news.push(this.#decoder.decode(bytes.subarray(Math.max(0, known)), { stream: true }));
    this.#later();
  }

  // Shows an incomplete last character, because its other bytes won't follow.
  finish() {
    const rest = this.#decoder.decode();
    if (!rest) return;
    this.#news.push(rest);
    this.#later();
  }

  #say(text) {
    this.finish();
    this.#news.push(`${this.#rest || this.#news.length ? '\n' : ''}${text}\n`);
    this.#later();
  }

  #later() {
    this.#frame ||= requestAnimationFrame(() => {
      this.#frame = 0;
      this.#draw();
    });
  }

  #draw() {
    const lines = (this.#rest + this.#news.join('')).split('\n');
    this.#news = [];
    this.#rest = lines.pop();
    // Binary data may have no lines at all.
    if (this.#rest.length > block) {
      lines.push(this.#rest);
      this.#rest = '';
    }
    if (lines.length) this.#add(`${lines.slice(-20_000).map(lineOf).join('\n')}\n`);
    this.last.textContent = lineOf(this.#rest);
    this.length.textContent = size(this.#end);
    if (this.follows) this.pre.scrollTop = this.pre.scrollHeight;
  }

  #add(text) {
    const full = text.slice(-most);
    let part = this.last.previousSibling;
    if (!part || part.textContent.length > block) {
      part = h('div');
      this.last.before(part);
    }
    part.append(full);
    this.#held += full.length;
    while (this.#held > most && this.pre.firstChild !== part) {
      this.#held -= this.pre.firstChild.textContent.length;
      this.pre.firstChild.remove();
    }
  }
}

// Shows stdout and stderr of `{jobId, taskId}`. `open` reopens the event stream after its end, for a new attempt.
export function outputOf(page, task, ended) {
  const streams = {
    stdout: new Stream('stdout', task, 'Standard output'),
    stderr: new Stream('stderr', task, 'Standard error'),
  };
  let source = null;
  let isOver = false;
  const close = () => {
    source?.close();
    source = null;
  };
  const open = () => {
    if (document.hidden || page.signal.aborted || source) return;
    isOver = false;
    source = stream('StreamLogs', { ...task, follow: true, tailBytes: 65536 }, (message) => {
      if (message.data.length) streams[message.stream].take(message);
      // Only the last message has the task.
      if (!message.task) return;
      for (const each of Object.values(streams)) each.finish();
      close();
      isOver = true;
      ended();
    });
    source.onerror = () => source?.readyState === EventSource.CLOSED && close();
  };
  const turn = () => (document.hidden ? close() : isOver || open());
  document.addEventListener('visibilitychange', turn, { signal: page.signal });
  page.signal.addEventListener('abort', close);
  open();
  const element = h(
    'section.outputs',
    { 'aria-label': 'Output' },
    streams.stdout.element,
    streams.stderr.element,
  );
  return { open, element };
}

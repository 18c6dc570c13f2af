// The channels, and the newest messages with the results of their deliveries.

import { maySubmit } from './access.js';
import { draw, h, link, named, table, time } from './dom.js';
import { say } from './page.js';

const listOf = (words) => named(words.join(', ') || '–');

export default async function show(page) {
  page.title('Messages');
  page.same('reeve channels', 'ListChannels');
  page.watch();
  const test = (name) => page.call('TestChannel', { name }).then(() => say('Test queued.'), (error) => say(error.message));
  const row = ({ name, mailDomains, subscriptions, rateLimit }) => [
    named(name),
    mailDomains.length ? ['mail to ', listOf(mailDomains)] : 'webhook',
    listOf(subscriptions),
    `${rateLimit}/h`,
    maySubmit() ? h('button', { key: name, onclick: () => test(name) }, 'Send test') : '–',
  ];
  await page.every(2, async () => {
    const [{ channels }, { messages }] = await Promise.all([page.call('ListChannels'), page.call('ListMessages')]);
    draw(
      page.element,
      h('h1', 'Messages'),
      channels.length
        ? h('section', table(['Channel', 'Kind', 'Subscribed', '#Rate limit', 'Test'], channels.map(row)))
        : h('p', 'A channel sends messages about jobs and nodes. Add one with ', h('code', 'reeve channels set'), '.'),
      deliveries('Newest messages', messages),
    );
  });
}

export function deliveries(title, messages) {
  const row = ({ createTime, channel, recipients, subject, jobNumber, state, problem }) => [
    time(createTime),
    listOf(recipients.length ? recipients : [channel]),
    jobNumber ? link(subject, 'jobs', jobNumber) : named(subject),
    named(problem ? `${state}: ${problem}` : state),
  ];
  return messages.length > 0 && h('section', h('h2', title), table(['Created', 'To', 'Subject', 'State'], messages.map(row)));
}

// The login page.

import { logIn } from './api.js';
import { h } from './dom.js';

export default function show(page) {
  page.title('Log in');
  document.getElementById('same').replaceChildren();
  const problem = h('p.problem', { role: 'alert', id: 'problem' });
  // The cluster needs only the token. This field exists because password managers need a user name.
  const username = h('input', {
    type: 'text',
    name: 'username',
    autocomplete: 'username',
    value: 'reeve',
    hidden: true,
  });
  const token = h('input', {
    type: 'password',
    id: 'token',
    name: 'token',
    autocomplete: 'current-password',
    required: true,
    'aria-describedby': 'problem',
  });
  const form = h(
    'form.login',
    username,
    h('label', { for: 'token' }, 'Token'),
    token,
    h('button.primary', 'Log in'),
    problem,
  );
  form.onsubmit = async (event) => {
    event.preventDefault();
    try {
      await logIn(token.value.trim());
      page.reload();
    } catch (error) {
      problem.textContent = error.message;
      token.select();
    }
  };
  page.element.append(
    h('h1', 'Log in'),
    h('p', 'Run ', h('code', 'reeve ui'), ' in a terminal. It prints a link that logs you in.'),
    h('p', 'Or paste your token. ', h('code', 'reeve token print'), ' shows it.'),
    form,
  );
}

// The rights of the user. They only decide which actions a page offers, because the cluster checks each request.

import { call } from './api.js';

// `null` before the login.
export let caller = null;

export async function identify() {
  caller ??= await call('GetCaller');
}

document.addEventListener('denied', () => (caller = null));

export const isOperator = () => caller?.accessLevel === 'operator';
export const maySubmit = () => isOperator() || caller?.accessLevel === 'user';
// Whether the user may change a job or task. A node has no user, so it needs an operator.
export const mayChange = ({ user }) => isOperator() || (maySubmit() && user === caller.user);

// Gives tasks the `user` of their job if `mayChange` needs it.
export async function addUsers(tasks) {
  if (caller?.accessLevel !== 'user' || !tasks.length) return;
  const byJob = Map.groupBy(tasks, (task) => task.jobId);
  const ids = [...byJob.keys()];
  // The IDs are part of the URL, whose length is limited.
  while (ids.length) {
    const { jobs } = await call('BatchGetJobs', { jobIds: ids.splice(0, 50) });
    for (const { jobId, user } of jobs) for (const task of byJob.get(jobId) ?? []) task.user = user;
  }
}

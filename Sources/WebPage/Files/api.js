// Requests to the cluster's HTTP API.

export const root = '/api/v1';

// A session needs its cookie and this key. Servers on other ports of this host get the cookie, but can't read the key.
const keyName = 'Reeve-Page-Key';
if (location.hash.startsWith('#key=')) {
  localStorage.setItem(keyName, location.hash.slice('#key='.length));
  history.replaceState(null, '', location.pathname);
}

// Returns a URL with the key in its query, because links and event streams can't send headers.
export function withKey(where) {
  return `${root}${where}${where.includes('?') ? '&' : '?'}pageKey=${localStorage.getItem(keyName) ?? ''}`;
}

// A failed request, with a message for the user and the field that caused the error.
export class Refusal extends Error {
  constructor(status, problem) {
    const detail = problem.detail ?? `The cluster answered with status ${status}.`;
    super(problem.hint ? `${detail}; ${problem.hint}` : detail);
    this.status = status;
    this.field = problem.field;
  }
}

// Builds a path and query, and escapes all names and values: `path('jobs', id, {limit: 5})`.
export function path(...parts) {
  const query = typeof parts.at(-1) === 'object' ? parts.pop() : {};
  const words = Object.entries(query)
    .filter(([, value]) => value !== '' && value !== null && value !== undefined && value !== false)
    .map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
  return `/${parts.map(encodeURIComponent).join('/')}${words.length ? `?${words.join('&')}` : ''}`;
}

export function get(where, signal) {
  return request(where, { signal });
}

export function post(where, body, type = 'application/json') {
  const headers = body === undefined ? {} : { 'Content-Type': type };
  return request(where, { method: 'POST', body, headers });
}

async function request(where, options) {
  let response;
  try {
    const headers = { ...options.headers, [keyName]: localStorage.getItem(keyName) ?? '' };
    response = await fetch(root + where, { ...options, headers });
  } catch (error) {
    if (error.name === 'AbortError') throw error;
    throw new Refusal(0, { detail: "The cluster doesn't answer. Check that it is running." });
  }
  if (response.headers.has(keyName)) localStorage.setItem(keyName, response.headers.get(keyName));
  if (response.ok) return response.status === 204 ? null : response.json();
  if (response.status === 401) document.dispatchEvent(new Event('denied'));
  throw new Refusal(response.status, await response.json().catch(() => ({})));
}

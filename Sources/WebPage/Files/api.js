// Calls the methods of the public API by their names. Their paths and types come from its OpenAPI description.
//
// Only this file knows the JSON mapping of protobuf. Other files get all fields of a message:
//   - Omitted fields are 0, false or empty. Messages and optional fields that aren't set are null.
//   - Integers are numbers, durations are seconds, and bytes are a Uint8Array.
//   - Enum values are words, also in requests: `FAILURE_REASON_EXIT_CODE` is 'exit-code'. Unspecified is ''.

// A session needs its cookie and this key. Servers on other ports of this host get the cookie, but can't read the key.
const keyName = 'Reeve-Page-Key';
if (location.hash.startsWith('#key=')) {
  localStorage.setItem(keyName, location.hash.slice('#key='.length));
  history.replaceState(null, '', location.pathname);
}

// A failed request, with a message for the user and the field that caused the error.
export class Refusal extends Error {
  constructor(status, problem) {
    const detail = problem.message ?? `The cluster answered with status ${status}.`;
    super(problem.hint ? `${detail}; ${problem.hint}` : detail);
    this.status = status;
    this.field = problem.field;
  }
}

const methods = new Map();
let models = null;
let described = null;

// Loads the description once. `requestOf`, `addressOf` and `stream` need it.
function describe() {
  described ??= send({ url: '/v1/openapi.json' }).then(
    ({ paths, components }) => {
      models = components.schemas;
      for (const [template, operations] of Object.entries(paths)) {
        for (const [verb, operation] of Object.entries(operations)) {
          methods.set(operation.operationId, { ...operation, template, verb: verb.toUpperCase() });
        }
      }
    },
    (error) => {
      described = null;
      throw error;
    },
  );
  return described;
}

// `call('GetJob', {jobId: 'demo'})`. If the method has a body, `fields` are those of the body.
export async function call(name, fields, signal) {
  await describe();
  return decode(await send({ ...requestOf(name, fields), signal }), schemaOf(methods.get(name).responses[200]));
}

// Like `call`, but the body and the answer are plain protobuf JSON. Use it to send a message back unchanged.
export async function callRaw(name, fields, signal) {
  await describe();
  return send({ ...requestOf(name, fields, (value) => value), signal });
}

// Opens a streaming method as an EventSource. `receive` gets each message.
export function stream(name, fields, receive) {
  const { result } = modelOf(schemaOf(methods.get(name).responses[200]).items).properties;
  const source = new EventSource(addressOf(name, fields));
  source.addEventListener('result', ({ data }) => receive(decode(JSON.parse(data), result)));
  return source;
}

// Returns a URL with the key in its query, because links and event streams can't send headers.
export function addressOf(name, fields) {
  return requestOf(name, { ...fields, pageKey: localStorage.getItem(keyName) }).url;
}

// Returns the HTTP request of a call. Unknown fields are sent, too, so that the cluster rejects them.
export function requestOf(name, fields = {}, encodeBody = encode) {
  const { template, verb: method, parameters, requestBody } = methods.get(name);
  const rest = { ...fields };
  const url = template.replace(/\{(\w+)\}/g, (_, variable) => {
    const field = variable.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
    delete rest[field];
    return encodeURIComponent(fields[field]);
  });
  if (requestBody) return { method, url, body: JSON.stringify(encodeBody(rest, schemaOf(requestBody))) };
  const properties = Object.fromEntries(parameters.map(({ name, schema }) => [name, schema]));
  return { method, url: url + queryOf(encode(rest, { properties })) };
}

// Builds the address of a page, and escapes all names and values: `path('jobs', id, {state: 'failed'})`.
export function path(...parts) {
  const query = typeof parts.at(-1) === 'object' ? parts.pop() : {};
  return `/${parts.map(encodeURIComponent).join('/')}${queryOf(query)}`;
}

function queryOf(fields) {
  const words = Object.entries(fields).flatMap(([name, values]) =>
    [values].flat().filter(Boolean).map((value) => `${encodeURIComponent(name)}=${encodeURIComponent(value)}`),
  );
  return words.length ? `?${words.join('&')}` : '';
}

export function logIn(token) {
  return send({ method: 'POST', url: '/login', body: JSON.stringify({ token }) });
}

export function logOut() {
  return send({ method: 'POST', url: '/logout' });
}

// The last command, while its result is unknown. If the user soon repeats it, it keeps its request ID.
let unanswered = null;
const repeatMillisMax = 60_000;

function requestIdOf(command) {
  if (unanswered?.command !== command || Date.now() - unanswered.time > repeatMillisMax) {
    unanswered = { command, id: crypto.getRandomValues(new Uint32Array(4)).join('-') };
  }
  unanswered.time = Date.now();
  return unanswered.id;
}

async function send({ url, ...options }) {
  const id = (options.method ?? 'GET') !== 'GET' && requestIdOf(`${options.method} ${url} ${options.body}`);
  let response;
  try {
    const headers = { [keyName]: localStorage.getItem(keyName) ?? '' };
    if (options.body) headers['Content-Type'] = 'application/json';
    if (id) headers['Idempotency-Key'] = id;
    response = await fetch(url, { ...options, headers });
  } catch (error) {
    if (error.name === 'AbortError') throw error;
    throw new Refusal(0, { message: "The cluster doesn't answer. Check that it is running." });
  }
  if (response.status === 429) {
    await new Promise((resolve) => setTimeout(resolve, 1000 * (Number(response.headers.get('Retry-After')) || 1)));
    return send({ url, ...options });
  }
  if (response.status < 500 && unanswered?.id === id) unanswered = null;
  if (response.headers.has(keyName)) localStorage.setItem(keyName, response.headers.get(keyName));
  if (response.ok) return response.status === 204 ? null : response.json();
  if (response.status === 401) document.dispatchEvent(new Event('denied'));
  throw new Refusal(response.status, await response.json().catch(() => ({})));
}

const schemaOf = ({ content }) => content['application/json'].schema;
const modelOf = (schema) => (schema.$ref ? models[schema.$ref.slice('#/components/schemas/'.length)] : schema);
// The first value of each enum is its prefix, followed by `UNSPECIFIED`.
const prefixOf = (type) => type.enum[0].slice(0, -'UNSPECIFIED'.length);

// The words of an enum, such as `FailureReason`.
export function valuesOf(name) {
  return models[name].enum.slice(1).map((value) => decode(value, models[name]));
}

function mapValues(object, convert) {
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [name, convert(value, name)]));
}

function decode(value, schema) {
  if (value === undefined && schema['x-optional']) return null;
  const type = modelOf(schema);
  if (type.properties) return mapValues(type.properties, (field, name) => decode(value[name], field));
  if (type.additionalProperties) return mapValues(value ?? {}, (item) => decode(item, type.additionalProperties));
  if (type.items) return (value ?? []).map((item) => decode(item, type.items));
  if (type.enum) return (value ?? '').slice(prefixOf(type).length).toLowerCase().replaceAll('_', '-');
  if (type.format === 'byte') return bytesOf(value ?? '');
  if (type.type === 'boolean') return value ?? false;
  const isText = type.type === 'string' && !['int64', 'uint64', 'google-duration'].includes(type.format);
  return isText ? (value ?? '') : parseFloat(value ?? 0);
}

function bytesOf(base64) {
  const text = atob(base64);
  return new Uint8Array(text.length).map((_, i) => text.charCodeAt(i));
}

function encode(value, schema) {
  if (!value || !schema) return value;
  const type = modelOf(schema);
  if (type.properties) return mapValues(value, (field, name) => encode(field, type.properties[name]));
  if (type.items) return [value].flat().map((item) => encode(item, type.items));
  if (type.format === 'google-duration' && typeof value === 'number') return `${value}s`;
  return type.enum ? prefixOf(type) + value.toUpperCase().replaceAll('-', '_') : value;
}

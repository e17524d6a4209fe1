// Reads, writes and subscribes over HTTPS while a command runs. It retries no request; only the subscription resumes from its cursor.
// The last line of the output is a report in JSON. The exit code is that of the command.
//
//     node steady-client.mjs <host> <command...>
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';

const [, , host, program, ...args] = process.argv;
/** Keeps the four clients below the default RATE_LIMIT. */
const thinkMs = 50;
const timeoutMs = 40_000;

const report = { requests: 0, failures: [], longestMs: 0, connections: 0 };
const writtenNames = [];
const receivedNames = [];
const ending = new AbortController();

async function send(query) {
  const response = await fetch(`https://${host}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ query }),
    signal: AbortSignal.timeout(timeoutMs),
  });
  const text = await response.text();
  if (!response.ok || 'errors' in JSON.parse(text)) throw new Error(`${response.status} ${text}`);
  return JSON.parse(text).data;
}

const read = () => send('{ employees(first: 1) { nodes { name } changesCursor } }');

async function write() {
  const name = randomUUID();
  await send(
    `mutation { addEmployee(input: {name: "${name}", position: "Steady", salary: 1}) { bookmark } }`,
  );
  writtenNames.push(name);
}

async function repeat(request) {
  while (!ending.signal.aborted) {
    const startedAt = performance.now();
    await request().catch((error) => report.failures.push(String(error.cause ?? error)));
    report.requests += 1;
    report.longestMs = Math.max(report.longestMs, Math.round(performance.now() - startedAt));
    await delay(thinkMs);
  }
}

const fail = (problem) => report.failures.push(`subscription: ${problem.message ?? JSON.stringify(problem)}`);

function subscribe(after) {
  const socket = createClient({
    url: `wss://${host}/graphql`,
    webSocketImpl: WebSocket,
    retryWait: () => delay(thinkMs),
    on: { connected: () => (report.connections += 1) },
  });
  const query =
    'subscription ($after: String) { employeeChanged(after: $after) { cursor employee { name } } }';
  // graphql-ws sends this object again after it has reconnected.
  const variables = { after };
  function next({ data, errors }) {
    if (errors !== undefined) {
      fail(errors);
      return;
    }
    variables.after = data.employeeChanged.cursor;
    receivedNames.push(data.employeeChanged.employee.name);
  }
  socket.subscribe({ query, variables }, { next, error: fail, complete: () => {} });
  return socket;
}

async function waitForEvents() {
  const expiry = AbortSignal.timeout(timeoutMs);
  while (receivedNames.length < writtenNames.length && !expiry.aborted) await delay(thinkMs);
}

const { employees } = await read();
const socket = subscribe(employees.changesCursor);
await write();
await waitForEvents();

const clients = [read, read, write, write].map(repeat);
const [exitCode] = await once(spawn(program, args, { stdio: 'inherit' }), 'exit');
ending.abort();
await Promise.all(clients);
await write();
await waitForEvents();
await socket.dispose();

const hasAllEvents = writtenNames.every((name) => receivedNames.includes(name));
if (!hasAllEvents || receivedNames.length !== writtenNames.length)
  report.failures.push(`${receivedNames.length} events differ from ${writtenNames.length} writes`);
const { all } = await send('{ all: employees(first: 1) { totalCount } }');
process.stdout.write(`${JSON.stringify({ ...report, writes: writtenNames.length, rows: all.totalCount })}\n`);
process.exitCode = exitCode ?? 1;

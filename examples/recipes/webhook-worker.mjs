// Posts each change of `employees` to WEBHOOK_URL, in order and at least once. Run one copy: node webhook-worker.mjs
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

const { GATEWAY_URL, TOKEN, WEBHOOK_URL, CURSOR_FILE = 'employees.cursor' } = process.env;
const query = `subscription ($after: String) {
  change: employeeChanged(after: $after) { cursor kind id employee { name } } }`;

async function post(url, body, { headers, signal }) {
  const request = { method: 'POST', body: JSON.stringify(body), redirect: 'error', signal };
  const response = await fetch(url, {
    ...request,
    headers: { 'content-type': 'application/json', ...headers },
  });
  if (!response.ok) throw new Error(`${url}: ${response.status} ${await response.text()}`);
  return response;
}

function store(cursor) {
  writeFileSync(`${CURSOR_FILE}.new`, cursor, { flush: true });
  renameSync(`${CURSOR_FILE}.new`, CURSOR_FILE); // A crash leaves the old cursor or the new one.
}

// The data of each result. Node.js ends a response that is silent for 5 minutes; the gateway pings every 12 s.
async function* results(operation) {
  const headers = { accept: 'text/event-stream', ...(TOKEN && { authorization: `Bearer ${TOKEN}` }) };
  let rest = '';
  for await (const text of (await post(GATEWAY_URL, operation, { headers })).body.pipeThrough(
    new TextDecoderStream(),
  )) {
    const lines = (rest + text).split('\n');
    rest = lines.pop();
    for (const line of lines.filter((each) => each.startsWith('data: '))) {
      const { data, errors } = JSON.parse(line.slice('data: '.length));
      if (errors) throw Object.assign(new Error(errors[0].message), { code: errors[0].extensions.code });
      yield data;
    }
  }
}

for (; ; await delay(1_000)) {
  try {
    if (!existsSync(CURSOR_FILE))
      for await (const { employees } of results({ query: '{ employees(first: 1) { changesCursor } }' }))
        store(employees.changesCursor);
    for await (const { change } of results({
      query,
      variables: { after: readFileSync(CURSOR_FILE, 'utf8') },
    })) {
      await (await post(WEBHOOK_URL, change, { signal: AbortSignal.timeout(10_000) })).text();
      store(change.cursor); // After the webhook: a crash between the two repeats the change.
    }
  } catch (error) {
    if (error.code === 'CURSOR_EXPIRED') throw error; // To continue would skip changes.
    process.stderr.write(`${error.message}; retrying\n`);
  }
}

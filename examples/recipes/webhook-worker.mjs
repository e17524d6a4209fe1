// Posts each change of `employees` to WEBHOOK_URL, in order and at least once. Run one copy: node webhook-worker.mjs
// TOKEN_FILE replaces TOKEN if another program renews the token. The worker exits when the gateway refuses the newest one.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

const { GATEWAY_URL, TOKEN, TOKEN_FILE, WEBHOOK_URL, CURSOR_FILE = 'employees.cursor' } = process.env;
const query = `subscription ($after: String) {
  change: employeeChanged(after: $after) { cursor kind id employee { name } } }`;

async function post(url, body, { headers, signal }) {
  const request = { method: 'POST', body: JSON.stringify(body), redirect: 'error', signal };
  const response = await fetch(url, {
    ...request,
    headers: { 'content-type': 'application/json', ...headers },
  });
  if (response.ok) return response;
  const error = new Error(`${url}: ${response.status} ${await response.text()}`);
  throw Object.assign(error, { code: url === GATEWAY_URL ? codesByStatus[response.status] : undefined });
}

const codesByStatus = { 400: 'BAD_REQUEST', 401: 'UNAUTHENTICATED', 403: 'FORBIDDEN' };
// A retry would get these errors again. After CURSOR_EXPIRED, to continue would skip changes.
const finalCodes = new Set([
  ...Object.values(codesByStatus),
  'BAD_USER_INPUT',
  'CHANGES_NOT_RECORDED',
  'CURSOR_EXPIRED',
  'DOCUMENT_NOT_TRUSTED',
  'GRAPHQL_VALIDATION_FAILED',
]);

const readToken = () => (TOKEN_FILE ? readFileSync(TOKEN_FILE, 'utf8').trim() : TOKEN);

function store(cursor) {
  writeFileSync(`${CURSOR_FILE}.new`, cursor, { flush: true });
  renameSync(`${CURSOR_FILE}.new`, CURSOR_FILE); // A crash leaves the old cursor or the new one.
}

// The data of each result. Node.js ends a response that is silent for 5 minutes; the gateway pings every 12 s.
async function* results(operation, token) {
  const headers = { accept: 'text/event-stream', ...(token && { authorization: `Bearer ${token}` }) };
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
  const token = readToken();
  try {
    if (!existsSync(CURSOR_FILE))
      for await (const { employees } of results(
        { query: '{ employees(first: 1) { changesCursor } }' },
        token,
      ))
        store(employees.changesCursor);
    const variables = { after: readFileSync(CURSOR_FILE, 'utf8') };
    for await (const { change } of results({ query, variables }, token)) {
      await (await post(WEBHOOK_URL, change, { signal: AbortSignal.timeout(10_000) })).text();
      store(change.cursor); // After the webhook: a crash between the two repeats the change.
    }
  } catch (error) {
    const isRenewed = error.code === 'UNAUTHENTICATED' && readToken() !== token;
    if (finalCodes.has(error.code) && !isRenewed) throw error;
    process.stderr.write(`${error.message}; retrying\n`);
  }
}

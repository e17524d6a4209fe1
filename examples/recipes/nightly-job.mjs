// Runs a command at most once per day in UTC, however many hosts start this: node nightly-job.mjs ./report.sh
// It needs this space:
//   nightly_runs:
//     fields:
//       - { name: id, type: unsigned }
//       - { name: date, type: date, unique: true }
//       - { name: is_done, type: boolean, default: false }
import { execFileSync } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';

const { GATEWAY_URL, TOKEN } = process.env;
const headers = { 'content-type': 'application/json', ...(TOKEN && { authorization: `Bearer ${TOKEN}` }) };

async function upsert(input) {
  const query =
    'mutation ($input: UpsertNightlyRunInput!) { run: upsertNightlyRun(input: $input) { wasAdded } }';
  // One key for all attempts: after a lost response, the retry still gets `wasAdded: true`.
  const body = JSON.stringify({
    query,
    variables: { input },
    extensions: { idempotencyKey: crypto.randomUUID() },
  });
  for (let attempt = 1; ; attempt++, await delay(1_000)) {
    const { data, errors } = await fetch(GATEWAY_URL, {
      method: 'POST',
      headers,
      body,
      signal: AbortSignal.timeout(15_000),
    })
      .then((response) => response.json())
      .catch(({ message }) => ({ errors: [{ message, extensions: { retryable: true } }] }));
    if (!errors) return data.run;
    // These attempts take less than the 10 minutes for which the key is stored.
    if (!errors[0].extensions.retryable || attempt === 30) throw new Error(errors[0].message);
  }
}

const date = new Date().toISOString().slice(0, 10);
if ((await upsert({ by: 'DATE', date })).wasAdded) {
  execFileSync(process.argv[2], process.argv.slice(3), { stdio: 'inherit' });
  await upsert({ by: 'DATE', date, isDone: true });
}

import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { loadProject } from '../../../src/extensions/load.js';
import { encodeList } from '../../../src/records/query/cursor.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { NodeOutdatedError } from '../../../src/replicaset/errors.js';
import { FakeRecords } from '../../support/fakes/fake-records.js';
import { withPermissions } from '../../support/fakes/identities.js';
import { declare } from '../../support/spaces.js';
import { startGateway } from '../../contract/http/gateway-under-test.js';
import { overSocket, transports, type Result } from '../../contract/http/transports.js';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'text', type: 'string' },
];
const memosWith = (options: object = {}) => declare({ memos: { fields, ...options } });
const renamed = memosWith({ renamed_from: 'notes' });

async function start(
  open: (typeof transports)[number]['open'],
  options: Parameters<typeof startGateway>[0] = {},
) {
  const rows = new FakeRecords(renamed, {
    memos: [
      [1, 'someone'],
      [2, 'another'],
    ],
  });
  const authenticator = withPermissions('notes:read', 'cluster:read');
  const gateway = await startGateway({ spaces: renamed, rows, authenticator, ...options });
  const transport = open(gateway);
  onTestFinished(() => {
    transport.dispose();
    return gateway.stop();
  });
  const release = (source: Parameters<typeof gateway.server.api.replace>[0]) =>
    gateway.server.api.replace(source, async () => {});
  return { gateway, transport, release, log: rows.space('memos').log };
}

const waitForResult = (results: readonly Result[], count: number) =>
  waitFor(`result ${count}`, () => (results.length < count ? null : JSON.stringify(results[count - 1])));

/** Loads a project whose only custom query returns this text. */
async function loadGreeting(text: string, permission = 'memos:read') {
  const folder = await mkdtemp(join(tmpdir(), 'open-operations-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await mkdir(join(folder, 'operations'));

  await writeFile(
    join(folder, 'operations/greeting.js'),
    `import { query, t } from 'employee-gateway';
    export const greeting = query({ returns: t.string, permission: '${permission}' }, async () => '${text}');`,
  );
  return { spaces: renamed, ...(await loadProject({ path: join(folder, 'config.yaml'), spaces: renamed })) };
}

describe.each(transports.slice(1))('over $name, after a release', ({ open }) => {
  test('a live query ends if its permission was that of a former name', async () => {
    const { transport, release, log } = await start(open);
    const { results } = transport.listen({ query: 'query @live { memos { nodes { text } } }' });
    expect(await waitForResult(results, 1)).toContain('another');
    await release({ spaces: memosWith() });
    log.append(null, [3, 'secret']);
    expect(await waitForResult(results, 2)).toContain('FORBIDDEN');
  });

  test('a subscription ends if its permission was that of a former name', async () => {
    const { transport, release, log } = await start(open);
    const [number, at] = log.position;
    const after = encodeList(['memos', [number, at]]);
    log.append(null, [3, 'public']);
    const { results } = transport.listen({
      query: `subscription { memoChanged(after: "${after}") { memo { text } } }`,
    });
    expect(await waitForResult(results, 1)).toContain('public');
    await release({ spaces: memosWith() });
    log.append(null, [4, 'secret']);
    expect(await waitForResult(results, 2)).toContain('FORBIDDEN');
  });

  test('a live query follows a new rule without waiting for a write', async () => {
    const { transport, release } = await start(open);
    const { results } = transport.listen({ query: 'query @live { memos { totalCount } }' });
    expect(await waitForResult(results, 1)).toContain('"totalCount":2');
    await release({ spaces: memosWith({ renamed_from: 'notes', read: { text: { claim: 'team' } } }) });
    expect(await waitForResult(results, 2)).toContain('"totalCount":0');
  });

  test('a live custom query that reads no space runs the new code, with its new permissions', async () => {
    const { transport, release } = await start(open);
    await release(await loadGreeting('Hello'));
    const { results } = transport.listen({ query: 'query @live { greeting }' });
    expect(await waitForResult(results, 1)).toContain('Hello');
    await release(await loadGreeting('Welcome'));
    expect(await waitForResult(results, 2)).toContain('Welcome');
    await release(await loadGreeting('Secret', 'memos:write'));
    expect(await waitForResult(results, 3)).toContain('FORBIDDEN');
  });

  test('a subscription to the leadership gets each further event once', async () => {
    const { gateway, transport, release } = await start(open);
    const { results } = transport.listen({ query: 'subscription { leadershipChanged { kind term } }' });
    await waitForResult(results, 1);
    await release({ spaces: memosWith() });
    gateway.replicaSet.elect('instance002');
    await waitForResult(results, 2);
    await release({ spaces: renamed });
    gateway.replicaSet.elect('instance003');
    await waitForResult(results, 3);
    expect(results.map(({ data }) => data)).toEqual([
      { leadershipChanged: { kind: 'CURRENT', term: 1 } },
      { leadershipChanged: { kind: 'ELECTED', term: 2 } },
      { leadershipChanged: { kind: 'ELECTED', term: 3 } },
    ]);
  });
});

test('a subscriber that is behind gets the rest of its changes by the new declaration', async () => {
  const { gateway, release, log } = await start(overSocket);
  const [number, at] = log.position;
  const after = encodeList(['memos', [number, at]]);
  for (const id of [3, 4, 5]) log.append(null, [id, `text ${id}`]);
  const { pipeline } = gateway.server.api.current;
  const context = pipeline.createContext({
    transport: 'sse',
    byGet: false,
    requestId: '1',
    idempotencyKey: null,
    signal: new AbortController().signal,
    identity: await pipeline.authenticator.identify({ authorization: null, address: '127.0.0.1' }),
  });
  const query = `subscription { memoChanged(after: "${after}") { id } }`;
  const prepared = pipeline.prepare({ query }, context);
  const results = 'document' in prepared ? await pipeline.subscribe(prepared) : {};
  if (!(Symbol.asyncIterator in results)) throw new Error('The subscription was refused');

  expect((await results.next()).value).toContain('"id":"3"');
  await release({ spaces: renamed });
  expect((await results.next()).value).toContain('"id":"4"');
  await release({ spaces: memosWith() });
  expect((await results.next()).value).toContain('FORBIDDEN');
  expect((await results.next()).done).toBe(true);
});

test('a live query waits for a leader that does not serve the new declaration yet', async () => {
  const { gateway, transport, release } = await start(overSocket);
  const { results } = transport.listen({ query: 'query @live { memos { totalCount } }' });
  await waitForResult(results, 1);
  const refused = new Set<string>();
  gateway.replicaSet.beforeCall = ({ request: { op } }) => {
    if (refused.has(op)) return;
    refused.add(op);
    throw new NodeOutdatedError('instance001');
  };
  await release({ spaces: renamed });
  expect(await waitForResult(results, 2)).toBe('{"data":{"memos":{"totalCount":2}}}');
  expect(refused.size).toBeGreaterThan(1);
});

test('a release takes nothing from the rate limit of open operations', async () => {
  let now = 0;
  const clock = { now: () => now, date: () => new Date() };
  const { transport, release, log } = await start(overSocket, { clock, settings: { rateLimit: 100 } });
  const opened: (readonly Result[])[] = [];
  for (let index = 0; index < 40; index += 1) {
    now += 1_000;
    const query = `query Q${index} @live { memos { groups(by: [TEXT]) { count by { text } } } }`;
    const { results } = transport.listen({ query });
    await waitForResult(results, 1);
    opened.push(results);
  }
  now += 1_000;
  await release({ spaces: renamed });
  log.append(null, [3, 'third']);
  for (const results of opened) expect(await waitForResult(results, 2)).not.toContain('errors');
  expect(await transport.run({ query: '{ memos { totalCount } }' })).toEqual([
    { data: { memos: { totalCount: 2 } } },
  ]);
});

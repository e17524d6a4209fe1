import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { decodeList, encodeList } from '../../../src/records/query/cursor.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useShardedCluster } from '../../support/sharded-cluster.js';

/* A cursor of changes proves that its holder could read at that time. Without `history:view`, no other cursor leads into the past. */

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'text', type: 'string' },
];
const cluster = useShardedCluster({ spaces: { notes: { fields, sharding_key: ['id'] }, tags: { fields } } });

let gateway: GatewayWithTokens;
let otherGateway: GatewayWithTokens;
let bob: Caller;

beforeAll(async () => {
  gateway = await startWithTokens(cluster().nodes);
  otherGateway = await startWithTokens(cluster().nodes);
  bob = await gateway.as({ sub: 'bob' });
  await readCursor('notes');
  // The ids 20 and 21 are on the second shard.
  await write('addNote(input: { id: 20, text: "removed" })');
  await write('removeNote(input: { id: 20 })');
  await cluster().evaluate(
    'shard-a',
    `box.space.tags:insert({1, 'removed'})
    box.space.tags:insert({2, 'removed'})
    box.atomic(function() box.space.tags:delete(1) box.space.tags:delete(2) end)`,
  );
});
afterAll(() => Promise.all([gateway.stop(), otherGateway.stop()]));

async function write(mutation: string): Promise<void> {
  expect(await bob.codesOf(`mutation { ${mutation} { bookmark } }`)).toEqual([]);
}

const readCursor = (space: string) =>
  waitFor('changes are recorded', async () => {
    const { data } = await bob.post<{ list?: { changesCursor: string } }>(
      `{ list: ${space} { changesCursor } }`,
    );
    return data?.list?.changesCursor ?? null;
  });

/** Resolves to the positions in a new cursor. Each begins with the number and the time of an entry, and the name of its shard. */
const readPositions = async (space: string): Promise<unknown[][]> =>
  decodeList(await readCursor(space)).filter((item) => Array.isArray(item));

function readFirstEvent(caller: Caller, row: string, after: string): Promise<unknown> {
  const subscription = caller.subscribe(`subscription { ${row}Changed(after: "${after}") { kind id } }`);
  onTestFinished(() => subscription.stop());
  return waitFor('the first event', () => subscription.events[0] ?? null);
}

const logBeginning = [0, 0, 'shard-b'];

test('a cursor for the beginning of a log is refused', async () => {
  const [home] = await readPositions('notes');
  expect(await readFirstEvent(bob, 'note', encodeList(['notes', logBeginning]))).toBe('CURSOR_EXPIRED');
  expect(await readFirstEvent(bob, 'note', encodeList(['notes', home, logBeginning]))).toBe('CURSOR_EXPIRED');
});

test('a cursor that claims to be older than the sharding is refused', async () => {
  const [home = []] = await readPositions('notes');
  expect(await readFirstEvent(bob, 'note', encodeList(['notes', home.slice(0, 2)]))).toBe('CURSOR_EXPIRED');
});

test('a cursor that was moved back within the last transaction is refused, also without shards', async () => {
  const [[number, ...rest] = []] = await readPositions('tags');
  const cursor = encodeList(['tags', [Number(number) - 1, ...rest]]);
  expect(await readFirstEvent(bob, 'tag', cursor)).toBe('CURSOR_EXPIRED');
});

test('a caller who may read the history can construct a cursor', async () => {
  const auditor = await gateway.as({ sub: 'ann' }, 'history:view');
  const event = await readFirstEvent(auditor, 'note', encodeList(['notes', logBeginning]));
  expect(event).toEqual({ kind: 'ADDED', id: '20' });
});

test('an issued cursor resumes on another gateway, but not without one of its shards', async () => {
  const cursor = await readCursor('notes');
  const [home] = await readPositions('notes');
  await write('addNote(input: { id: 21, text: "new" })');
  await cluster().moveBucket(5, 'shard-b');

  const bobElsewhere = await otherGateway.as({ sub: 'bob' });
  expect(await readFirstEvent(bobElsewhere, 'note', cursor)).toEqual({ kind: 'ADDED', id: '21' });
  expect(await readFirstEvent(bobElsewhere, 'note', encodeList(['notes', home]))).toBe('CURSOR_EXPIRED');
});

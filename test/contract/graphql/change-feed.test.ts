import * as fc from 'fast-check';
import { assertObjectType, validateSchema } from 'graphql';
import { beforeEach, expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { findSpace } from '../../../src/records/model/space.js';
import {
  CursorExpiredError,
  decodeChangesCursor,
  encodeChangesCursor,
  type ChangeLogPosition,
} from '../../../src/records/query/position.js';
import { ChangeFeed } from '../../../src/records/store/changes/feed.js';
import { NodeOutdatedError, OverloadedError } from '../../../src/replicaset/errors.js';
import { FakeReplicaSet } from '../../support/fakes/fake-replica-set.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { declare, spaces } from '../../support/spaces.js';

const space = findSpace('employees', spaces);
let replicaSet: FakeReplicaSet;
let feed: ChangeFeed;
beforeEach(() => {
  const clock = new ManualClock();
  replicaSet = new FakeReplicaSet(clock);
  feed = new ChangeFeed({ replicaSet, clock });
});

const log = () => replicaSet.records.space('employees').log;
const range = (count: number, first = 0) => Array.from({ length: count }, (_, index) => first + index);

/** Adds a row. Returns the position before it. */
function add(id: number): ChangeLogPosition {
  const [number, at] = log().position;
  log().append(null, [id, 'Ann', 'Developer', 1]);
  return { number, at };
}

const idsAfter = (position: ChangeLogPosition | null) =>
  feed.subscribe(space, position, ({ row }) => row?.id ?? null);

async function take(ids: ReturnType<typeof idsAfter>, count: number) {
  const taken = [];
  while (taken.length < count) taken.push((await ids.next()).value);
  return taken;
}

test('10,000 subscribers with different cursors cost one read for each 500 changes', async () => {
  const subscribers = range(10_000).map(add).map(idsAfter);
  const firsts = await Promise.all(subscribers.map((ids) => take(ids, 1)));
  expect(firsts.flat()).toEqual(range(10_000));
  // The end of the log, the call that waits there, and 21 blocks.
  expect(replicaSet.calls).toHaveLength(23);
});

test('subscribers that come one by one share older changes, too', async () => {
  for (const position of range(100).map(add).toReversed()) await idsAfter(position).next();
  expect(replicaSet.calls).toHaveLength(3);
});

test('a slow subscriber among 1,000 fast ones gets every change after they have left the cache', async () => {
  const start = add(0);
  const slow = idsAfter(start);
  const fast = range(1_000).map(() => idsAfter(start));
  range(9, 1).forEach(add);
  for (const ids of await Promise.all(fast.map((each) => take(each, 10)))) expect(ids).toEqual(range(10));
  const ahead = idsAfter(null);
  range(6_000, 10).forEach(add);
  await take(ahead, 6_000);
  expect(await take(slow, 6_010)).toEqual(range(6_010));
});

test('a subscriber whose next changes are neither cached nor in the log gets an error, not a gap', async () => {
  const start = add(0);
  const [slow, fast] = [idsAfter(start), idsAfter(start)];
  await Promise.all([slow.next(), fast.next()]);
  for (let id = 1; id < 6_000; id += 500) await take(fast, range(500, id).map(add).length);
  log().entries.splice(0, 2);
  await expect(slow.next()).rejects.toThrow(CursorExpiredError);
});

test('an overloaded gateway pauses a subscription; an outdated node ends it, but not the next one', async () => {
  const errors = [new OverloadedError('node'), new NodeOutdatedError('instance001')];
  replicaSet.beforeCall = () => {
    if (errors.length > 0) throw errors.shift();
  };
  const start = add(7);
  await expect(idsAfter(start).next()).rejects.toThrow(NodeOutdatedError);
  expect(await take(idsAfter(start), 1)).toEqual([7]);
});

test('the log is followed until the last subscriber leaves, also one that waits', async () => {
  const start = add(0);
  const [first, last] = [idsAfter(start), idsAfter(start)];
  await last.next();
  const waiting = last.next();
  await first.return(undefined);
  expect(replicaSet.calls[0]?.signal?.aborted).toBe(false);
  await last.return(undefined);
  expect((await waiting).done).toBe(true);
  expect(replicaSet.calls[0]?.signal?.aborted).toBe(true);
});

test('a cursor keeps every position, and no other text is a cursor', async () => {
  const positions = fc.record({
    number: fc.maxSafeNat().filter((number) => number > 0),
    at: fc.maxSafeNat(),
  });
  const property = fc.property(positions, fc.json(), (position, json) => {
    const cursor = encodeChangesCursor(space, position, { stamp: new Map(), secret: null });
    expect(decodeChangesCursor(space, cursor)).toEqual(position);
    expect(() => decodeChangesCursor(space, Buffer.from(json).toString('base64url'))).toThrow(
      'must be the changesCursor',
    );
  });
  await fc.assert(property);
});

test('new names give way to those of declared spaces and of the cluster', () => {
  const fields = [
    { name: 'id', type: 'unsigned' },
    { name: 'title', type: 'string' },
  ];
  const names = [
    'kinds',
    'kind_changes',
    'change_kinds',
    'leaderships',
    'topology_snapshots',
    'declaration_problems',
  ];
  const schema = buildGatewaySchema(declare(Object.fromEntries(names.map((name) => [name, { fields }]))));
  const typeOf = (type: string, field: string) =>
    String(assertObjectType(schema.getType(type)).getFields()[field]?.type);
  expect(validateSchema(schema)).toEqual([]);
  expect(typeOf('Subscription', 'topologySnapshots')).toBe('TopologySnapshot_!');
  expect(typeOf('Query', 'kindChange')).toBe('KindChange');
  expect(typeOf('KindChange_', 'kind')).toBe('ChangeKind_!');
  expect(typeOf('KindChange_', 'kind_')).toBe('Kind');
  expect(typeOf('Subscription', 'leadershipChanged')).toBe('LeadershipChange!');
  expect(typeOf('Subscription', 'leadershipChanged_')).toBe('LeadershipChange_!');
});

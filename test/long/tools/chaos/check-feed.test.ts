import { expect, test } from 'vitest';
import { encodeList } from '../../../../src/records/query/cursor.js';
import { type LiveList, checkFeed } from '../../../../tools/chaos/checks/check-feed.js';
import type { Action } from '../../../../tools/chaos/checks/action.js';
import type { Change } from '../../../../tools/testkit/check-changes.js';
import type { Operation, Outcome } from '../../../../tools/testkit/history.js';

const cursorOf = (number: number) => encodeList(['employees', [number, 0]]);
const low = { id: '1', name: 'Chaos a', salary: 1 };
const high = { ...low, salary: 2 };
const added: Change = { cursor: cursorOf(1), kind: 'ADDED', id: '1', previous: null, row: low };
const raised: Change = { cursor: cursorOf(2), kind: 'UPDATED', id: '1', previous: low, row: high };

const live = (changes: Change[], failure: string | null = null): LiveList => ({
  name: 'client',
  list: { rows: [], cursor: cursorOf(0), isSnapshot: true },
  subscriber: { changes, failure, reconnects: 0 },
  matches: () => true,
});
const complete = live([added, raised]);
const filtered = (changes: Change[]): LiveList => ({
  ...live(changes),
  matches: ({ salary }) => salary === 1,
});

const add: Action = { workload: 'add', name: 'a' };
const raise: Action = { workload: 'register', register: 'a', step: { kind: 'write', value: 2 } };
const write = (action: Action, kind: Outcome['kind'], invokedAt = 0): Operation<Action> => ({
  client: 'writer',
  action,
  invokedAt,
  completedAt: invokedAt + 10,
  outcome: kind === 'ok' ? { kind, value: 3 } : { kind, code: 'CODE' },
});

const check = (lists: LiveList[], operations: Operation<Action>[] = []) =>
  checkFeed({ prefix: 'Chaos ', lists, finalRows: [high], problems: [] }, operations);

test('accepts subscribers with a filter and with a later cursor', () => {
  const late = { ...live([raised]), list: { rows: [low], cursor: added.cursor, isSnapshot: true } };
  expect(check([complete, filtered([added, { ...raised, kind: 'REMOVED', row: null }]), late])).toEqual([]);
});

test.each([
  ['overlapping writes in any order', [write(raise, 'ok'), write(add, 'ok', 5)]],
  ['a write of unknown outcome that is applied late', [write(raise, 'unknown'), write(add, 'ok', 20)]],
  ['a write of unknown outcome without an event', [write({ ...add, name: 'b' }, 'unknown')]],
])('accepts %s', (_, operations) => {
  expect(check([complete], operations)).toEqual([]);
});

test.each([
  ['"b" (ok) has 0 events', [write({ ...add, name: 'b' }, 'ok')]],
  ['"b, 1 of 1" (ok) has 0 events', [write({ workload: 'batch', name: 'b', size: 1 }, 'ok')]],
  ['"a = 3" (ok) has 0 events', [write({ workload: 'counter', counter: 'a' }, 'ok')]],
  ['"a" (failed) has 1 events', [write(add, 'failed')]],
  ['"a = 2" (refused) has 1 events', [write(raise, 'refused')]],
  [
    '"a = 2" came after "a", but was acknowledged before that began',
    [write(raise, 'ok'), write(add, 'ok', 20)],
  ],
])('reports that %s', (violation, operations) => {
  expect(check([complete], operations)).toEqual([violation]);
});

test.each([
  ['a repeated event', [live([added, added, raised])], '"a" (ok) has 2 events'],
  ['swapped events', [live([raised, added])], 'change 1 (ADDED 1) came after 2'],
  ['a copy that differs from the final rows', [live([added])], 'row 1 ends as'],
  [
    'subscribers that disagree',
    [complete, live([added, { ...raised, cursor: cursorOf(3) }])],
    'event 2 is {',
  ],
  ['a row that has passed through a filter without events', [complete, filtered([])], 'event 1 is null'],
  ['an ended subscription', [live([added, raised], 'CURSOR_EXPIRED')], 'ended with CURSOR_EXPIRED'],
])('reports %s', (_, lists, violation) => {
  expect(check(lists, [write(add, 'ok')]).join('\n')).toContain(violation);
});

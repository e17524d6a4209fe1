import { describe, expect, test } from 'vitest';
import { checkReceipts } from '../../../../tools/chaos/checks/check-receipts.js';
import type { NodeStatus } from '../../../../src/tarantool/node-status.js';
import { protocolVersion } from '../../../../src/tarantool/protocol-version.js';
import { type Batch, type BatchRead, checkBatches } from '../../../../tools/chaos/checks/check-batches.js';
import { type Increment, checkCounters } from '../../../../tools/chaos/checks/check-counters.js';
import { type ReceivedEvent, checkSubscribers } from '../../../../tools/chaos/checks/check-subscribers.js';
import { checkView } from '../../../../tools/chaos/checks/check-view.js';

const step = (value: number): Increment => ({ counter: 'c', outcome: { kind: 'ok', value } });
const otherStep = (kind: 'refused' | 'failed' | 'unknown'): Increment => ({
  counter: 'c',
  outcome: { kind, code: '' },
});

const counterIs = (value: number) => new Map([['one', new Map([['c', value]])]]);

test('a lost receipt and a doubled receipt are found, and a receipt of unknown outcome is no problem', () => {
  expect(checkReceipts(['a', 'b', 'c'], ['a', 'c', 'c', 'd'])).toEqual([
    'b is lost',
    'c was applied 2 times',
  ]);
});

describe('The check of counters', () => {
  const steps = [step(1), otherStep('refused'), step(2), otherStep('unknown'), otherStep('failed')];
  test.each([2, 3])('accepts %i after two increments and one of unknown outcome', (value) => {
    expect(checkCounters(steps, counterIs(value))).toEqual([]);
  });

  test.each([
    [1, 'an increment is lost'],
    [4, 'an increment counts twice, or a failed one counts'],
    [0, 'all are lost'],
  ])('rejects %i: %s', (value) => {
    expect(checkCounters(steps, counterIs(value))).toEqual([
      `c is ${value} on one, after 2 acknowledged increments and 1 of unknown outcome`,
    ]);
  });

  test('finds two increments that returned the same value', () => {
    expect(checkCounters([step(1), step(1)], counterIs(2))).toEqual(['two increments of c returned 1']);
  });
});

const batch = (name: string, outcome: Batch['outcome']): Batch => ({
  name,
  size: 3,
  completedAt: 10,
  outcome,
});

describe('The check of batches', () => {
  const batches = [
    batch('ok', { kind: 'ok', value: null }),
    batch('unknown', { kind: 'unknown', code: 'OUTCOME_UNKNOWN' }),
    batch('failed', { kind: 'failed', code: 'CLUSTER_UNAVAILABLE' }),
  ];
  const check = (name: string, found: number, invokedAt = 20) => {
    const read: BatchRead = { name, found, invokedAt, source: 'leader' };
    return checkBatches(batches, [read]);
  };

  test.each([
    ['all of an acknowledged batch', 'ok', 3, 20],
    ['none of a batch before it is acknowledged', 'ok', 0, 5],
    ['all of a batch of unknown outcome', 'unknown', 3, 20],
    ['none of a batch of unknown outcome', 'unknown', 0, 20],
    ['none of a batch that failed', 'failed', 0, 20],
  ])('accepts a read of %s', (_, name, found, invokedAt) => {
    expect(check(name, found, invokedAt)).toEqual([]);
  });

  test.each([
    ['a part of a batch', 'unknown', 2, '2 of 3 employees of unknown were read (leader)'],
    ['more than the batch', 'ok', 6, '6 of 3 employees of ok were read (leader)'],
    [
      'none of an acknowledged batch',
      'ok',
      0,
      '0 of 3 employees of ok were read (leader), although it had been acknowledged',
    ],
    [
      'a batch that failed',
      'failed',
      3,
      '3 of 3 employees of failed were read (leader), although its client got CLUSTER_UNAVAILABLE',
    ],
    ['an unrequested batch', 'ghost', 3, 'ghost was read, but never requested'],
  ])('rejects a read of %s', (_, name, found, problem) => {
    expect(check(name, found)).toEqual([problem]);
  });
});

/** `CURRENT 1 a/5`: kind, sequence, leader and term. */
const event = (text: string): ReceivedEvent => {
  const [kind, sequence, place = ''] = text.split(' ');
  const [leader = '', term] = place.split('/');
  return {
    at: 0,
    observedAt: 0,
    cause: null,
    leaderlessMs: null,
    kind: kind === 'CURRENT' || kind === 'LOST' ? kind : 'ELECTED',
    sequence: Number(sequence),
    leader: leader === '-' ? null : leader,
    term: Number(term),
  };
};

const checkOne = (...subscriptions: readonly (readonly string[])[]) =>
  checkSubscribers([{ name: 'A', subscriptions: subscriptions.map((events) => events.map(event)) }], {
    leader: 'b',
    term: 6,
  });

describe('The check of subscribers', () => {
  test.each([
    ['a change', [['CURRENT 1 a/5', 'LOST 2 -/5', 'ELECTED 3 b/6']]],
    ['a gap, for a slow subscriber', [['CURRENT 1 a/5', 'ELECTED 7 b/6']]],
    ['the same leader in the same term again', [['CURRENT 1 b/6', 'LOST 2 -/6', 'ELECTED 3 b/6']]],
    ['a second subscription', [['CURRENT 1 a/5', 'ELECTED 3 b/6'], ['CURRENT 3 b/6']]],
    ['a subscription without events', [['CURRENT 3 b/6'], []]],
  ])('accepts %s', (_, subscriptions) => {
    expect(checkOne(...subscriptions)).toEqual([]);
  });

  test.each([
    ['a term that falls', [['CURRENT 1 a/7', 'LOST 2 -/7', 'ELECTED 3 b/6']], ['A: term 6 after 7']],
    [
      'an election without a loss',
      [['CURRENT 1 a/5', 'ELECTED 2 b/6']],
      ['A: ELECTED in term 6 without LOST'],
    ],
    [
      'a loss in a term that the node never led',
      [['CURRENT 1 a/5', 'LOST 2 -/6', 'ELECTED 3 b/6']],
      ['A: LOST in term 6, after a leader of term 5'],
    ],
    [
      'a term that falls from one subscription to the next',
      [['CURRENT 1 a/7'], ['CURRENT 2 b/6']],
      ['A: term 6 after 7'],
    ],
    [
      'one event twice',
      [['CURRENT 0 a/5', 'ELECTED 2 b/6', 'ELECTED 2 b/6']],
      ['A: event 2 (ELECTED) after event 2'],
    ],
    ['no CURRENT', [['ELECTED 2 b/6']], ['A: subscription 1: it begins with ELECTED']],
    ['a second CURRENT', [['CURRENT 1 b/6', 'CURRENT 1 b/6']], ['A: subscription 1: a second CURRENT']],
    [
      'another leader at the end',
      [['CURRENT 1 a/6']],
      ['A: the last event is CURRENT a in term 6, the leader b in term 6'],
    ],
    ['no event at all', [[]], ['A: the last event is missing, the leader b in term 6']],
  ])('rejects %s', (_, subscriptions, problems) => {
    expect(checkOne(...subscriptions)).toEqual(problems);
  });
});

describe('The check of the view', () => {
  const follow = { status: 'follow', lagSeconds: 0, idleSeconds: 0, message: null };
  const statusOf = (name: string, changes: Partial<NodeStatus> = {}): NodeStatus => ({
    name,
    instanceUuid: '',
    protocol: protocolVersion,
    bootId: '',
    version: '',
    uptimeSeconds: 1,
    pid: null,
    role: name === 'a' ? 'leader' : 'follower',
    term: 3,
    leader: 'a',
    writable: name === 'a',
    readOnlyReason: null,
    lsn: 1,
    schemaVersion: 1,
    clocks: null,
    memory: null,
    replication: [{ peer: name === 'a' ? 'b' : 'a', upstream: follow, downstream: follow }],
    ...changes,
  });
  const seen = { term: 3, leader: 'a', unreachable: [] };
  const names = ['a', 'b'];

  test('passes if the gateway agrees with the nodes, and all replicate', () => {
    expect(checkView(seen, [statusOf('a'), statusOf('b')], names)).toEqual([]);
  });

  test.each([
    ['another leader', { ...seen, leader: 'b' }, [], ['the leader is a, according to the gateway b']],
    ['no leader', { ...seen, leader: null }, [], ['the leader is a, according to the gateway null']],
    ['an old term', { ...seen, term: 2 }, [], ['the term is 3, according to the gateway 2']],
    ['an unreachable node', { ...seen, unreachable: ['b'] }, [], ['the gateway cannot reach b']],
    ['two leaders', seen, [statusOf('b', { role: 'leader', writable: true })], ['2 writable leaders: a, b']],
    [
      'a broken stream',
      seen,
      [
        statusOf('b', {
          replication: [{ peer: 'a', upstream: { ...follow, status: 'stopped' }, downstream: null }],
        }),
      ],
      ['b receives from a: stopped', 'b sends to a: none'],
    ],
  ])('finds %s', (_, view, others, problems) => {
    expect(
      checkView(view, [statusOf('a'), ...(others.length === 0 ? [statusOf('b')] : others)], names),
    ).toEqual(problems);
  });

  test('finds a node that does not respond', () => {
    expect(checkView(seen, [statusOf('a')], names)).toEqual(['b does not respond']);
  });
});

import { readFile } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { useCluster } from '../../../support/cluster.js';
import { alsoOnTarantool2 } from '../../../support/needs.js';

const player = await readFile(new URL('shared-turns.lua', import.meta.url), 'utf8');

type Step = readonly [commit: object, code: string];

const commitOf = (gateway: string, code: string, more: object = {}): Step => [{ gateway, ...more }, code];
const repeat = (count: number, step: Step): readonly Step[] => Array.from({ length: count }, () => step);
const aGetsTurn = commitOf('a', 'READS_CHANGED', { is_stale: true });
const bWaits = commitOf('b', 'TURN_TAKEN');

const stories: Readonly<Record<string, readonly Step[]>> = {
  'is kept while calls follow, and handed over after the last': [
    aGetsTurn,
    ...repeat(50, commitOf('a', 'ok', { after_ms: 1 })),
    bWaits,
    commitOf('a', 'ok', { is_last: true }),
    commitOf('a', 'TURN_TAKEN'),
    commitOf('b', 'ok'),
  ],
  'ends after 400 commits': [
    aGetsTurn,
    bWaits,
    ...repeat(400, commitOf('a', 'ok')),
    commitOf('a', 'TURN_TAKEN'),
  ],
  'ends after a quarter of a second': [
    aGetsTurn,
    bWaits,
    ...repeat(24, commitOf('a', 'ok', { after_ms: 10 })),
    commitOf('a', 'TURN_TAKEN', { after_ms: 11 }),
  ],
  'ends soon if its gateway falls silent': [
    aGetsTurn,
    commitOf('a', 'ok'),
    commitOf('b', 'TURN_TAKEN', { after_ms: 49 }),
    commitOf('b', 'ok', { after_ms: 2 }),
  ],
  'goes to the gateways in the order of their first refusals': [
    aGetsTurn,
    bWaits,
    commitOf('c', 'TURN_TAKEN'),
    bWaits,
    commitOf('a', 'ok', { is_last: true }),
    commitOf('a', 'TURN_TAKEN'),
    ...repeat(2, commitOf('b', 'ok')),
    commitOf('b', 'ok', { is_last: true }),
    commitOf('a', 'TURN_TAKEN'),
    commitOf('c', 'ok', { is_last: true }),
    commitOf('a', 'ok'),
  ],
  'is not kept for a slow call': [
    commitOf('a', 'READS_CHANGED', { is_stale: true, is_slow: true }),
    bWaits,
    commitOf('a', 'ok', { is_slow: true }),
    commitOf('b', 'ok'),
  ],
};

describe('the shared turn of a gateway', alsoOnTarantool2, () => {
  const cluster = useCluster({ names: ['only'] });

  test.each(Object.entries(stories))('%s', async (_, steps) => {
    const commits = steps.map(([commit]) => commit);
    expect(await cluster().evaluate('only', player, commits)).toEqual(steps.map(([, code]) => code));
  });
});

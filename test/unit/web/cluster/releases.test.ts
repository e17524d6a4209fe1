import { expect, test } from 'vitest';
import { findDeviatingNodes } from '../../../../web/console/state/releases.js';
import { node } from './cluster-fixtures.js';

test('the reachable nodes that differ from most others are marked', () => {
  const nodes = [
    node('a', [], { declarationHash: null }),
    node('b', []),
    node('c', []),
    node('d', [], { packageVersion: '0.4.0', reachable: false }),
  ];
  expect(findDeviatingNodes(nodes, 'declarationHash')).toEqual(['a']);
  expect(findDeviatingNodes(nodes, 'packageVersion')).toEqual([]);
  expect(findDeviatingNodes([], 'packageVersion')).toEqual([]);
});

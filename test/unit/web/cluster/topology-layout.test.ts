import { describe, expect, test } from 'vitest';
import {
  type Canvas,
  type Point,
  layOutStreams,
  chooseCanvas,
  layOutNodes,
} from '../../../../web/console/state/topology-layout.js';
import { follow, node, topology } from './cluster-fixtures.js';

const overlap = (a: Point, b: Point, { nodeWidth, nodeHeight }: Canvas): boolean =>
  Math.abs(a.x - b.x) < nodeWidth && Math.abs(a.y - b.y) < nodeHeight;

describe.each(['wide', 'narrow'] as const)('on a %s screen', (screen) => {
  test.each([1, 2, 3, 5, 7])('%s nodes do not overlap and fit into the canvas', (count) => {
    const canvas = chooseCanvas(count, screen);
    const centres = layOutNodes(count, canvas);
    expect(centres).toHaveLength(count);
    for (const [index, centre] of centres.entries()) {
      expect(centre.x).toBeGreaterThanOrEqual(canvas.nodeWidth / 2);
      expect(centre.x).toBeLessThanOrEqual(canvas.width - canvas.nodeWidth / 2);
      expect(centre.y).toBeGreaterThanOrEqual(canvas.nodeHeight / 2);
      expect(centre.y).toBeLessThanOrEqual(canvas.height - canvas.nodeHeight / 2);
      for (const other of centres.slice(index + 1)) expect(overlap(centre, other, canvas)).toBe(false);
    }
  });
});

const leaders = [3, 5, 7].flatMap((count) =>
  Array.from({ length: count }, (_, index) => ({ names: 'abcdefg'.slice(0, count).split(''), index })),
);

test.each(leaders)(
  'on a wide screen, labels of the leader streams do not overlap: %j',
  ({ names, index }) => {
    const canvas = chooseCanvas(names.length, 'wide');
    const streams = layOutStreams(topology(names, { leader: { name: names[index] ?? '' } }), canvas);
    const labels = streams.flatMap(({ label }) => (label === null ? [] : [label]));
    const labelled = streams.filter(({ isFromLeader, label }) => isFromLeader && label !== null);
    expect(labelled.length).toBeGreaterThanOrEqual(names.length - 2);
    const text = { ...canvas, nodeWidth: 44, nodeHeight: 14 };
    for (const [at, label] of labels.entries()) {
      for (const other of labels.slice(at + 1)) expect(overlap(label, other, text)).toBe(false);
      for (const centre of layOutNodes(names.length, canvas)) {
        const both = {
          ...canvas,
          nodeWidth: (canvas.nodeWidth + 44) / 2,
          nodeHeight: (canvas.nodeHeight + 14) / 2,
        };
        expect(overlap(label, centre, both)).toBe(false);
      }
    }
  },
);

test.each([
  [['a', 'b', 'c'], true],
  [['a', 'b', 'c', 'd', 'e'], false],
])('on a narrow screen, the streams of %j have labels: %s', (names, hasLabels) => {
  const streams = layOutStreams(topology(names), chooseCanvas(names.length, 'narrow'));
  expect(streams.some(({ label }) => label !== null)).toBe(hasLabels);
});

describe('streams', () => {
  const names = ['a', 'b', 'c'];
  const canvas = chooseCanvas(3, 'wide');
  const between = (from: string, to: string, of = topology(names)) =>
    layOutStreams(of, canvas).find((stream) => stream.from === from && stream.to === to);

  test('connect each pair in both directions, side by side', () => {
    expect(layOutStreams(topology(names), canvas)).toHaveLength(6);
    expect(between('a', 'b')?.start).not.toEqual(between('b', 'a')?.end);
  });

  test('have the lag that the receiver reports, and are marked if they come from the leader', () => {
    expect(between('a', 'b')).toMatchObject({ state: 'follows', lag: 0.001, isFromLeader: true });
    expect(between('b', 'a')).toMatchObject({ isFromLeader: false });
  });

  test('between followers are minor if there are more than 3 nodes', () => {
    const of = topology(['a', 'b', 'c', 'd', 'e']);
    expect([between('a', 'b', of)?.isMinor, between('b', 'c', of)?.isMinor]).toEqual([false, true]);
    expect(between('b', 'c')?.isMinor).toBe(false);
  });

  test('to an unreachable node have the status that the sender reports', () => {
    const stopped = { status: 'stopped', lagSeconds: null, message: 'closed' };
    const dead = node('b', [], { role: 'UNREACHABLE', reachable: false });
    const sender = node('a', [], {
      replication: [{ peer: 'b', upstream: { ...stopped, status: 'disconnected' }, downstream: stopped }],
    });
    const state = topology(['a', 'b'], { nodes: [sender, dead] });
    expect(between('a', 'b', state)).toMatchObject({ state: 'broken', lag: null });
    expect(between('b', 'a', state)).toMatchObject({ state: 'broken', lag: null });
  });

  test('between two unreachable nodes are unknown', () => {
    const state = topology(names, { nodes: [node('a', []), node('b', []), node('c', [])] });
    expect(between('b', 'c', state)).toMatchObject({ state: 'unknown' });
  });

  test('that are joining have the state "other"', () => {
    const joining = { peer: 'a', upstream: { ...follow(), status: 'sync' }, downstream: null };
    const state = topology(['a', 'b'], { nodes: [node('a', []), node('b', [], { replication: [joining] })] });
    expect(between('a', 'b', state)).toMatchObject({ state: 'other', lag: null });
  });
});

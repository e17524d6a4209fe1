import { expect, test } from 'vitest';
import { WaitTracker } from '../../../src/admin/waits.js';

const node = { text: 'a node', timeoutMs: 10_000 };
const gateway = { text: 'a gateway', timeoutMs: 10_000 };

test('each wait times out by its own start, which a break resets', () => {
  const waits = new WaitTracker(() => {});
  expect(waits.update([node], 0)).toEqual([]);
  expect(waits.update([node, gateway], 9_999)).toEqual([]);
  expect(waits.update([node, gateway], 10_000)).toEqual([node]);
  expect(waits.update([gateway], 11_000)).toEqual([]);
  expect(waits.update([node, gateway], 20_000)).toEqual([gateway]);
});

test('a long wait is reported once, and a short one never', () => {
  const reports: string[] = [];
  const waits = new WaitTracker((text) => reports.push(text));
  waits.update([node, gateway], 0);
  waits.update([node, gateway], 2_999);
  waits.update([node], 3_000);
  waits.update([node], 4_000);
  expect(reports).toEqual(['Waiting for a node, at most 10 s']);
});

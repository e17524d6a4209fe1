import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import { getQueueLength } from '../../../src/base/queues.js';
import { SubscriberQueue } from '../../../src/records/store/changes/subscriber-queue.js';
import { Pacer } from '../../../src/records/store/live/pacer.js';

test('the runs of closed live queries leave their queue', async () => {
  const pacer = new Pacer({
    clock: systemClock,
    countOrdinaryOperations: () => 0,
    maxRoundWeight: 1,
    maxRunningJobs: 1,
  });
  const started: string[] = [];
  const add = (owner: string, onRun = () => {}) =>
    pacer.add({
      owner,
      weight: 1,
      async run() {
        started.push(owner);
        onRun();
      },
    });

  const leavers = [add('ann'), add('ann'), add('bob')];
  const lastRun = new Promise<void>((resolve) => void add('bob', resolve));
  for (const leave of leavers) leave();
  expect(getQueueLength('live')).toBe(1);
  await lastRun;
  expect(started).toEqual(['bob']);
});

test('subscribers that have left delay no other', async () => {
  const queue = new SubscriberQueue();
  for (let index = 0; index < 100; index++) void queue.wait(50, () => true);
  void queue.wait(1, () => false);
  await setImmediate();
  expect(getQueueLength('changes')).toBe(0);
});

import { expect, test } from 'vitest';
import { type Paint, paintWithoutColors } from '../../../../src/base/terminal.js';
import { findEvents, renderTimeline } from '../../../../tools/chaos/timeline.js';
import { createRun, injected } from './run-fixture.js';

const mark: Paint = (style, text) => (style === 'dim' ? text : `<${style}>${text}`);

test('The timeline has the events of the first fault in order, in milliseconds since the signal', async () => {
  const run = await createRun(
    {},
    { faults: [injected(10_000, {}, { recoveredAt: 11_000 }), injected(12_000)] },
  );
  expect(renderTimeline(findEvents(run), paintWithoutColors)).toBe(
    `
      ms  event
      +0  SIGKILL for the leader, a
      +1  subscribers receive LOST: no leader in term 6
     +14  subscribers receive ELECTED: b in term 7
  +1,000  a is started again
  +1,800  all nodes replicate
  +2,000  writes are acknowledged again: write gap of 2000 ms
`.slice(1, -1),
  );
});

test('The timeline highlights the fault and the recovery', async () => {
  const text = renderTimeline(findEvents(await createRun()), mark);
  expect(text).toContain('+0  <red>SIGKILL for the leader');
  expect(text).toContain('+14  <green>subscribers receive ELECTED');
  expect(text).toContain('+1  subscribers receive LOST');
});

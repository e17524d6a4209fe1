import { createContext, runInContext } from 'node:vm';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { MovedTime } from '../../../src/testing/moved-time.js';
import { shiftDate } from '../../../src/testing/shift-date.js';

/** Returns a function that evaluates code in a new realm, whose real time is in 1970 and whose shifted time is 2040-03-04T23:00:00Z. */
function createShiftedRealm(): (code: string) => unknown {
  const context = createContext();
  const realm = runInContext('Date.now = () => 1000; globalThis', context);
  shiftDate(realm, () => Date.parse('2040-03-04T23:00:00Z') - 1000);
  return (code) => runInContext(code, context);
}

const evaluate = createShiftedRealm();
const yearFormat = `new Intl.DateTimeFormat('en', { year: 'numeric', timeZone: 'UTC' })`;

test.for<[string, unknown]>([
  ['Date.now()', Date.parse('2040-03-04T23:00:00Z')],
  ['new Date().toISOString()', '2040-03-04T23:00:00.000Z'],
  ['Date().includes("2040")', true],
  ['new (class extends Date { year = this.getUTCFullYear() })().year', 2040],
  [`${yearFormat}.format()`, '2040'],
  [`${yearFormat}.formatToParts()[0].value`, '2040'],
  ['Temporal.Now.instant().toString()', '2040-03-04T23:00:00Z'],
  ['Temporal.Now.zonedDateTimeISO("UTC").hour', 23],
  ['Temporal.Now.plainDateTimeISO("UTC").toString()', '2040-03-04T23:00:00'],
  ['Temporal.Now.plainDateISO("UTC").toString()', '2040-03-04'],
  ['Temporal.Now.plainTimeISO("UTC").toString()', '23:00:00'],
])('%s has the shifted time', ([code, expected]) => {
  expect(evaluate(code)).toBe(expected);
});

test.for<[string, unknown]>([
  ['new Date(0).getTime()', 0],
  ['new Date(undefined).getTime()', NaN],
  ['Date.UTC(1970, 0, 2)', 86_400_000],
  ['new Date() instanceof Date && new Date().constructor === Date', true],
  [`${yearFormat}.format(0)`, '1970'],
])('%s is as without a shift', ([code, expected]) => {
  expect(evaluate(code)).toBe(expected);
});

test('a period of the moved time has exactly the changes that are shown in it', async () => {
  const ms = fc.nat({ max: 5 });
  const moves = fc.array(fc.record({ pauseMs: ms, stepMs: ms }), { maxLength: 4 });
  const hasSameChanges = fc.property(moves, fc.nat({ max: 45 }), (drawnMoves, boundMs) => {
    let nowMs = 0;
    const time = new MovedTime(() => nowMs);
    for (const { pauseMs, stepMs } of drawnMoves) {
      nowMs += pauseMs;
      time.advance(stepMs);
    }

    const bound = new Date(boundMs);
    for (let realMs = 0; realMs < 25; realMs += 1) {
      const real = new Date(realMs);
      expect(real >= time.toFirstReal(bound)).toBe(time.fromReal(real) >= bound);
      expect(real <= time.toLastReal(bound)).toBe(time.fromReal(real) <= bound);
    }
  });
  await fc.assert(hasSameChanges);
});

import * as fc from 'fast-check';
import { assertEnumType } from 'graphql';
import { expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../../src/graphql/build-schema.js';
import { computePeriodNumber, formatPeriod } from '../../../../src/records/values/periods.js';
import { findTimeZoneOffsets } from '../../../../src/records/values/zone-offsets.js';
import { findPeriodRange, formatPeriodIndex, toPeriodIndex } from '../../../../web/console/state/periods.js';
import { namePeriod } from '../../../support/calendar.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { declare } from '../../../support/spaces.js';

const anyPeriod = fc.constantFrom('hour', 'day', 'week', 'month', 'quarter', 'year');
const newYear = fc.integer({ min: 1900, max: 2099 }).map((year) => Date.UTC(year) / 1_000);
const distance = fc.oneof(
  ...[3_600, 90_000, 400_000].map((max) => fc.integer({ min: -max, max })),
  fc.integer({ min: -1e9, max: 0 }),
);

test.for([
  'Europe/Berlin',
  'America/Boa_Vista',
  'Australia/Lord_Howe',
  'Africa/Casablanca',
  'Pacific/Chatham',
])(
  'gateway and console have the periods of Intl in %s, also beside each change of its offset',
  async (timeZone) => {
    const offsets = findTimeZoneOffsets(timeZone) ?? [];
    const change = fc.constantFrom(...offsets.filter((_, at) => at % 2 === 1));
    await fc.assert(
      fc.property(fc.oneof(change, newYear), distance, anyPeriod, (seconds, beside, period) => {
        const nameAt = (ms: number) =>
          String(
            formatPeriod(computePeriodNumber(new Date(ms).toISOString(), period, offsets), period, offsets),
          );
        const time = new Date(1_000 * (seconds + beside));
        const name = nameAt(time.getTime());
        expect(name).toBe(namePeriod(time.toISOString(), period, timeZone));

        const { start, end } = findPeriodRange(name, period, timeZone);
        const edges = [start, end].flatMap((edge) => [edge.getTime() - 1, edge.getTime()]);
        expect(edges.map((edge) => nameAt(edge) === name)).toEqual([false, true, true, false]);
        return period === 'hour' || formatPeriodIndex(toPeriodIndex(name, period), period, timeZone) === name;
      }),
      { seed: 40, numRuns: 500 },
    );
  },
);

test('the name of a period gives way to the present and former names of fields', () => {
  const fields = fieldsOf('id:unsigned at:datetime at_hour:integer week:string term:string', {
    at: { renamed_from: 'seen' },
    week: { renamed_from: 'at_week' },
    term: { renamed_from: 'seen_quarter' },
  });
  const keys = assertEnumType(buildGatewaySchema(declare({ visits: { fields } })).getType('VisitGroupField'));
  const names = ['AT_HOUR_', 'AT_WEEK_', 'AT_WEEK', 'SEEN_QUARTER'];
  expect(names.map((name) => keys.getValue(name)?.value)).toEqual(['AT_HOUR_', 'AT_WEEK_', 'WEEK', 'TERM']);
});

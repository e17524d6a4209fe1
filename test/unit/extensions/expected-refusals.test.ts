import { expect, test } from 'vitest';
import { getRowClass } from '../../../src/records/model/row.js';
import { findField, findSpace } from '../../../src/records/model/space.js';
import { expectsRefusal } from '../../../src/records/store/transaction/expected-refusals.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { declare } from '../../support/spaces.js';

const promos = findSpace(
  'promos',
  declare({
    promos: {
      fields: fieldsOf('id:unsigned used:unsigned allowed:unsigned? kind:string', { used: { max: 100 } }),
      checks: {
        within_limit: {
          or: [{ kind: { in: ['staff', 'test'] } }, { not: { used: { gt: { field: 'allowed' } } } }],
        },
      },
    },
  }),
);

test.each([
  { used: 10, allowed: 10, kind: 'plain', isRefused: false },
  { used: 11, allowed: 10, kind: 'plain', isRefused: true },
  { used: 11, allowed: 10, kind: 'staff', isRefused: false },
  { used: 11, allowed: null, kind: 'plain', isRefused: false },
  { used: 101, allowed: null, kind: 'plain', isRefused: true },
  { used: -1, allowed: 10, kind: 'plain', isRefused: true },
])('$used of $allowed uses of a $kind code: $isRefused', ({ used, allowed, kind, isRefused }) => {
  const PromoRow = getRowClass(promos);
  const stored = new PromoRow([1, 0, allowed, kind]);
  expect(expectsRefusal(promos, stored, new Map([[findField('used', promos), used]]))).toBe(isRefused);
});

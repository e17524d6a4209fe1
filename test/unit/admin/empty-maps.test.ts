import { expect, test } from 'vitest';
import { restoreEmptyMaps } from '../../../src/admin/release/empty-maps.js';

/** `empty` stands where config.yaml has `{}`. A space and a field are named like keys of rules. */
const declare = (empty: unknown) => ({
  update: {
    read: { or: [{ notes: empty }, { not: { owner: empty } }] },
    remove: { notes: empty, id: { in: [] } },
    removed: [],
    derived: { open: { count: 'notes', filter: { tags: empty } } },
    fields: [{ name: 'read', write: { notes: empty }, transitions: { add: [] } }],
  },
});

test('the empty maps of rules and derived fields come back from a node, and empty lists stay', () => {
  expect(restoreEmptyMaps(declare([]))).toStrictEqual(declare({}));
  expect(restoreEmptyMaps(declare({}))).toStrictEqual(declare({}));
});

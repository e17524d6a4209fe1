import { expect, test } from 'vitest';
import { parsePassedFilter } from '../../../src/extensions/database/inputs.js';
import { printSpaceTypes } from '../../../src/extensions/space-types.js';
import { findSpace } from '../../../src/records/model/space.js';
import { parseFilter } from '../../../src/records/query/parse-filter.js';
import { leaderMode } from '../../../src/records/query/read-mode.js';
import { Access } from '../../../src/records/store/access.js';
import { declare } from '../../support/spaces.js';

/* `search` in own operations, which GraphQL does not check. */

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'owner', type: 'string' },
  { name: 'text', type: 'string', read: { owner: { claim: 'sub' } } },
];
const spaces = declare({ notes: { search: ['text'], fields } });
const notes = findSpace('notes', spaces);

test('a search is a text', () => {
  expect(printSpaceTypes(spaces)).toContain('search?: string;');
  expect(parsePassedFilter(notes, { search: ' night ' }, spaces)).toEqual({
    $search: { fields: ['text'], text: 'night' },
  });
  expect(() => parsePassedFilter(notes, { search: { contains: 'night' } }, spaces)).toThrow(
    'search must be a string',
  );
});

test('a search in a field that a rule hides is refused', () => {
  const access = new Access({ spaces }, { subject: 'ann', permissions: new Set(), claims: { sub: 'ann' } });
  const filter = parseFilter(notes, { not: { search: 'night' } });
  expect(() => access.restrictRead({ kind: 'count', space: notes, filter, mode: leaderMode })).toThrow(
    'Note.text needs a token for which the rule',
  );
});

import { expect, test } from 'vitest';
import { findSpace } from '../../../src/records/model/space.js';
import { noRow } from '../../../src/records/query/filter.js';
import { parseFilter } from '../../../src/records/query/parse-filter.js';
import { buildRuleFilter } from '../../../src/records/query/rule-filter.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };

test.each([
  { team: { id: { gt: 0 } } },
  { id: { ne: 0 } },
  { id: { in: ['0', 1] } },
  { id: { gt: -1 } },
  { id: { lte: -1 } },
])('the rule %j means the same as that filter', (read) => {
  const spaces = declare({
    teams: { fields: [id] },
    notes: { read, fields: [id, { name: 'team_id', type: 'unsigned', references: 'teams' }] },
  });
  const notes = findSpace('notes', spaces);
  expect(notes.ruleMistakes).toEqual([]);

  const rule = notes.rules.get('spaces.notes.read') ?? false;
  const scope = { spaces, permissions: new Set<string>(), claims: {}, isSelectOnly: false };
  expect(buildRuleFilter(rule, notes, scope)).toEqual(parseFilter(notes, read, spaces));
});

test('an empty claim does not match the rows with empty bytes', () => {
  const read = { secret: { claim: 'secret' } };
  const spaces = declare({ notes: { read, fields: [id, { name: 'secret', type: 'varbinary' }] } });
  const notes = findSpace('notes', spaces);
  const rule = notes.rules.get('spaces.notes.read') ?? true;
  const scope = { spaces, permissions: new Set<string>(), claims: { secret: '' }, isSelectOnly: false };
  expect(buildRuleFilter(rule, notes, scope)).toBe(noRow);
});

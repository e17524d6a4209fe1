import { expect, test } from 'vitest';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { findSpace } from '../../../src/records/model/space.js';
import { parseNewRow } from '../../../src/records/query/inputs.js';

const parseField = (keys: object) =>
  parseDeclaration({
    notes: {
      fields: [
        { name: 'id', type: 'unsigned' },
        { name: 'text', type: 'string', ...keys },
      ],
    },
  });

test.each([
  { type: 'decimal', pattern: '^1' },
  { type: 'uuid', collation: 'unicode_ci' },
  { type: 'integer', values: ['A'] },
  { type: 'boolean', max: 1 },
])('the problem of %j is its type, and not a reference', (keys) => {
  expect(parseField(keys).problems).toEqual([expect.stringMatching(/for strings.* only$/)]);
});

test('a field that a new row lacks is required', () => {
  const notes = findSpace('notes', parseField({}).spaces);
  expect(() => parseNewRow(notes, {}, 'note')).toThrow('note.text is required');
});

test.each(['/^a$/', '/[a-z]+/gi', '#^a$#', '"^a$"', String.raw`^\\d+$`, '\ba\b'])(
  'the pattern %j gets a warning',
  (pattern) => {
    expect(parseField({ pattern })).toMatchObject({
      problems: [],
      warnings: [expect.stringContaining('spaces.notes.fields[1].pattern: ')],
    });
  },
);

test.each(['^/a/$', '/', '[/]a/', '/api/users', String.raw`\b\d`, String.raw`^C:\\data`])(
  'the pattern %j gets no warning',
  (pattern) => {
    expect(parseField({ pattern })).toMatchObject({ problems: [], warnings: [] });
  },
);

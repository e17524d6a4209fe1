import { expect, test } from 'vitest';
import { findSpace } from '../../../src/records/model/space.js';
import { formatClipboardCell } from '../../../web/console/state/copied-text.js';
import { read } from '../import-export/read/reading.js';
import { personSpace, spaces } from './console-spaces.js';

const { fields } = personSpace();

test.each([
  ['name', '=HYPERLINK("x")', `'=HYPERLINK("x")`],
  ['name', 'a\t=1', '"a\t=1"'],
  ['name', '"Bo" B', '"""Bo"" B"'],
  ['name', 'x'.repeat(150), 'x'.repeat(150)],
  ['name', '', '""'],
  ['salary', -5, '-5'],
  ['hiredAt', null, ''],
])('the %s %j is copied as %j', (name, value, text) => {
  const copied = fields
    .filter((field) => field.name === name)
    .map((field) => formatClipboardCell({ id: '1', [name]: value }, field));
  expect(copied).toEqual([text]);
});

test.each(["'=1", '#HIDDEN', '＝1'])(
  'a copied row named %s pastes back equal, without its hidden salary',
  async (name) => {
    const columns = personSpace('salaries:read').fields;
    const hiredAt = '2026-01-31T12:00:00.000Z';
    const row = { id: '1', name, isActive: false, hiredAt, departmentId: '77', department: { title: '21' } };
    const lines = [
      columns.map((field) => field.name),
      columns.map((field) => formatClipboardCell(row, field)),
    ];
    const { values } = await read(
      findSpace('people', spaces),
      lines.map((line) => line.join('\t')).join('\n'),
      { apostrophes: 'remove' },
    );
    expect(values).toEqual([[1, name, undefined, false, null, hiredAt, 77]]);
  },
);

import { expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { describeSpaces } from '../../../src/records/api/description.js';
import {
  beginsWithHeader,
  findOverwrittenFields,
  readFirstLineCells,
  guessFields,
  isHeader,
  prependHeaderLine,
  prependIdColumn,
} from '../../../web/console/view/import-export/pasted-rows.js';
import { spaces } from '../../support/spaces.js';

const fields = describeSpaces({ spaces, schema: buildGatewaySchema(spaces) }, { has: () => true }).flatMap(
  (space) => space.fields,
);

test.each([
  ['a\tb\r\nc\td\te', ['a', 'b']],
  ['\n\n\ta\t\n', ['', 'a', '']],
  ['"two\nlines\t""x"""\t5" disk\n', ['"two\nlines\t""x"""', '5" disk']],
  ['', ['']],
])('the first cells of %j', (text, cells) => expect(readFirstLineCells(text)).toEqual(cells));

test.each([
  [['Name', 'SALARY ', 'Remark'], true],
  [['id;name'], true],
  [['Ann', 'Position', '5'], false],
  [['', ''], false],
])('%j is a header: %s', (cells, expected) => expect(isHeader(cells, fields)).toBe(expected));

test.each([
  [['Ann', 'Clerk', '5'], 'name,position,salary'],
  [['7', 'Ann'], 'id,name'],
  [['2', '4.49'], 'id,salary'],
  [['2', '21', '3', '4'], 'id,name,position,salary'],
  [['', 'Ann', 'Clerk', '5', 'more'], 'id,name,position,salary,'],
])('%j has the columns %s', (cells, names) => expect(guessFields(cells, fields).join()).toBe(names));

test('a column without a field is skipped by a name of its own', () => {
  expect(prependHeaderLine('1\tx\t5', ['id', '', 'salary'])).toEqual({
    text: 'id\t#2\tsalary\n1\tx\t5',
    skipped: ['#2'],
  });
});

test.each([
  ['Clerk\t5\nCook\t6', 'position', ['position', 'salary']],
  ['2\t5', 'salary', null],
  ['2\t5', 'id', null],
])('%j on a cell of %s covers %j', (text, name, covered) =>
  expect(findOverwrittenFields(text, fields, name)).toEqual(covered),
);

test('a single line is no header', () => expect(beginsWithHeader('Name\n', fields)).toBe(false));

test('empty lines and line breaks in cells do not shift values to other rows', () => {
  expect(prependIdColumn('\r\n"a\nb"\r\n\r\nc\t\r\n', ['1', '2', '3', '=4', '5'])).toBe(
    `1\t\n2\t"a\nb"\n3\t\n'=4\tc\t`,
  );
});

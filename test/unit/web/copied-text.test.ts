import { expect, test } from 'vitest';
import { copiedCell } from '../../../web/console/state/copied-text.js';
import { personSpace } from './console-spaces.js';

const { fields } = personSpace();

test.each([
  ['name', '=HYPERLINK("x")', `'=HYPERLINK("x")`],
  ['name', 'a\t=1', '"a\t=1"'],
  ['name', '"Bo" B', '"""Bo"" B"'],
  ['name', 'x'.repeat(150), 'x'.repeat(150)],
  ['salary', -5, '-5'],
  ['hiredAt', null, ''],
])('the %s %j is copied as %j', (name, value, text) => {
  const copied = fields
    .filter((field) => field.name === name)
    .map((field) => copiedCell({ id: '1', [name]: value }, field));
  expect(copied).toEqual([text]);
});

import { assert, constantFrom, property, string } from 'fast-check';
import { expect, test } from 'vitest';
import {
  escapeText,
  hiddenMarker,
  incompleteMarker,
  unescapeText,
} from '../../../src/import-export/markers.js';

test.each(['=1+1', '+49 30', '-x', '@SUM(A1)', '\t1', ' =1', '＝1', '#HIDDEN', '#INCOMPLETE x', "'=1"])(
  '%j gets an apostrophe',
  (text) => expect(escapeText(text)).toBe(`'${text}`),
);

test.each(['', "'t Hooft", 'a=b', '#1', '#HIDDEN gem'])('%j stays as it is, in both directions', (text) => {
  expect([escapeText(text), unescapeText(text)]).toEqual([text, text]);
});

test('every text comes back equal, and no cell is a marker', async () => {
  const unit = constantFrom("'", '=', '-', ' ', '\t', '\n', 'a', hiddenMarker, incompleteMarker);
  await assert(
    property(string({ unit, maxLength: 4 }), (text) => {
      const cell = escapeText(text);
      expect(unescapeText(cell)).toBe(text);
      expect(cell === hiddenMarker || cell.startsWith(incompleteMarker)).toBe(false);
    }),
  );
});

import { expect, test } from 'vitest';
import { findGapToBracket, isNameUnfinished } from '../../../web/typing-rules.js';

/** `|` marks the cursor. */
const toEditorText = (marked: string) => ({ text: marked.replace('|', ''), cursor: marked.indexOf('|') });

test.each([
  ['{ sal|', ['salary'], true],
  ['{ employee|', ['employees', 'employee'], false],
  ['(id: $id|', ['$ids', '$id'], false],
  ['employees(|', ['first'], false],
  ['(first: 2|', ['after'], false],
])('Enter at %s with the hints %j completes a name: %s', (marked, hints, expected) => {
  expect(isNameUnfinished(toEditorText(marked), hints)).toBe(expected);
});

test.each([
  ['{\n  a {\n    |\n  }\n}', '}', '{\n  a {\n  }\n}'],
  ['a(\n  b: "(#"|\n)', ')', 'a(\n  b: "(#")'],
  ['[[1|]]', ']', '[[1]]'],
])('a bracket that is typed at %j is not doubled', (marked, key, expected) => {
  const { text, cursor } = toEditorText(marked);
  const gap = findGapToBracket({ text, cursor }, key);
  expect(text.slice(0, gap?.start) + text.slice(gap?.end)).toBe(expected);
});

test.each(['{ a { b |\n}', '{ # note |\n}', '{ a(b: "| }") }', '{ a(b: """\n|\n}""") }', '{ | a }'])(
  'a brace that is typed at %j is inserted',
  (marked) => expect(findGapToBracket(toEditorText(marked), '}')).toBeNull(),
);

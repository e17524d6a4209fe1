import { expect, test } from 'vitest';
import { renderChange } from '../../../src/cli/history/change-text.js';
import { Row } from '../../../src/records/model/row.js';
import { spaceWith } from '../spaces/declared.js';

const space = spaceWith({ name: 'note', type: 'string', is_nullable: true });

test.each([
  ['a', 'updated 3  note: "a" -> null'],
  [null, 'updated 3  (the log has no changed value, as after erase)'],
])('an update from %j to null is printed as %s', (note, text) => {
  const change = { kind: 'UPDATED', id: '3', previous: new Row([3, note]), row: new Row([3, null]) } as const;
  expect(renderChange(space, change)).toBe(text);
});

import { expect, test } from 'vitest';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';

test('a key with the name of a member of Object is reported as unknown', () => {
  const { problems } = parseDeclaration({
    rooms: { fields: [{ name: 'id', type: 'unsigned' }], constructor: 1 },
  });
  expect(problems).toEqual([expect.stringContaining('rooms.constructor: is unknown')]);
});

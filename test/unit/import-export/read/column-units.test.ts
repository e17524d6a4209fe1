import { expect, test } from 'vitest';
import { spaceWith } from '../../spaces/declared.js';
import { read } from './reading.js';

const space = spaceWith({ name: 'price', type: 'decimal' });

test('an amount in a second currency is refused', async () => {
  const { messages } = await read(space, 'id,price\n1,$5.00\n2,6.00\n3,¥100\n4,$7');
  expect(messages).toEqual([expect.stringMatching(/^4 price: "¥100" is not in \$/)]);
});

test.each([
  ['number', '52%', '0.52', '3 price: "0.52" has no percent sign'],
  ['fraction', '7', '7 %', '3 price: "7 %" has a percent sign'],
] as const)('with --percent %s, %s above %s is refused', async (percent, first, second, message) => {
  const { messages } = await read(space, `id,price\n1,${first}\n2,${second}`, { percent });
  expect(messages).toEqual([expect.stringContaining(message)]);
});

test('a zero needs no percent sign', async () => {
  const { messages } = await read(space, 'id,price\n1,0\n2,52%\n3,0.00', { percent: 'number' });
  expect(messages).toEqual([]);
});

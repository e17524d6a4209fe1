import { Decimal } from 'decimal.js';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { useCluster } from '../../support/cluster.js';

const node = 'instance001';
const cluster = useCluster({ names: [node] });

const printAll = `
  local decimal, type = require('decimal'), require('records.values.types').decimal
  return require('fun').iter(...):map(function(text)
      return {type.text(decimal.new(text)), type.key(decimal.new(text))}
  end):totable()`;

/** Decimals that every version of Tarantool has. Older versions print 0e2 as 000. */
const decimalArbitrary = fc
  .record({
    amount: fc.oneof(fc.bigInt(-20n, 20n), fc.bigInt(-(10n ** 18n), 10n ** 18n)),
    exponent: fc.integer({ min: -37, max: 18 }),
  })
  .filter(({ amount, exponent }) => amount !== 0n || exponent <= 0);

test('a node prints a decimal without an exponent, whatever its version of Tarantool', async () => {
  const decimals = await fc.sample(decimalArbitrary, { numRuns: 500 });
  const texts = decimals.map(({ amount, exponent }) => `${amount}e${exponent}`);
  const printed = await cluster().evaluate(node, printAll, texts);

  const expected = decimals.map(({ amount, exponent }) => {
    const number = new Decimal(`${amount}e${exponent}`);
    return [number.toFixed(Math.max(0, -exponent)), number.toFixed()];
  });
  expect(printed).toEqual(expected);
});

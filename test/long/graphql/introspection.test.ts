import { buildClientSchema, getIntrospectionQuery, type IntrospectionQuery } from 'graphql';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import { declare } from '../../support/spaces.js';
import { startGateway, type GatewayUnderTest } from '../../contract/http/gateway-under-test.js';

/* The largest declaration that is promised: docs/limits.md#declarations. */

const letter = (index: number): string => String.fromCodePoint(97 + index);
const fields = [
  { name: 'id', type: 'unsigned' },
  ...Array.from({ length: 19 }, (_, index) => ({
    name: `field_${letter(index)}`,
    type: 'string',
    index: true,
  })),
];
const declared = Object.fromEntries(
  Array.from({ length: 100 }, (_, index) => [
    `things_${letter(index % 26)}${letter(Math.floor(index / 26))}s`,
    { fields },
  ]),
);

/** Stands still during a test, so that a slow machine gains no tokens. */
let now = 0;
let gateway: GatewayUnderTest;
beforeAll(async () => {
  gateway = await startGateway({
    spaces: declare(declared),
    settings: { rateLimit: 100 },
    clock: { ...systemClock, now: () => now },
  });
});
afterAll(() => gateway.stop());

const everything = {
  specifiedByUrl: true,
  directiveIsRepeatable: true,
  schemaDescription: true,
  inputValueDeprecation: true,
  oneOf: true,
};

test.each([
  ['codegen and GraphiQL', getIntrospectionQuery(everything)],
  ['Playground and Relay', getIntrospectionQuery({ descriptions: false })],
])('%s read the schema of 100 spaces with 20 fields, and can send the next request', async (_, query) => {
  now += 1_000;
  const { status, body } = await gateway.post(query);
  expect(body.errors).toBeUndefined();
  expect(status).toBe(200);
  const read: IntrospectionQuery = Object(body.data);
  expect(Object.keys(buildClientSchema(read).getQueryType()?.getFields() ?? {}).length).toBeGreaterThan(200);
  expect((await gateway.post('{ __typename }')).status).toBe(200);
});

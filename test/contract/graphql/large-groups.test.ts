import { expect, test } from 'vitest';
import { FakeRecords, type Row } from '../../support/fakes/fake-records.js';
import { declare } from '../../support/spaces.js';
import { startGateway } from '../http/gateway-under-test.js';
import { overSocket } from '../http/transports.js';

const spaces = declare({
  notes: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'text', type: 'string', max: 10_000 },
      { name: 'weight', type: 'number' },
    ],
  },
});

function start(notes: readonly Row[]) {
  const rows = new FakeRecords(spaces, { notes });
  return startGateway({ spaces, rows, settings: { requestTimeoutMs: 30_000 } });
}

/** 4 MB of different strings. */
const longNotes = Array.from({ length: 500 }, (_, at) => [at + 1, String(at).padEnd(8_000, 'x'), at]);
const aliases = (count: number, field: string) =>
  Array.from({ length: count }, (_, at) => `a${at}: ${field}`).join(' ');

test.each([
  ['keys', 'groups(by: [TEXT], first: 1) { count }'],
  ['maximums', 'groups(by: [WEIGHT], first: 1) { max { text } }'],
])('the %s of all aliases of groups count for one limit', async (_, field) => {
  await using gateway = await start(longNotes);
  expect((await gateway.post(`{ notes { ${aliases(3, field)} } }`)).body.errors).toBeUndefined();
  const { body } = await gateway.post(`{ notes { ${aliases(30, field)} } }`);
  expect(body.errors?.[0]?.extensions).toMatchObject({ code: 'LIMIT_EXCEEDED', limit: 'groupBytes' });
});

test.each(['query', 'query @live'])('the groups of a %s count for the size of its response', async (kind) => {
  await using gateway = await start(longNotes);
  const transport = overSocket(gateway);
  const query = `${kind} { notes { groups(by: [TEXT], first: 500) { by { ${aliases(9, 'text')} } } } }`;
  const { results } = transport.listen({ query });
  await expect.poll(() => results.length, { timeout: 20_000 }).toBe(1);
  transport.dispose();
  expect(results[0]?.errors).toMatchObject([{ extensions: { limit: 'responseBytes' } }]);
});

test('a sum beyond the range of a float fails only its own fields', async () => {
  await using gateway = await start([1, 2, 3].map((id) => [id, 'a', 1e308]));
  const { body } = await gateway.post(
    '{ notes { groups { count sum { weight } average { weight } max { weight } } } }',
  );
  expect(body.data).toEqual({
    notes: {
      groups: [{ count: 3, sum: { weight: null }, average: { weight: null }, max: { weight: 1e308 } }],
    },
  });
  const error = { extensions: { code: 'LIMIT_EXCEEDED', limit: 'floatSum' } };
  expect(body.errors).toMatchObject([error, error]);
});

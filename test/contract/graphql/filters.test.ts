import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { createRecords, spaces } from '../../support/library.js';
import { type GatewayUnderTest, startGateway } from '../http/gateway-under-test.js';

let gateway: GatewayUnderTest;
beforeAll(async () => {
  gateway = await startGateway({ spaces, rows: createRecords() });
});
afterAll(() => gateway.stop());

test.each(['totalCount', 'unknown'])(
  'a variable of 10,000 levels is refused, with the field %s',
  async (field) => {
    const query = `query ($f: CopyFilter) { copies(filter: $f) { ${field} } }`;
    const response = await fetch(`${gateway.url}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: `{"query":"${query}","variables":{"f":${'{"not":'.repeat(10_000)}{}${'}'.repeat(10_000)}}}`,
    });
    expect(await response.json()).toMatchObject({
      errors: [{ extensions: { code: 'LIMIT_EXCEEDED', limit: 'variableDepth' } }],
    });
  },
);

/** The first result of a subscription, or its errors. */
function firstOf(args: string): Promise<unknown> {
  const client = createClient({ url: gateway.socketUrl, webSocketImpl: WebSocket, retryAttempts: 0 });
  onTestFinished(() => client.dispose());
  const events = client.iterate({ query: `subscription { copyChanged(${args}) { id kind } }` });
  return events.next().then(
    ({ value }) => value,
    (errors: unknown) => ({ errors }),
  );
}

test('a subscription follows one row by its id', async () => {
  const { body } = await gateway.post('{ copies { changesCursor } }');
  for (const id of ['new:1', 'a%3A1:2'])
    await gateway.post(`mutation { removeCopy(input: {id: "${id}"}) { bookmark } }`);
  expect(
    await firstOf(`after: "${Object(body.data).copies.changesCursor}", filter: {id: {in: ["a%3A1:2"]}}`),
  ).toEqual({
    data: { copyChanged: { id: 'a%3A1:2', kind: 'REMOVED' } },
  });
});

test('a subscription refuses a relation, and says what to use', async () => {
  expect(await firstOf('filter: {not: {book: {}}}')).toMatchObject({
    errors: [
      {
        message: expect.stringContaining('filter by bookId'),
        extensions: { code: 'BAD_USER_INPUT', field: 'filter.not.book' },
      },
    ],
  });
});

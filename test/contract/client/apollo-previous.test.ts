import { ApolloClient, gql, InMemoryCache } from '@apollo/client';
import { GraphQLWsLink } from '@apollo/client/link/subscriptions';
import { firstValueFrom } from 'rxjs';
import { expect, onTestFinished, test } from 'vitest';
import { createApolloClient, createSocketClient } from '../../support/clients.js';
import { recordsWith, spaces } from '../http/departments.js';
import { startGateway } from '../http/gateway-under-test.js';

/** The event of a raise from 10 to 20, and the salary that the cache has afterwards. */
async function raise(previous: string, create: typeof createApolloClient) {
  await using gateway = await startGateway({ spaces, rows: recordsWith([], [[1, 'Ann', 10]]) });
  const socket = createSocketClient(gateway.socketUrl);
  onTestFinished(() => socket.dispose());
  const client = create(`${gateway.url}/graphql`, socket);
  const { changesCursor: after } = Object(
    (await gateway.post('{ employees { changesCursor } }')).body.data,
  ).employees;
  await gateway.post('mutation { updateEmployee(input: { id: 1, salary: 20 }) { bookmark } }');
  const query = gql(
    `subscription ($after: String) { employeeChanged(after: $after) { id employee { id salary } ${previous} } }`,
  );
  const { data } = await firstValueFrom(client.subscribe({ query, variables: { after } }));
  await socket.dispose();
  return { change: Object(data).employeeChanged, cached: Object(client.extract())['Employee:1'].salary };
}

test.each([
  ['previous', 'previous { id salary }'],
  ['old', '... on EmployeeChange { old: previous { ... on Employee { id salary } } }'],
])(
  'with the recipe, the cache has the new values of a change that also selects %s',
  async (key, selection) => {
    expect(await raise(selection, createApolloClient)).toMatchObject({
      cached: 20,
      change: { employee: { salary: 20 }, [key]: { id: '1', salary: 10 } },
    });
  },
);

const create: typeof createApolloClient = (_url, socket) =>
  new ApolloClient({ link: new GraphQLWsLink(socket), cache: new InMemoryCache() });

test('so has any other cache if previous has no id, as its description says', async () => {
  expect(await raise('previous { salary }', create)).toMatchObject({
    cached: 20,
    change: { previous: { salary: 10 } },
  });
});

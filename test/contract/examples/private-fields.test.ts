import { gql, type TypedDocumentNode } from '@apollo/client';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { request } from '../../../examples/clients/fetch.js';
import { followEmployees } from '../../../examples/clients/live-list.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { createApolloClient, createSocketClient } from '../../support/clients.js';
import { identityWith } from '../../support/fakes/identities.js';
import { type GatewayUnderTest, startGateway } from '../http/gateway-under-test.js';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'name', type: 'string', permission: 'names:read' },
  { name: 'position', type: 'string' },
  { name: 'salary', type: 'unsigned' },
];

let gateway: GatewayUnderTest;
let url: string;
beforeEach(async () => {
  gateway = await startGateway({
    spaces: parseDeclaration({ employees: { fields } }).spaces,
    rows: [[1, 'Ann', 'Manager', 1]],
    authenticator: {
      identify: ({ authorization }) =>
        identityWith('employees:read', 'employees:write', ...(authorization === 'hr' ? ['names:read'] : [])),
    },
  });
  url = `${gateway.url}/graphql`;
});
afterEach(() => gateway.stop());

test('the live lists show rows with a field that the token cannot read', async () => {
  const socket = createSocketClient(url.replace('http', 'ws'));
  let plain: unknown[] = [];
  const following = followEmployees(url, socket, (rows) => (plain = rows));
  const apollo = createApolloClient(url, socket);
  const list: TypedDocumentNode<{ page: { edges: { node: unknown }[] } }> = gql(
    'query @live { page: employees { edges { node { id name } } } }',
  );
  const subscription = apollo.watchQuery({ query: list, errorPolicy: 'all' }).subscribe(() => {});
  onTestFinished(() => apollo.stop());
  const copies = () => [plain, apollo.readQuery({ query: list })?.page.edges.map(({ node }) => node)];

  await waitFor('both are loaded', () => copies().every((rows) => rows?.length === 1));
  await gateway.post(
    'mutation { addEmployee(input: {name: "Bob", position: "Cook", salary: 1}) { bookmark } }',
    {},
    { authorization: 'hr' },
  );
  await waitFor('both have the new row', () => copies().every((rows) => rows?.length === 2));
  for (const rows of copies()) expect(rows).toMatchObject(['1', '2'].map((id) => ({ id, name: null })));
  subscription.unsubscribe();
  await Promise.all([socket.dispose(), following]);
});

test('fetch.ts rejects a forbidden mutation', async () => {
  const query =
    'mutation { updateEmployee(input: {id: 1, salary: 2, expected: {name: "Ann"}}) { bookmark } }';
  await expect(request(url, { query })).rejects.toMatchObject({
    errors: [{ extensions: { code: 'FORBIDDEN' } }],
  });
});

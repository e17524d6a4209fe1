import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { createRecords, spaces } from '../../../support/library.js';
import { type GatewayUnderTest, startGateway } from '../gateway-under-test.js';

/* Keys of any type, indexes over several fields, and the values of other programs. */

let gateway: GatewayUnderTest;
beforeEach(async () => {
  gateway = await startGateway({
    spaces,
    rows: createRecords(),
    // The header `Authorization` names the permission that a client lacks.
    authenticator: {
      identify: ({ authorization }) => ({
        subject: 'reader',
        permissions: { has: (name) => name !== authorization },
        claims: {},
        expiresAt: null,
      }),
    },
  });
});
afterEach(() => gateway.stop());

/** Resolves to the value of the first field, or to the first error. */
async function ask(query: string, variables = {}) {
  const { data, errors: [error] = [] } = (await gateway.post(query, variables)).body;
  return Object(error ? { message: error.message, ...error.extensions } : Object.values(data ?? {})[0]);
}

test('relations follow text keys in both directions', async () => {
  expect(
    await ask('{ copy(id: "a%3A1:2") { id_ bookId book { id isbn copies { nodes { id } } } } }'),
  ).toEqual({
    id_: 2,
    bookId: 'a:1',
    book: { id: 'a:1', isbn: 'a:1', copies: { nodes: [{ id: 'a%3A1:1' }, { id: 'a%3A1:2' }] } },
  });
});

test('a value that does not fit fails only its field', async () => {
  const { body } = await gateway.post('{ books { nodes { pages details } } }');
  expect(body).toMatchObject({
    data: {
      books: {
        nodes: [
          { pages: 412, details: { year: 1965 } },
          { pages: null, details: {} },
        ],
      },
    },
    errors: [{ path: ['books', 'nodes', 1, 'pages'], extensions: { code: 'INVALID_STORED_VALUE' } }],
  });
});

test('a JSON literal can have variables, also when its plan is reused', async () => {
  const query =
    'mutation ($x: JSON) { updateBook(input: { id: "new", details: { a: [1, $x] } }) { book { details } } }';
  for (const x of ['text', { b: null }, false])
    expect(await ask(query, { x })).toEqual({ book: { details: { a: [1, x] } } });
});

test.each([
  [{ details: [] }, 'must be an object'],
  [{ details: { a: '\ud800' } }, 'surrogate'],
  [{ cover: 'aGk' }, 'Base64 must be'],
  [{ isbn: 'b' }, 'unknown field "isbn"'],
])('an update with %j is refused', async (changes, reason) => {
  const query = 'mutation ($input: UpdateBookInput!) { updateBook(input: $input) { bookmark } }';
  expect(await ask(query, { input: { id: 'new', ...changes } })).toMatchObject({
    code: 'BAD_USER_INPUT',
    message: expect.stringContaining(reason),
  });
});

const list = (args: string) => ask(`{ copies(${args}) { nodes { shelf } pageInfo { endCursor } } }`);

test('each field of an index over several fields orders a list', async () => {
  const { nodes, pageInfo } = await list('orderBy: { field: ROOM }, first: 2');
  expect(nodes).toEqual([{ shelf: 5 }, { shelf: 3 }]);
  expect((await list(`orderBy: { field: ROOM }, after: "${pageInfo.endCursor}"`)).nodes).toEqual([
    { shelf: 9 },
  ]);
  expect((await list('orderBy: { field: SHELF }, filter: { room: { eq: "Hall" } }')).nodes).toEqual([
    { shelf: 3 },
    { shelf: 9 },
  ]);
  expect((await list('orderBy: { field: SHELF }')).nodes).toEqual([{ shelf: 3 }, { shelf: 5 }, { shelf: 9 }]);
});

const addCopy = 'mutation { addCopy(input: { bookId: "new", id_: 2, room: "Hall", shelf: 9 }) { bookmark } }';

test('a conflict names the row and the fields of the unique key', async () => {
  expect(await ask(addCopy)).toEqual({
    message: 'Copy a%3A1:1 has the same room and shelf',
    code: 'COPY_EXISTS',
    id: 'a%3A1:1',
    field: 'input.room',
    errors: [{ field: 'input.room', code: 'EXISTS', reason: 'is already taken for this shelf' }],
  });
});

test.each(['mutation { updateCopy(input: { id: "new:1", room: "Hall" }) { bookmark } }', addCopy])(
  'a private field protects the other fields of its index: %s',
  async (query) => {
    const { body } = await gateway.post(query, {}, { authorization: 'shelves:read' });
    expect(body.errors?.[0]?.extensions['code']).toBe('FORBIDDEN');
  },
);

test('the schema has only mutations that can work, and says what is weaker', async () => {
  const { fields } = await ask('{ __type(name: "Mutation") { fields { name description } } }');
  const namesWith = (pattern: RegExp) =>
    [fields].flat().flatMap(({ name, description }) => (pattern.test(name + description) ? name : []));
  expect(namesWith(/Rule|Tag/)).toEqual([
    'addTag',
    'addTags',
    'removeTag',
    'removeTags',
    'upsertTag',
    'upsertTags',
  ]);
  expect(namesWith(/asynchronous/)).toEqual([
    'addBook',
    'addBooks',
    'updateBook',
    'removeBook',
    'updateBooks',
    'removeBooks',
    'upsertBook',
    'upsertBooks',
  ]);
});

test('what the cluster lacks fails only the requests that need it', async () => {
  const lack = { code: 'NOT_AVAILABLE', message: 'Add an index' };
  const stored = createRecords();
  vi.spyOn(gateway.replicaSet.records, 'call').mockImplementation((request, now) =>
    request.op === 'write' || JSON.stringify(request).includes('"descending":true')
      ? { status: 'rejected', ...lack, client_message: lack.message }
      : stored.call(request, now),
  );
  expect(await ask(addCopy)).toEqual(lack);
  const { body } = await gateway.post(
    '{ book(id: "new") { a: copies { nodes { id } } b: copies(last: 1) { nodes { id } } } }',
  );
  expect(body).toMatchObject({
    data: { book: { a: { nodes: [{ id: 'new:1' }] }, b: null } },
    errors: [{ extensions: { code: lack.code } }],
  });
});

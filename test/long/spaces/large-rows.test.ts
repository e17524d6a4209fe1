import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { useCluster } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';

/* Rows with long texts: what exceeds a limit in bytes fails with a typed error, and other clients do not notice it. */

const cluster = useCluster({
  adjust: (config) => {
    Object(config['roles_cfg'])['roles.records'].spaces.documents = {
      fields: [
        { name: 'id', type: 'unsigned' },
        { name: 'title', type: 'string' },
        { name: 'body', type: 'string', max: 10_000_000 },
      ],
    };
  },
});
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster(), { MAX_REQUEST_BYTES: String(16 * 2 ** 20) });
});
afterAll(() => gateway?.stop());

const text = (length: number): string => 'x'.repeat(length);

const add = (count: number, length: number, idempotencyKey: string | null = null): Promise<unknown> =>
  gateway.ask(
    `mutation ($input: AddDocumentsInput!) { addDocuments(input: $input) { documents { id body } } }`,
    {
      input: {
        idempotencyKey,
        documents: Array.from({ length: count }, (_, index) => ({
          title: `Document ${index}`,
          body: text(length),
        })),
      },
    },
  );

const countAll = async (): Promise<number> =>
  Object(await gateway.ask('{ documents { totalCount } }')).documents.totalCount;

const limitOf = (failing: Promise<unknown>): Promise<unknown> =>
  failing.then(
    () => 'no error',
    ({ extensions: { code, limit, max } }) => [code, limit, max],
  );

const rowBytes = ['LIMIT_EXCEEDED', 'rowBytes', 2 ** 20];
const mutationBytes = ['LIMIT_EXCEEDED', 'mutationBytes', 2 * 2 ** 20];
const replyBytes = ['LIMIT_EXCEEDED', 'replyBytes', 6 * 2 ** 20];
const responseBytes = ['LIMIT_EXCEEDED', 'responseBytes', 32 * 2 ** 20];

describe('a mutation', () => {
  test('of 15 rows with 100 kB each has the same result when it is repeated', async () => {
    const before = await countAll();
    const first = await add(15, 100_000, 'large-batch');
    expect(Object(first).addDocuments.documents).toHaveLength(15);
    expect(await add(15, 100_000, 'large-batch')).toEqual(first);
    expect(await countAll()).toBe(before + 15);
  });

  test.each([
    ['a row', 1, 2 ** 20, rowBytes],
    ['one of several rows', 2, 2 ** 20 - 20, rowBytes],
    ['a batch', 50, 100_000, mutationBytes],
  ])('applies nothing if %s is too large', async (_, count, length, limit) => {
    const before = await countAll();
    expect(await limitOf(add(count, length))).toEqual(limit);
    expect(await countAll()).toBe(before);
  });

  test('changes and removes the largest rows, but does not let them grow', async () => {
    const length = 2 ** 20 - 200;
    const [{ id }] = Object(await add(1, length)).addDocuments.documents;
    const update = (input: object) =>
      gateway.ask(
        'mutation ($input: UpdateDocumentInput!) { updateDocument(input: $input) { document { body } } }',
        { input: { id, ...input } },
      );
    expect(await limitOf(update({ body: text(length + 200) }))).toEqual(rowBytes);
    expect(await update({ title: 'Changed' })).toEqual({
      updateDocument: { document: { body: text(length) } },
    });
    const removal = `mutation { removeDocument(input: {id: ${id}, idempotencyKey: "remove"}) { document { body } } }`;
    const removed = { removeDocument: { document: { body: text(length) } } };
    expect(await gateway.ask(removal)).toEqual(removed);
    expect(await gateway.ask(removal)).toEqual(removed);
  });
});

describe('200 rows with 100 kB each', () => {
  beforeAll(async () => {
    while ((await countAll()) < 200) await add(15, 100_000);
  });

  test('are read in one list and by their ids, while other clients read without an error', async () => {
    const list = gateway.ask('{ documents(first: 200) { nodes { id body } } }');
    const others = Array.from({ length: 50 }, () => gateway.ask('{ employee(id: 1) { name } }'));
    const { nodes } = Object(await list).documents;
    expect(nodes).toHaveLength(200);
    for (const other of await Promise.all(others)) expect(other).toEqual({ employee: { name: 'John Doe' } });
    const byId = nodes.map(({ id }: { id: string }) => `d${id}: document(id: ${id}) { body }`);
    expect(Object.values(Object(await gateway.ask(`{ ${byId.join(' ')} }`)))).toEqual(
      nodes.map(({ body }: { body: string }) => ({ body })),
    );
  });

  test('are too many for a list of one moment', async () => {
    const query = `query ($first: Int) { documents(first: $first, read: {consistency: LINEARIZABLE}) { nodes { body } } }`;
    expect(Object(await gateway.ask(query, { first: 50 })).documents.nodes).toHaveLength(50);
    expect(await limitOf(gateway.ask(query, { first: 200 }))).toEqual(replyBytes);
  });

  test('are refused if aliases or lists make a response of them that is too large', async () => {
    const body = Array.from({ length: 10 }, (_, index) => `body${index}: body`).join(' ');
    expect(await limitOf(gateway.ask(`{ documents(first: 100) { nodes { ${body} } } }`))).toEqual(
      responseBytes,
    );
    const lists = Array.from(
      { length: 4 },
      (_, index) => `list${index}: documents(first: ${190 + index}) { nodes { body } }`,
    );
    expect(await limitOf(gateway.ask(`{ ${lists.join(' ')} }`))).toEqual(responseBytes);
  });
});

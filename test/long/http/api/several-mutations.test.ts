import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { ClusterUnavailableError, OutcomeUnknownError } from '../../../../src/replicaset/errors.js';
import {
  type GatewayUnderTest,
  type GraphQLResponse,
  startGateway,
} from '../../../contract/http/gateway-under-test.js';
import { type Operation, type Result, transports } from '../../../contract/http/transports.js';

/*
 * An operation with several mutations: each reports its own result, and what an error calls retryable can be repeated as a
 * whole with the key in the error: what was applied is not applied again.
 */

let gateway: GatewayUnderTest;
beforeEach(async () => {
  gateway = await startGateway({
    rows: [
      [1, 'John Doe', 'Manager', 5000],
      [2, 'Jane Smith', 'Developer', 4000],
    ],
  });
});
afterEach(() => gateway.stop());

const names = Array.from({ length: 50 }, (_, index) => `Employee ${index}`);

/** Arguments as literals and as variables, selections with and without a fragment. */
const addFifty: Operation = {
  query: `mutation ($position: String!, $first: AddEmployeeInput!) {
    a0: addEmployee(input: $first) { ...Added }
    ${names
      .slice(1)
      .map((name, index) => {
        const input = `{ name: "${name}", position: $position, salary: 1 }`;
        return `a${index + 1}: addEmployee(input: ${input}) { ${index % 2 === 0 ? '...Added' : 'employee { id name }'} }`;
      })
      .join('\n')}
  }
  fragment Added on AddEmployeePayload { employee { id name } }`,
  variables: { position: 'Tester', first: { name: names[0], position: 'Tester', salary: 1 } },
};

const answer = z.object({
  data: z.record(z.string(), z.unknown()).nullish(),
  errors: z
    .array(
      z.object({
        path: z.array(z.union([z.string(), z.number()])),
        extensions: z.looseObject({
          code: z.string(),
          retryable: z.boolean().optional(),
          idempotencyKey: z.string().optional(),
        }),
      }),
    )
    .optional(),
});

/**
 * The leader dies at the 16th write, which it has applied or not, and there is no other until the deadline. Returns how to
 * end that.
 */
function failMidway({ isApplied }: { readonly isApplied: boolean }): () => void {
  const { replicaSet } = gateway;
  let writes = 0;
  replicaSet.beforeCall = ({ request }) => {
    writes += 1;
    if (writes < 16) return;
    if (writes > 16)
      throw new ClusterUnavailableError({ summary: 'x', term: 1, lastLeader: null, waitedMs: 0 });
    if (isApplied) replicaSet.records.call(request, Date.now());
    throw new OutcomeUnknownError({ message: 'x', node: 'instance001' });
  };
  return () => {
    replicaSet.beforeCall = () => undefined;
  };
}

const namesInCluster = (): unknown[] =>
  [...gateway.replicaSet.employees.rows.values()]
    .filter(([, , position]) => position === 'Tester')
    .map(([, name]) => name);

/** Sends the operation, has it fail midway, and repeats it as the errors say. */
async function addFiftyWithFault(
  send: (operation: Operation, idempotencyKey: string | null) => Promise<unknown>,
  { isApplied }: { readonly isApplied: boolean },
): Promise<void> {
  const heal = failMidway({ isApplied });
  const first = answer.parse(await send(addFifty, null));
  const failed = names.slice(15).map((_, index) => [`a${index + 15}`]);
  expect(first.errors?.map(({ path }) => path)).toEqual(failed);
  expect(first.errors?.map(({ extensions }) => extensions.code)).toEqual([
    'OUTCOME_UNKNOWN',
    ...names.slice(16).map(() => 'CLUSTER_UNAVAILABLE'),
  ]);
  expect(first.errors?.every(({ extensions }) => extensions.retryable)).toBe(true);
  const keys = new Set(first.errors?.map(({ extensions }) => extensions.idempotencyKey));
  expect(keys.size).toBe(1);
  const [key = null] = keys;
  expect(namesInCluster()).toHaveLength(isApplied ? 16 : 15);

  heal();
  const second = answer.parse(await send(addFifty, key));
  expect(second.errors).toBeUndefined();
  expect(namesInCluster()).toEqual(names);
  expect(Object.values(second.data ?? {})).toMatchObject(names.map((name) => ({ employee: { name } })));
  expect(second.data).toMatchObject(
    Object.fromEntries(Object.entries(first.data ?? {}).filter(([, payload]) => payload !== null)),
  );
}

describe.each([{ isApplied: true }, { isApplied: false }])(
  '50 mutations with a fault midway, %o',
  (fault) => {
    test.each(transports)(
      'are applied once each when repeated with the key in the error: $name',
      async (way) => {
        const transport = way.open(gateway);
        const send = async (
          operation: Operation,
          idempotencyKey: string | null,
        ): Promise<Result | undefined> => {
          const extensions = idempotencyKey === null ? {} : { idempotencyKey };
          const [result] = await transport.run({ ...operation, extensions });
          return result;
        };
        try {
          await addFiftyWithFault(send, fault);
        } finally {
          transport.dispose();
        }
      },
    );

    // Both media types.
    test.each(['application/json', 'application/graphql-response+json'])(
      'likewise with that key in the header: %s',
      async (accept) => {
        const send = async ({ query, variables }: Operation, key: string | null) =>
          (await gateway.post(query, variables, { accept, ...(key !== null && { 'idempotency-key': key }) }))
            .body;
        await addFiftyWithFault(send, fault);
      },
    );
  },
);

const keysIn = ({ body }: GraphQLResponse) =>
  body.errors?.map(({ extensions }) => extensions['idempotencyKey']);

const add = (alias: string, key = '') =>
  `${alias}: addEmployee(input: { name: "${alias}", position: "Tester", salary: 1 ${key && `, idempotencyKey: "${key}"`} }) { bookmark }`;

describe('the key in an error', () => {
  test('is the one that the client gave for the operation', async () => {
    failMidway({ isApplied: false });
    const { query, variables } = addFifty;
    const response = await gateway.post(query, variables, { 'idempotency-key': 'mine' });
    expect(new Set(keysIn(response))).toEqual(new Set(['mine']));
  });

  test('is never that of one mutation while another has none', async () => {
    gateway.replicaSet.beforeCall = () => {
      throw new OutcomeUnknownError({ message: 'x', node: 'instance001' });
    };
    const mixed = await gateway.post(`mutation { ${add('a', 'own')} ${add('b')} }`);
    const [one, other] = keysIn(mixed) ?? [];
    expect(one).toBe(other);
    expect(one).not.toBe('own');
    const own = await gateway.post(`mutation { ${add('a', 'one')} ${add('b', 'two')} }`);
    expect(keysIn(own)).toEqual(['one', 'two']);
  });
});

test.each(transports)('each mutation reports its own result: $name', async ({ open }) => {
  const transport = open(gateway);
  const query = `mutation {
    a: removeEmployee(input: { id: 1 }) { employee { name } }
    b: removeEmployee(input: { id: 99999 }) { employee { name } }
    c: transferLeadership(to: "nowhere") { term }
    d: removeEmployee(input: { id: 2 }) { employee { name } }
  }`;
  const [result] = await transport.run({ query });
  transport.dispose();
  expect(result).toMatchObject({
    data: {
      a: { employee: { name: 'John Doe' } },
      b: null,
      c: null,
      d: { employee: { name: 'Jane Smith' } },
    },
    errors: [
      { path: ['b'], extensions: { code: 'EMPLOYEE_NOT_FOUND' } },
      { path: ['c'], extensions: { code: 'BAD_USER_INPUT' } },
    ],
  });
});

const removeTwo = (alias: string) =>
  `mutation { a: removeEmployee(input: { id: 1 }) { bookmark } ${alias}: removeEmployee(input: { id: 2 }) { bookmark } }`;

describe('a key that is too long for those that are made of it', () => {
  test.each(transports)('is refused before anything is applied: $name', async ({ open }) => {
    const transport = open(gateway);
    const [result] = await transport.run({
      query: removeTwo('second'),
      extensions: { idempotencyKey: 'x'.repeat(122) },
    });
    transport.dispose();
    expect(result).toEqual({
      errors: [
        {
          message: expect.stringContaining('at most 127 characters together, not 122 and 6'),
          extensions: {
            code: 'BAD_USER_INPUT',
            field: 'extensions.idempotencyKey',
            reason: expect.any(String),
            errors: [expect.any(Object)],
          },
        },
      ],
    });
    expect(gateway.replicaSet.writes).toEqual([]);
  });

  test('is allowed up to the limit, and by itself up to 128', async () => {
    const longest = await gateway.post(removeTwo('second'), {}, { 'idempotency-key': 'x'.repeat(121) });
    expect(longest.body.errors).toBeUndefined();
    const single = 'mutation { updateEmployee(input: { id: 1, salary: 1 }) { bookmark } }';
    const { body } = await gateway.post(single, {}, { 'idempotency-key': 'x'.repeat(128) });
    expect(body.errors).toMatchObject([{ extensions: { code: 'EMPLOYEE_NOT_FOUND' } }]);
  });
});

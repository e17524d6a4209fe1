// @module-tag tarantool-2: that version stores and compares some types differently.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { listFieldOperators } from '../../../src/records/query/filter.js';
import { typeNames } from '../../../src/records/values/field-types.js';
import { follow } from '../../support/changes.js';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';
import { findTestTarantool } from '../../support/tarantool.js';
import { fieldWith } from '../../unit/spaces/declared.js';

/* The same operations with every type of field, through a gateway. */

interface Fixture {
  /** Begins the name of the space. */
  readonly name: string;
  readonly type: string;
  /** Other keys of the declaration. */
  readonly limits?: object;
  /** As clients send and get them, in ascending order. */
  readonly values: readonly unknown[];
  readonly operators: readonly string[];
  /** Why a value cannot be stored. */
  readonly invalid: readonly (readonly [value: unknown, reason: string])[];
}

const equality = ['eq', 'ne', 'in'];
const range = [...equality, 'gt', 'gte', 'lt', 'lte'];
const uuids = [
  '00000000-0000-4000-8000-000000000001',
  '6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234',
  'f47ac10b-58cc-4372-a567-0e02b2c3d479',
];

const { engine } = await findTestTarantool();
const datetime: Fixture = {
  name: 'start',
  type: 'datetime',
  values: [
    '-000001-12-31T23:00:00.000Z',
    '0001-01-01T00:00:00.000Z',
    '1950-01-01T00:00:00.500Z',
    '2026-01-01T00:00:00.000Z',
    '2026-01-01T00:00:00.000000001Z',
    '2026-01-01T00:00:00.000001Z',
    '2026-01-01T00:00:00.001Z',
    '9999-12-31T23:59:59.999999999Z',
    '+012026-01-01T00:00:00.000Z',
    // Tarantool 2.6 has only years of four digits.
  ].filter((time) => engine === 'tarantool3' || /^\d/.test(time)),
  operators: range,
  invalid: [],
};

const fixtures: readonly Fixture[] = [
  datetime,
  {
    name: 'day',
    type: 'date',
    values: ['0001-01-01', '2024-02-29', '2026-01-31', '9999-12-31'],
    operators: range,
    invalid: [],
  },
  {
    name: 'text',
    type: 'string',
    limits: { max: 5 },
    values: ['A', 'Ab', 'b', 'é', '𝄞𝄞𝄞𝄞𝄞'],
    operators: [...range, 'startsWith', 'contains'],
    invalid: [
      ['', 'must be 1 to 5 characters long'],
      ['123456', 'must be 1 to 5 characters long'],
    ],
  },
  { name: 'blob', type: 'varbinary', values: ['', 'AA==', 'aGk=', '/wA='], operators: equality, invalid: [] },
  {
    name: 'count',
    type: 'unsigned',
    limits: { max: 100 },
    values: [0, 1, 100],
    operators: range,
    invalid: [
      [-1, 'must be a whole number from 0 to 100'],
      [101, 'must be a whole number from 0 to 100'],
    ],
  },
  {
    name: 'balance',
    type: 'integer',
    values: [-2147483648, -1, 0, 2147483647],
    operators: range,
    invalid: [],
  },
  {
    name: 'size',
    type: 'unsigned',
    limits: { max: 2n ** 64n - 1n },
    values: ['0', '9007199254740992', '9007199254740993', '9223372036854775808', '18446744073709551615'],
    operators: range,
    invalid: [
      ['-1', 'must be a whole number from 0 to 18446744073709551615'],
      ['18446744073709551616', 'must be a whole number from 0 to 18446744073709551615'],
    ],
  },
  {
    name: 'offset',
    type: 'integer',
    limits: { min: -(2n ** 63n), max: 2n ** 63n - 1n },
    values: ['-9223372036854775808', '-9007199254740993', '0', '9007199254740993', '9223372036854775807'],
    operators: range,
    invalid: [
      ['9223372036854775808', 'must be a whole number from -9223372036854775808 to 9223372036854775807'],
    ],
  },
  {
    name: 'ratio',
    type: 'number',
    limits: { min: -2 },
    values: [-1.5, 0, 0.1, 1, 9007199254740992, 1e20],
    operators: range,
    invalid: [[-2.5, 'must be a number from -2 on']],
  },
  {
    name: 'weight',
    type: 'double',
    values: [-1e300, -1.5, 0, 1, 1.5, 9007199254740992],
    operators: range,
    invalid: [],
  },
  { name: 'flag', type: 'boolean', values: [false, true], operators: ['eq', 'ne'], invalid: [] },
  { name: 'key', type: 'uuid', values: uuids.toSorted(), operators: equality, invalid: [] },
  {
    name: 'price',
    type: 'decimal',
    limits: { min: -1.5 },
    values: [
      '-1.50',
      '0',
      '0.00000000000000000000000000000000000001',
      '0.0000001',
      '0.1',
      '12345678901234567890123456789.123',
      '99999999999999999999999999999999999999',
    ],
    operators: range,
    invalid: [['-1.5000000000000000000000000001', 'must be a number from -1.5 on']],
  },
];

const cluster = useCluster({
  names: ['instance001'],
  adjust: (config) => {
    const { spaces } = Object(config['roles_cfg'])['roles.records'];
    for (const { name, type, limits } of fixtures) {
      spaces[`${name}_keys`] = {
        fields: [
          { name: 'note', type: 'any', is_nullable: true },
          { name: 'value', type, ...limits },
        ],
        key: ['value'],
      };
      spaces[`${name}_links`] = {
        fields: [
          { name: 'key_id', type, references: `${name}_keys` },
          { name: 'value', type, ...limits },
        ],
        key: ['key_id', 'value'],
      };
      spaces[`${name}_samples`] = {
        fields: [
          { name: 'id', type: 'unsigned' },
          { name: 'required', type, ...limits, index: true },
          { name: 'optional', type, ...limits, index: true, is_nullable: true },
          { name: 'plain', type, ...limits, is_nullable: true },
        ],
      };
    }
  },
});
let gateway: TestGateway;

beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway?.stop());

const pascalCase = (name: string): string => name.slice(0, 1).toUpperCase() + name.slice(1);
const fields = 'id required optional plain';

describe.each(fixtures)('$name: a field of type $type', ({ name, values, operators, invalid }) => {
  const one = `${name}Sample`;
  const type = pascalCase(one);
  /** Each value, with two nulls and a repetition. */
  const optionals = [null, ...values.toReversed(), null, values[0]];
  const rows = optionals.map((value, index) => ({
    id: String(index + 1),
    required: value ?? values.at(-1),
    optional: value,
    plain: value,
  }));

  const list = async (variables: object): Promise<readonly (typeof rows)[number][]> => {
    const query = `query ($filter: ${type}Filter, $orderBy: ${type}Order) {
      ${one}s(filter: $filter, orderBy: $orderBy, first: 100) { nodes { ${fields} } }
    }`;
    return Object(await gateway.ask(query, variables))[`${one}s`].nodes;
  };
  const update = async (input: object): Promise<unknown> => {
    const query = `mutation ($input: Update${type}Input!) {
      update${type}(input: $input) { ${one} { ${fields} } }
    }`;
    return Object(await gateway.ask(query, { input }))[`update${type}`][one];
  };

  test('rows are stored and returned without a change', async () => {
    const query = `mutation ($input: Add${type}sInput!) { add${type}s(input: $input) { ${one}s { ${fields} } } }`;
    const input = {
      [`${one}s`]: rows.map(({ required, optional, plain }) => ({ required, optional, plain })),
    };
    expect(await gateway.ask(query, { input })).toEqual({ [`add${type}s`]: { [`${one}s`]: rows } });
    expect(await list({})).toEqual(rows);
    const found = await gateway.ask(`{ ${one}(id: 2) { ${fields} } }`);
    expect(found).toEqual({ [one]: rows[1] });
  });

  test('every value is a key, a reference and a part of a key, also in changes', async () => {
    const live = await follow([gateway], { one: `${name}Link`, fields: 'id keyId value' });
    const add = async (kind: string, input: object): Promise<string> => {
      const added = pascalCase(name) + kind;
      const query = `mutation ($input: Add${added}Input!) { added: add${added}(input: $input) { row: ${name}${kind} { id } } }`;
      return Object(await gateway.ask(query, { input })).added.row.id;
    };
    for (const value of values) {
      const id = await add('Link', { keyId: await add('Key', { value }), value });
      const query = `query ($id: ID!) { link: ${name}Link(id: $id) { key { value links: ${name}Links { nodes { id } } } } }`;
      expect(await gateway.ask(query, { id })).toEqual({
        link: { key: { value, links: { nodes: [{ id }] } } },
      });
    }
    expect(await live.expectComplete()).toHaveLength(values.length);
  });

  /** What a filter must find, by the place of each value in `values`. */
  const holds: Readonly<Record<string, (value: number, argument: number) => boolean>> = {
    eq: (value, argument) => value === argument,
    in: (value, argument) => value === argument,
    gt: (value, argument) => value > argument,
    gte: (value, argument) => value >= argument,
    lt: (value, argument) => value < argument,
    lte: (value, argument) => value <= argument,
    ne: (value, argument) => value !== argument,
    startsWith: (value, argument) => String(values[value]).startsWith(String(values[argument])),
    contains: (value, argument) => String(values[value]).includes(String(values[argument])),
  };

  test.each(['required', 'optional', 'plain'] as const)('%s is filtered by every test', async (field) => {
    const idsWhere = (matches: (value: unknown) => boolean | undefined): readonly string[] =>
      rows.filter((row) => matches(row[field])).map(({ id }) => id);
    const idsFound = async (condition: object): Promise<readonly string[]> =>
      (await list({ filter: { [field]: condition } })).map(({ id }) => id);
    const findsEach = async (operator: string): Promise<void> => {
      for (const [place, argument] of values.entries()) {
        const expected = idsWhere(
          (value) => (value !== null || operator === 'ne') && holds[operator]?.(values.indexOf(value), place),
        );
        expect(await idsFound({ [operator]: argument }), `${operator} ${String(argument)}`).toEqual(expected);
      }
    };
    await Promise.all(operators.map(findsEach));
    if (operators.includes('in')) {
      const ends = [values[0], values.at(-1)];
      expect(await idsFound({ in: ends })).toEqual(idsWhere((value) => ends.includes(value)));
    }
    if (field === 'required') return;
    expect(await idsFound({ isNull: true })).toEqual(idsWhere((value) => value === null));
    expect(await idsFound({ isNull: false })).toEqual(idsWhere((value) => value !== null));
  });

  test.each(['ASC', 'DESC'])(
    'pages of one row in the order %s, nulls before all values',
    async (direction) => {
      const place = ({ optional }: (typeof rows)[number]): number => values.indexOf(optional);
      const ascending = rows.toSorted((a, b) => place(a) - place(b) || Number(a.id) - Number(b.id));
      const query = `query ($after: String) {
      ${one}s(first: 1, after: $after, orderBy: {field: OPTIONAL, direction: ${direction}}) {
        nodes { id } pageInfo { hasNextPage endCursor }
      }
    }`;
      const found: string[] = [];
      let page = { hasNextPage: true, endCursor: null };
      while (page.hasNextPage) {
        const { nodes, pageInfo } = Object(await gateway.ask(query, { after: page.endCursor }))[`${one}s`];
        found.push(nodes[0].id);
        page = pageInfo;
      }
      expect(found).toEqual((direction === 'ASC' ? ascending : ascending.toReversed()).map(({ id }) => id));
    },
  );

  test('an update depends on the expected value, which can be null', async () => {
    const [first, last] = [values[0], values.at(-1)];
    expect(await update({ id: 1, optional: first, expected: { optional: null } })).toMatchObject({
      optional: first,
      plain: null,
    });
    const changed = { codes: [`${name.toUpperCase()}_SAMPLE_CHANGED`] };
    await expect(update({ id: 1, plain: last, expected: { optional: null } })).rejects.toMatchObject(changed);
    await expect(update({ id: 1, plain: last, expected: { optional: last } })).rejects.toMatchObject(changed);
    const back = { id: 1, required: first, optional: null, expected: { optional: first, plain: null } };
    expect(await update(back)).toEqual({ id: '1', required: first, optional: null, plain: null });
  });

  test('a value that the field cannot have is refused with field and reason', async () => {
    await expect(update({ id: 1, required: null })).rejects.toMatchObject({
      extensions: { code: 'BAD_USER_INPUT', field: 'input.required', reason: expect.any(String) },
    });
    for (const [value, reason] of invalid) {
      await expect(update({ id: 1, required: value })).rejects.toMatchObject({
        extensions: { code: 'BAD_USER_INPUT', field: 'input.required', reason },
      });
    }
  });
});

test('the fixtures have every field type with all of its operators, so the nodes lack none', () => {
  for (const type of typeNames) {
    const tested = fixtures.find((fixture) => fixture.type === type)?.operators ?? [];
    expect(tested.toSorted(), type).toEqual(
      listFieldOperators(fieldWith({ type }))
        .map(({ graphqlName }) => graphqlName)
        .toSorted(),
    );
  }
});

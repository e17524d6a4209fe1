import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { encodeList, fingerprintFilter } from '../../../src/records/query/cursor.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { existing, fieldsOf } from '../../support/existing-spaces.js';
import { alsoOnTarantool2 } from '../../support/needs.js';
import { buildOperations, runScript } from '../extensions/own-writes/scripts.js';

/* Ordered enums, quotients and averages, and children that take a field of `same` from their parent. */

const spaces = {
  regions: { read: { id: { ne: 9 } }, write: true, fields: fieldsOf('id:unsigned'), rows: [[1], [2], [9]] },
  companies: {
    read: true,
    write: true,
    fields: fieldsOf('id:unsigned region_id:unsigned', {
      region_id: { references: 'regions', immutable: true },
    }),
    derived: {
      average_deal: { average: 'deals.amount', scale: 2 },
      average_chance: { average: 'deals.chance' },
      deal_count: { count: 'deals' },
      high_count: { count: 'deals', filter: { priority: { eq: 'HIGH' } } },
      high_share: { divide: ['high_count', 'deal_count'], scale: 3 },
    },
    rows: [
      [1, 1],
      [2, 1],
      [3, 2],
      [4, 9],
    ],
  },
  deals: {
    write: { region_id: { ne: 2 } },
    read: true,
    fields: fieldsOf(
      'id:unsigned company_id:unsigned region_id:unsigned priority:string? amount:decimal? chance:double? owner:string?',
      {
        company_id: { references: 'companies', same: ['region_id'] },
        region_id: { references: 'regions' },
        priority: {
          values: ['LOW', 'NORMAL', 'HIGH'],
          ordered: true,
          index: true,
          read: { owner: { is_null: true } },
        },
      },
    ),
    derived: { eighth: { divide: ['amount', 8], scale: 2 } },
    rows: [
      [1, 1, 1, 'HIGH', '1', 0.5],
      [2, 1, 1, 'LOW', '-0.01', 0.25],
      [3, 1, 1, 'NORMAL', null],
      [4, 2, 1, 'HIGH', '-1'],
      [5, 2, 1, 'HIGH', '-1.004', null, 'bob'],
    ],
  },
  plans: {
    label: ['tier'],
    read: { id: { ne: 4 } },
    write: true,
    fields: fieldsOf('id:unsigned tier:string', {
      tier: { values: ['FREE', 'TEAM', 'BUSINESS'], ordered: true },
    }),
    rows: [
      [1, 'BUSINESS'],
      [2, 'FREE'],
      [3, 'TEAM'],
      [4, 'TEAM'],
    ],
  },
  accounts: {
    fields: fieldsOf('id:unsigned plan_id:unsigned?', { plan_id: { references: 'plans' } }),
    derived: { tier: { from: 'plan.tier' } },
    rows: [
      [1, 1],
      [2, 3],
      [3, 2],
      [4, 4],
      [5, null],
    ],
  },
  archives: existing(fieldsOf('id:unsigned')),
  folders: {
    fields: fieldsOf('id:unsigned archive_id:unsigned', {
      archive_id: { references: 'archives', immutable: true },
    }),
  },
  papers: {
    fields: fieldsOf('id:unsigned folder_id:unsigned archive_id:unsigned title:string', {
      folder_id: { references: 'folders', same: ['archive_id'] },
      archive_id: { references: 'archives' },
    }),
  },
};

const createArchives = `local archives = box.schema.space.create('archives', {engine = 'vinyl', format = {{'id', 'unsigned'}}})
  archives:create_index('id')
  archives:insert({1})`;

const addWithDeal = (region: number, deal = '') =>
  `mutation { addCompany(input: { regionId: ${region}, deals: [{ amount: "7" ${deal} }] }) { company { deals { nodes { regionId } } } } }`;
const addWithPaper = (paper: string) =>
  `mutation { addFolder(input: { archiveId: 1, papers: [${paper}] }) { folder { id } } }`;
const addToStored = (id: number) =>
  `mutation { updateCompany(input: { id: ${id}, deals: { add: [{ amount: "7" }] } }) { company { dealCount } } }`;

describe('deals', alsoOnTarantool2, () => {
  const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
  let gateway: GatewayWithTokens;
  let ann: Caller;

  beforeAll(async () => {
    await waitForSchema(cluster());
    await cluster().evaluate('a1', createArchives);
    await writeOperations(cluster().definition.path, buildOperations(spaces));
    gateway = await startWithTokens(cluster());
    ann = await gateway.as({ sub: 'ann' });
  });
  afterAll(() => gateway?.stop());

  /** Resolves to the values of the response, in their order, or to its first error. */
  async function ask(query: string): Promise<readonly unknown[]> {
    const { data, errors } = await ann.post(query);
    if (errors !== undefined) return [errors[0]?.extensions.code];
    const values: unknown[] = [];
    JSON.stringify(data, (_key, value: unknown) => {
      if (typeof value !== 'object' || value === null) values.push(value);
      return value;
    });
    return values;
  }

  test('an ordered enum sorts as declared, and a hidden value like null', async () => {
    expect(await ask('{ deals(orderBy: { field: PRIORITY }) { nodes { id } } }')).toEqual([
      '5',
      '2',
      '3',
      '1',
      '4',
    ]);
    const thenByPriority = '{ field: COMPANY_ID, thenBy: { field: PRIORITY, direction: DESC } }';
    expect(await ask(`{ deals(orderBy: ${thenByPriority}) { nodes { id } } }`)).toEqual([
      '1',
      '3',
      '2',
      '4',
      '5',
    ]);
    expect(await ask('{ deals { groups(by: [PRIORITY]) { by { priority } } } }')).toEqual([
      null,
      'LOW',
      'NORMAL',
      'HIGH',
    ]);
  });

  test('the pages of an ordered enum continue, for clients and for code', async () => {
    const order = 'orderBy: { field: PRIORITY, direction: DESC }';
    const [cursor] = await ask(`{ deals(${order}, first: 3) { pageInfo { endCursor } } }`);
    expect(await ask(`{ deals(${order}, after: "${String(cursor)}") { nodes { id } } }`)).toEqual(['2', '5']);
    const ids = await runScript<'deals'>(ann, async ({ deals }) => {
      const first = await deals.find({ orderBy: 'priority', first: 2 });
      const rest = await deals.find({ orderBy: 'priority', after: first.at(-1) });
      return [...first, ...rest].map(({ id }) => id);
    });
    expect(ids).toEqual([5, 2, 3, 1, 4]);
  });

  test('a reference whose label is an ordered enum sorts as declared, and not alphabetically', async () => {
    const order = 'orderBy: { field: PLAN }';
    expect(await ask(`{ accounts(${order}) { nodes { id } } }`)).toEqual(['5', '4', '3', '2', '1']);
    const [cursor] = await ask(`{ accounts(${order}, first: 3) { pageInfo { endCursor } } }`);
    expect(await ask(`{ accounts(${order}, after: "${String(cursor)}") { nodes { id } } }`)).toEqual([
      '2',
      '1',
    ]);
  });

  test('a cursor from the alphabetical order of such a label in version 0.8.0 is refused', async () => {
    const cursor = encodeList(['label plan_id.tier,plan_id', fingerprintFilter({}), 'FREE', 2, 3]);
    const { errors } = await ann.post(
      `{ accounts(orderBy: { field: PLAN }, after: "${cursor}") { nodes { id } } }`,
    );
    expect(errors).toMatchObject([{ message: 'after must be a cursor from the same order' }]);
  });

  test('quotients and averages are rounded half away from zero, and are null without a divisor', async () => {
    expect(await ask('{ deals { nodes { eighth } } }')).toEqual(['0.13', '0.00', null, '-0.13', '-0.13']);
    expect(await ask('{ companies(first: 3) { nodes { averageDeal averageChance highShare } } }')).toEqual(
      [
        ['0.50', 0.375, '0.333'],
        ['-1.00', null, '0.500'],
        [null, null, null],
      ].flat(),
    );
  });

  test('filters, orders and sums see the rounded value', async () => {
    const filtered = 'deals(filter: { eighth: { eq: "-0.13" } }, orderBy: { field: EIGHTH })';
    expect(await ask(`{ ${filtered} { nodes { id } groups { sum { eighth } } } }`)).toEqual([
      '4',
      '5',
      '-0.26',
    ]);
  });

  test('a removed row has the same quotient as a stored one', async () => {
    expect(
      await ask(
        'mutation { a: removeDeal(input: { id: 2 }) { deal { eighth } } b: removeDeal(input: { id: 4 }) { deal { eighth } } }',
      ),
    ).toEqual(['0.00', '-0.13']);
  });

  test('a child takes an omitted field of same from its new or stored parent, and the rules test it', async () => {
    expect([
      await ask(addWithDeal(1)),
      await ask(addWithDeal(2)),
      await ask(addWithDeal(1, 'regionId: 9')),
    ]).toEqual([['1'], ['DEAL_FORBIDDEN'], ['REGION_NOT_FOUND']]);
    expect([await ask(addToStored(2)), await ask(addToStored(3)), await ask(addToStored(4))]).toEqual([
      [2],
      ['DEAL_FORBIDDEN'],
      ['REGION_NOT_FOUND'],
    ]);

    const regions = await runScript<'companies' | 'deals'>(ann, async ({ companies, deals }) => {
      const id = await companies.add({ regionId: 1, deals: [{ amount: '1' }] });
      return (await deals.find({ filter: { companyId: { eq: id } } })).map((deal) => deal['regionId']);
    });
    expect(regions).toEqual([1]);
  });

  test('a child must give a field of same that refers to the other engine', async () => {
    const { errors } = await ann.post(addWithPaper('{ title: "A" }'));
    expect(errors?.[0]?.message).toContain('papers.archive_id refers to a space of the other engine');
    expect(await ann.post(addWithPaper('{ title: "A", archiveId: 1 }'))).not.toHaveProperty('errors');
  });
});

import { afterAll, beforeAll, expect, test } from 'vitest';
import { z } from 'zod';
import { metricPrefix } from '../../../../src/observability/prometheus.js';
import { findFreePorts } from '../../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startWithTokens, type GatewayWithTokens } from '../../../support/callers.js';
import { onLeader } from '../../../support/changes.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { Dice } from '../../../support/dice.js';
import { scaleCases } from '../../../support/full-size.js';
import { seed } from '../../../support/setup/seed.js';
import { CheckedQuery } from './followers.js';
import { LiveClient } from './live-client.js';

/* Short pages whose order or filter is no plain comparison of stored values. */

const id = { name: 'id', type: 'unsigned' };
const collated = (name: string) => ({ name, type: 'string', collation: 'unicode_ci' });
const reference = (name: string, references: string) => ({
  name,
  type: 'unsigned',
  is_nullable: true,
  references,
});
const stages = ['NEW', 'ACTIVE', 'DONE'];
const stage = { name: 'stage', type: 'string', values: stages, ordered: true, is_nullable: true };
const isOwnOrPublic = { or: [{ owner: { claim: 'sub' } }, { owner: { eq: 'all' } }] };
const owner = { name: 'owner', type: 'string' };

const spaces = {
  sites: { fields: [id, collated('name')] },
  teams: {
    read: isOwnOrPublic,
    write: true,
    fields: [id, { ...collated('name'), is_nullable: true }, owner, reference('site_id', 'sites'), stage],
    derived: { site_name: { from: 'site.name' } },
  },
  workers: {
    read: isOwnOrPublic,
    write: true,
    fields: [
      id,
      { ...collated('name'), index: true },
      owner,
      reference('team_id', 'teams'),
      stage,
      { name: 'salary', type: 'unsigned' },
      { name: 'bonus', type: 'unsigned', is_nullable: true, read: { owner: { claim: 'sub' } } },
    ],
    derived: {
      team_name: { from: 'team.name' },
      team_stage: { from: 'team.stage' },
      site_name: { from: 'team.site_name' },
    },
  },
};

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let metricsUrl: string;

beforeAll(async () => {
  const address = `127.0.0.1:${(await findFreePorts(1))[0]}`;
  metricsUrl = `http://${address}/metrics`;
  gateway = await startWithTokens(cluster(), { METRICS_ADDRESS: address });
});
afterAll(() => gateway?.stop());

/** Writes like another program, which can also leave a reference without its row. */
const write = (chunk: string) =>
  onLeader(cluster(), `local s, null = box.space, box.NULL box.atomic(function() ${chunk} end)`);

const removeAll = `for _, name in ipairs({'workers', 'teams', 'sites'}) do
    for _, row in ipairs(s[name]:select()) do s[name]:delete(row[1]) end
  end`;

async function countRuns(): Promise<number> {
  const lines = (await (await fetch(metricsUrl)).text()).split('\n');
  const series = lines.filter((line) => line.startsWith(`${metricPrefix}live_query_runs_total`));
  return series.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

const firstRows = `${removeAll}
  s.teams:insert({1, 'Accounting', 'all'})
  s.teams:insert({2, 'Sales', 'all'})
  s.workers:insert({1, 'Ann', 'all', 1, 'NEW', 0})
  s.workers:insert({2, 'émile', 'all', 1, 'NEW', 0})
  s.workers:insert({3, 'Frank', 'all', 1, 'NEW', 0})
  s.workers:insert({4, '山田', 'all', 2, 'DONE', 0})`;

const inOtherTeam = `s.workers:insert({10, 'Zoë 😀', 'all', 2, 'ACTIVE', 0})
  s.workers:update(10, {{'=', 'name', 'Yves'}, {'=', 'stage', 'DONE'}})
  s.workers:update(4, {{'+', 'salary', 1}})
  s.workers:delete(10)`;
const afterLastRow = `s.workers:insert({11, 'FRANK', 'all', 1, 'NEW', 0})`;

test.for([
  ['orderBy: { field: NAME }', `${inOtherTeam} ${afterLastRow}`],
  ['orderBy: { field: STAGE }', `${inOtherTeam} ${afterLastRow}`],
  ['orderBy: { field: TEAM }', `${inOtherTeam} ${afterLastRow}`],
  ['orderBy: { field: TEAM_NAME }', inOtherTeam],
  ['orderBy: { field: ID, direction: DESC }, filter: { teamName: { eq: "accounting" } }', inOtherTeam],
])('with %s, a write that changes no page runs no query of 50 users', async ([args = '', unrelated = '']) => {
  await write(firstRows);
  const pages: (readonly unknown[])[] = [];
  for (let user = 0; user < 50; user += 1) {
    const client = new LiveClient(await gateway.as({ sub: `user${user}` }));
    pages.push(client.live(`{ workers(first: 2, ${args}) { nodes { name salary } } }`).results);
  }
  // The changes of one space are routed in their order, so this query tells when the others have been.
  const witness = new LiveClient(await gateway.as({ sub: 'witness' }));
  const counts = witness.live('{ workers(filter: { owner: { eq: "witness" } }) { totalCount } }').results;
  await waitFor('all have a result', () => [...pages, counts].every((results) => results.length === 1));

  const runsBefore = await countRuns();
  await write(`${unrelated} s.workers:insert({20, 'W', 'witness', 1, 'NEW', 0})`);
  await waitFor('the witness has its row', () => counts.length === 2);
  await write(`s.workers:update(2, {{'+', 'salary', 1}})`);
  await waitFor('all pages show the salary', () => pages.every((results) => results.length === 2));
  expect(await countRuns()).toBe(runsBefore + 1 + pages.length);
});

/** Some are equal in the collation, and some have characters that the gateway does not compare. */
const names = [
  'ann',
  'Ann',
  'Änne',
  'bo',
  'Bo’s',
  'иa',
  'и\u0306a',
  'йb',
  'ß',
  'ss',
  'șt',
  '山',
  '😀',
  'z',
  '',
];
const orders = ['NAME', 'STAGE', 'TEAM', 'TEAM_NAME', 'TEAM_STAGE', 'SITE_NAME', 'BONUS'];

function drawWrite(dice: Dice): string {
  const text = (values: readonly string[]) => `'${dice.oneOf(values)}'`;
  const orNull = (value: number | string) => (dice.chance(0.15) ? 'null' : value);
  const drawOwner = () => text(['all', 'all', 'all', 'ann', 'bob']);
  const valuesBySpace = {
    sites: [dice.between(1, 3), text(names)],
    teams: [
      dice.between(1, 5),
      orNull(text(names)),
      drawOwner(),
      orNull(dice.between(1, 3)),
      orNull(text(stages)),
    ],
    workers: [
      dice.between(1, 14),
      text(names),
      drawOwner(),
      orNull(dice.between(1, 6)),
      orNull(text(stages)),
      dice.between(0, 9),
      orNull(dice.between(0, 3)),
    ],
  };
  const space = dice.pick(['sites', 'teams', 'teams', 'workers', 'workers', 'workers', 'workers'] as const);
  const values = valuesBySpace[space];
  if (dice.chance(0.1)) return `s.${space}:delete(${values[0]})`;
  const position = dice.between(1, values.length - 1);
  const update = `{{'=', ${position + 1}, ${values[position]}}}`;
  return `if not s.${space}:update(${values[0]}, ${update}) then s.${space}:insert({${values.join()}}) end`;
}

const pageOfCursors = z.object({ workers: z.object({ edges: z.array(z.object({ cursor: z.string() })) }) });

async function drawQuery(dice: Dice, client: LiveClient, field: string): Promise<string> {
  const name = JSON.stringify(dice.oneOf(names.filter((each) => each !== '')));
  const filter = dice.pick([
    '{}',
    '{}',
    '{}',
    '{ salary: { gt: 2 } }',
    `{ ${dice.pick(['teamName', 'siteName'])}: { ${dice.pick(['eq', 'gt', 'lte', 'ne'])}: ${name} } }`,
    `{ not: { teamName: { gt: ${name} } } }`,
    '{ or: [{ teamStage: { in: [NEW, DONE] } }, { salary: { gt: 7 } }] }',
  ]);
  const list = `filter: ${filter}, orderBy: { field: ${field}, direction: ${dice.pick(['ASC', 'DESC'])} }`;
  const { data, errors } = await client.ask(`{ workers(${list}) { edges { cursor } } }`);
  expect(errors).toBeUndefined();
  const { edges } = pageOfCursors.parse(data).workers;

  const [size, cursor] = dice.pick([
    ['first', 'after'],
    ['first', 'before'],
    ['last', 'before'],
  ]);
  const position = edges.length > 0 && dice.chance(0.4) ? `${cursor}: "${dice.oneOf(edges).cursor}"` : '';
  return `{ workers(${list}, ${size}: ${dice.between(1, 3)} ${position}) { nodes { id salary } } }`;
}

test('pages in these orders equal fresh ones after each write', async () => {
  const dice = new Dice(seed);
  const drawWrites = (count: number) => Array.from({ length: count }, () => drawWrite(dice)).join('\n');
  await write(`${removeAll} ${drawWrites(60)}`);
  const client = new LiveClient(await gateway.as({ sub: 'ann' }));
  const queries: CheckedQuery[] = [];
  for (const field of [...orders, ...orders, ...orders, ...orders])
    queries.push(new CheckedQuery(client, await drawQuery(dice, client, field)));

  let writes = 'the first rows';
  for (let step = 0; step < scaleCases(120); step += 1) {
    for (const query of queries) await query.expectCurrent(`SEED=${seed}, after ${writes}`);
    writes = drawWrites(dice.pick([1, 1, 3]));
    await write(writes);
  }
  expect(queries.filter(({ results }) => results.length > 3).length).toBeGreaterThan(queries.length / 2);
});

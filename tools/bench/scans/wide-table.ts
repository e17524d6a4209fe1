import { join } from 'node:path';
import { writeTable } from '../../testkit/generated-table.js';
import { releaseSpaces, runToEnd } from '../../testkit/project-commands.js';
import { SeededRandom } from '../../testkit/random.js';
import type { Question } from './answers.js';
import { type Field, allFields, declareFields, generateValues } from './fields.js';
import type { Site } from './site.js';
import type { SqlSession } from './sql-session.js';

const list = 'samples';
/** With the id and the later fields, the table has 40. */
const firstFields = allFields.slice(0, 37);
const laterFields: readonly Field[] = [
  {
    name: 'fee',
    keys: { type: 'decimal' },
    sqlType: 'numeric',
    isNullable: true,
    generate: (random) => (random.between(-999, 9_999) / 100).toFixed(2),
  },
  {
    name: 'tier',
    keys: { type: 'unsigned', default: 3 },
    sqlType: 'int default 3',
    isNullable: false,
    generate: (random) => random.between(1, 5),
  },
];
/** The share of the rows that are too short to have the later fields. */
const oldShare = 0.8;

/** Imports most rows into both databases, adds fields by a release, and imports the other rows. */
export async function loadWideTable(
  site: Site,
  sql: SqlSession,
  { rowCount }: { readonly rowCount: number },
): Promise<void> {
  const random = new SeededRandom(2);
  const oldCount = Math.round(rowCount * oldShare);
  const stages = [
    { added: firstFields, lastId: 0, count: oldCount },
    { added: laterFields, lastId: oldCount, count: rowCount - oldCount },
  ];
  const fields: Field[] = [];
  await sql.query(`create table ${list} (id bigint primary key)`);
  for (const { added, lastId, count } of stages) {
    fields.push(...added);
    await releaseSpaces(site, { [list]: { fields: declareFields(fields) } });
    const columns = added.map(
      ({ name, sqlType, isNullable }) => `add ${name} ${sqlType} ${isNullable ? 'null' : 'not null'}`,
    );
    await sql.query(`alter table ${list} ${columns.join()}`);

    const generateRow = (position: number) => ({ id: lastId + position, ...generateValues(fields, random) });
    const path = await writeTable(join(site.directory, `after-${lastId}`), {
      name: list,
      rowCount: count,
      generateRow,
    });
    await runToEnd(site, ['import', list, path]);
    await sql.copy(list, path);
  }
  await sql.query(`vacuum analyze ${list}; checkpoint`);
}

export const wideQuestions: readonly Question[] = [
  {
    name: 'count, nulls',
    args: 'filter: { delta2: { isNull: true }, state3: { ne: NEW } }',
    selection: 'totalCount',
    sql: "select count(*) from samples where delta2 is null and state3 is distinct from 'NEW'",
  },
  {
    name: 'count, negative decimals',
    args: 'filter: { amount2: { gte: "-2500.5", lt: "-10" } }',
    selection: 'totalCount',
    sql: 'select count(*) from samples where amount2 >= -2500.5 and amount2 < -10',
  },
  {
    name: 'count, floats or a boolean',
    args: 'filter: { or: [{ score1: { lt: -100.5 } }, { weight2: { gte: 900 } }, { flag3: { eq: true } }] }',
    selection: 'totalCount',
    sql: 'select count(*) from samples where score1 < -100.5 or weight2 >= 900 or flag3',
  },
  {
    name: 'count, another UUID',
    args: 'filter: { token2: { ne: "80000000-0000-4000-a000-000000000000", isNull: false } }',
    selection: 'totalCount',
    sql: "select count(*) from samples where token2 <> '80000000-0000-4000-a000-000000000000'",
  },
  {
    name: 'substring of long strings',
    args: 'filter: { note2: { contains: "倉庫 доставка" } }',
    selection: 'totalCount',
    sql: "select count(*) from samples where note2 like '%倉庫 доставка%'",
  },
  {
    name: 'Cyrillic substring, any case',
    args: 'filter: { person2: { contains: "оЛЬГА" } }',
    selection: 'totalCount',
    sql: "select count(*) from samples where person2 ilike '%оЛЬГА%'",
  },
  {
    name: 'top 20 by a long decimal',
    args: 'first: 20, orderBy: { field: BALANCE2, direction: DESC }',
    selection: 'nodes { id balance2 }',
    sql: 'select id, balance2 from samples order by balance2 desc nulls last, id desc limit 20',
  },
  {
    name: 'first 20 by a UUID',
    args: 'first: 20, orderBy: { field: TOKEN1 }',
    selection: 'nodes { id token1 }',
    sql: 'select id, token1 from samples order by token1, id limit 20',
  },
  {
    name: 'first 20 by a string and a float',
    args: 'first: 20, orderBy: { field: TOPIC2, thenBy: { field: SCORE1 } }',
    selection: 'nodes { id topic2 score1 }',
    sql: 'select id, topic2, score1 from samples order by topic2 nulls first, score1, id limit 20',
  },
  {
    name: 'sums of long decimals',
    selection: 'groups(by: [STATE2]) { by { state2 } sum { balance1 amount3 } }',
    sql: 'select state2, sum(balance1), sum(amount3) from samples group by 1',
  },
  {
    name: 'floats by a non-Latin string',
    selection: 'groups(by: [TOPIC1]) { by { topic1 } sum { score2 } min { weight1 } max { score3 } }',
    sql: 'select topic1, sum(score2), min(weight1), max(score3) from samples group by 1',
  },
  {
    name: 'integers by year',
    selection: 'groups(by: [SEEN2_YEAR]) { by { seen2Year } count sum { delta3 } }',
    sql: "select date_part('year', seen2), count(*), sum(delta3) from samples group by 1",
  },
  {
    name: 'count, later fields',
    args: 'filter: { tier: { eq: 3 }, fee: { isNull: true } }',
    selection: 'totalCount',
    sql: 'select count(*) from samples where tier = 3 and fee is null',
  },
  {
    name: 'sums of later fields',
    selection: 'groups(by: [TIER]) { by { tier } count sum { fee } }',
    sql: 'select tier, count(*), sum(fee) from samples group by 1',
  },
].map((question) => ({ ...question, list }));

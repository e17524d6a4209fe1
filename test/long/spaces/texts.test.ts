import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { createClient, type Client } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { parse, stringify } from 'yaml';
import { portableTextPattern } from '../../../src/records/values/collation.js';
import { compareCollated } from '../../../src/records/values/collation.js';
import { waitForList } from '../../support/changes.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { existing, fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { scaleCases } from '../../support/full-size.js';

/* Each row has one text in all of its text fields, which differ in their collation and their index. */

const collation = 'unicode_ci';
const fields = fieldsOf(
  'id:unsigned indexed:string scanned:string second:string exact:string team:unsigned rank:unsigned',
  {
    indexed: { collation, index: true },
    scanned: { collation },
    second: { collation },
    exact: { index: true },
  },
);
const indexes = [['team', 'second', 'rank']];
const oldWords = existing(fields, { indexes });
const limited = fieldsOf('id:unsigned country:string? age:unsigned? views:unsigned? word_id:unsigned?', {
  country: { min: 2, max: 2, index: true },
  age: { min: 18, max: 99, index: true },
  views: { max: 2n ** 64n - 1n },
  word_id: { references: 'words' },
});
const spaces = {
  words: { fields, indexes },
  old_words: oldWords,
  visits: { fields: limited },
  marks: {
    fields: fieldsOf('word_id:unsigned n:unsigned', { word_id: { references: 'words' } }),
    key: ['word_id', 'n'],
  },
};

const samples = `
  Yılmaz YILMAZ Yilmaz Işık ışık İstanbul Diyarbakır ıiıiıiıiıiıiıi Mississippi O’Neill O'Neill o‘n d'İ Straße ǅep ﬁnı Ærø col·lecció
  Ёлкин Йошкар-Ола Київ ᾠδή ΩΙΔΗ ωδή Θρᾴκη Και Καρ ΟΔΟΣ Հայաստան և თბილისი ירוּשָׁלַיִם آمنة مؤمن हिन्दी কোলকাতা கோவை ಕೋಲಾರ කෝට්ටේ
  ${'เชียงใหม่'.repeat(7)}
  เชียงใหม่ น้ำเย็น แม่ ชา ເວົ້າ ᦵᦂ ꪵꪀ ཀཱི ဦး 서울 한글 東京 中文 がっこう ｶﾞｯｺｳ Nguyễn 👍🏽 👩‍👩‍👧 “a” "a" a׳ ᲊ 𐵐 𠮷 🫩
`
  .trim()
  .split(/\s+/);
const letters = [...new Set(samples.flatMap((sample) => Array.from(sample + sample.normalize('NFD'))))];
/** Few letters, so that many texts are alike. */
const alike = fc.string({
  unit: fc.constantFrom(...Array.from("iIıİaα'’ιᾳเชกиЙ\u0306")),
  minLength: 1,
  maxLength: 4,
});
const anyText = fc.oneof(
  fc.constantFrom(...samples),
  alike,
  fc.string({ unit: fc.constantFrom(...letters), minLength: 1, maxLength: 3 }),
);
const texts = [
  ...samples,
  ...samples.map((each) => each.normalize('NFD')),
  ...(await fc.sample(alike, { numRuns: 60 })),
];
const lastId = texts.length;

const node = 'instance001';
const cluster = useCluster({ names: [node], adjust: withSettings({ spaces }) });
let gateway: TestGateway;
let plain: TestGateway;
let socket: Client;
let start: string;

/** A gateway that takes the node for one without the role. */
async function startPlainGateway(): Promise<TestGateway> {
  const path = join(cluster().directory, 'plain.yaml');
  const { roles: _roles, ...config } = parse(await readFile(cluster().definition.path, 'utf8'));
  await writeFile(
    path,
    stringify({ ...config, roles_cfg: { 'roles.records': { spaces: { old_words: oldWords } } } }),
  );
  return startGateway(cluster(), { CLUSTER_CONFIG: path });
}

beforeAll(async () => {
  gateway = await startGateway(cluster());
  socket = createClient({
    url: `${gateway.url.replace('http', 'ws')}/graphql`,
    webSocketImpl: WebSocket,
    lazy: false,
  });
  start = (await waitForList(gateway.url, { one: 'word', fields: 'id' })).cursor;
  await cluster().evaluate(
    node,
    `local old = box.schema.space.create('old_words')
     old:create_index('id')
     old:create_index('indexed', {unique = false, parts = {{2, 'string', collation = 'unicode_ci'}}})
     old:create_index('exact', {unique = false, parts = {{5, 'string'}}})
     old:create_index('second', {unique = false, parts = {{6, 'unsigned'}, {4, 'string', collation = 'unicode_ci'}, {7, 'unsigned'}}})
     box.schema.user.grant('gateway', 'read', 'space', 'old_words')
     box.begin()
     for id, text in ipairs(...) do box.space.words:insert({id, text, text, text, text, 1, 1000 - id}) end
     box.space.visits:insert({1, 'DE', 30, 18446744073709551615ULL, 1})
     box.space.visits:insert({2, 'Marokko', 5, 0})
     box.space.visits:insert({3})
     box.space.marks:insert({1, 1})
     box.commit()
     for _, row in ipairs(box.space.words:select({}, {limit = 1000})) do old:insert(row) end`,
    texts,
  );
  plain = await startPlainGateway();
});
afterAll(() => Promise.all([socket?.dispose(), gateway?.stop(), plain?.stop()]));

const typeOf = (one: string): string => one.charAt(0).toUpperCase() + one.slice(1);

async function listed(one: string, filter: object, { from = gateway, order = 'ID' } = {}): Promise<number[]> {
  const query = `query ($filter: ${typeOf(one)}Filter) {
    page: ${one}s(first: 200, filter: $filter, orderBy: { field: ${order} }) { totalCount nodes { id } } }`;
  const { nodes, totalCount } = Object(await from.ask(query, { filter })).page;
  expect(nodes).toHaveLength(totalCount);
  return nodes.map(({ id }: { id: string }) => Number.parseInt(id)).toSorted((a: number, b: number) => a - b);
}

/** The ids in the events before that of the last row. */
async function followed(filter: object): Promise<number[]> {
  const query = `subscription ($after: String, $filter: WordFilter) { change: wordChanged(after: $after, filter: $filter) { id } }`;
  const variables = { after: start, filter: { or: [filter, { id: { eq: lastId } }] } };
  const ids: number[] = [];
  for await (const { data, errors } of socket.iterate<{ change: { id: string } }>({ query, variables })) {
    expect(errors).toBeUndefined();
    if (Number(data?.change.id) === lastId) break;
    ids.push(Number(data?.change.id));
  }
  return ids;
}

const idOf = (text: string): number => texts.indexOf(text) + 1;
const beginningsOf = (text: string): string[] =>
  Array.from(text, (_, at) =>
    Array.from(text)
      .slice(0, at + 1)
      .join(''),
  );
const casesOf = (text: string): string[] => [
  ...new Set([
    text,
    ...['en', 'tr'].flatMap((locale) => [text.toLocaleUpperCase(locale), text.toLocaleLowerCase(locale)]),
  ]),
];

const condition = fc.oneof(
  fc.tuple(fc.constantFrom('eq', 'ne', 'gt', 'gte', 'lt', 'lte', 'startsWith', 'contains'), anyText),
  fc.tuple(
    fc.constantFrom('startsWith', 'contains'),
    anyText.chain((text) => fc.constantFrom(...beginningsOf(text))),
  ),
  fc.tuple(fc.constant('in'), fc.array(anyText, { maxLength: 3 })),
);
const conditions = fc
  .array(condition, { minLength: 1, maxLength: 2 })
  .map((each) => Object.fromEntries(each));

test('a list and a subscription have the same rows for any condition, with or without an index', async () => {
  const property = fc.property(conditions, fc.boolean(), async (given, isNegated) => {
    const ids = await listed('word', { scanned: given });
    expect(await listed('word', { indexed: given }, { order: 'INDEXED' })).toEqual(ids);
    expect(await listed('word', { team: { eq: 1 }, second: given }, { order: 'SECOND' })).toEqual(ids);
    for (const filter of [{ indexed: given }, { exact: given }].map((each) =>
      isNegated ? { not: each } : each,
    ))
      expect(await followed(filter)).toEqual((await listed('word', filter)).filter((id) => id !== lastId));
  });
  await fc.assert(property, {
    numRuns: scaleCases(50),
    examples: [
      [{ contains: "o'n" }, false],
      [{ lt: '🫩' }, false],
      [{ eq: '"a"' }, false],
    ],
  });
});

test('the gateway and the nodes have the same order for the characters that the gateway compares itself', async () => {
  const portable = Array.from({ length: 0x500 }, (_, code) => String.fromCodePoint(code)).filter((char) =>
    portableTextPattern.test(char),
  );
  const sorted = portable.toSorted(compareCollated);
  const signs = `local list, signs = ..., {}
    for i = 2, #list do signs[i - 1] = require('utf8').casecmp(list[i], list[i - 1]) end
    return signs`;
  const expected = sorted.slice(1).map((char, at) => compareCollated(char, sorted[at] ?? ''));
  expect(await cluster().evaluate(node, signs, sorted)).toEqual(expected);
});

test('both apostrophes are equal', async () => {
  for (const eq of ["o'neill", 'o’neill'])
    expect(await listed('word', { indexed: { eq } })).toEqual(
      expect.arrayContaining([idOf('O’Neill'), idOf("O'Neill")]),
    );
});

test('ı sorts apart from i, and й is not и', async () => {
  expect(await listed('word', { indexed: { gt: 'yilmaz', lte: 'yılmaz' } })).toContain(idOf('Yılmaz'));
  expect(await listed('word', { indexed: { startsWith: 'и' } })).not.toContain(idOf('Йошкар-Ола'));
});

describe.each([
  ['a space of the project', 'word', () => gateway],
  ['a node without the role', 'oldWord', () => plain],
])('in %s', (_, one, from) => {
  /** One request has the lists by each field. */
  async function expectFound(id: number, given: object): Promise<void> {
    const filters = [
      { indexed: given },
      { id: { gte: 1 }, scanned: given },
      { team: { eq: 1 }, second: given },
    ];
    const order = 'eq' in given ? 'RANK' : 'SECOND';
    const found = await Promise.all(
      filters.map((filter, at) => listed(one, filter, { from: from(), order: at === 2 ? order : 'ID' })),
    );
    for (const ids of found) expect(ids, JSON.stringify(given)).toContain(id);
  }
  // The case of the newest letters is unknown to the ICU of Tarantool.
  const known = texts.filter((text) => !/[ᲊ𐵐]/u.test(text));

  test('a text is found by its own upper and lower case, and by each of its beginnings', async () => {
    const searches = fc.constantFrom(...known).chain((text) =>
      fc.tuple(
        fc.constant(text),
        fc.oneof(
          fc.record({ eq: fc.constantFrom(...casesOf(text)) }),
          fc
            .constantFrom(...beginningsOf(text).flatMap(casesOf))
            .chain((part) => fc.constantFrom({ startsWith: part }, { contains: part })),
        ),
      ),
    );
    const examples: [string, object][] = [
      ['Yılmaz', { eq: 'YILMAZ' }],
      ['Işık', { eq: 'ışık' }],
      ['ıiıiıiıiıiıiıi', { eq: 'I'.repeat(14) }],
      ['ᾠδή', { eq: 'ὨΙΔΉ' }],
      ['เชียงใหม่', { startsWith: 'เ' }],
      ['เชียงใหม่'.repeat(7), { startsWith: `${'เชียงใหม่'.repeat(6)}เ` }],
      ['เชียงใหม่', { contains: 'งใ' }],
      ['ಕೋಲಾರ'.normalize('NFD'), { startsWith: 'ಕೆ' }],
      ['น้ำเย็น', { startsWith: 'นำเ' }],
    ];
    const property = fc.property(searches, ([text, given]: [string, object]) =>
      expectFound(idOf(text), given),
    );
    await fc.assert(property, {
      numRuns: scaleCases(100),
      examples: examples.map((example) => [example]),
    });
  });
});

test.each<[filter: object, ids: number[]]>([
  [{ country: { contains: 'Mar' } }, [2]],
  [{ country: { in: ['', ' ', 'D', 'DE\n', 'a\u0000', 'x'.repeat(5000)] } }, [1]],
  [{ country: { gt: 'DEU', ne: '' } }, [2]],
  [{ country: { startsWith: 'DEU' } }, []],
  [{ age: { gt: -1, lt: 18 } }, [2]],
  [{ age: { in: [-1, 5, 100] } }, [2]],
  [{ views: { gt: '-1' } }, [1, 2]],
  [{ views: { lte: '-1' } }, []],
  [{ views: { ne: '-1' } }, [1, 2, 3]],
  [{ views: { in: ['-1', '0'] } }, [2]],
  [{ id: { gt: 0 } }, [1, 2, 3]],
  [{ id: { gt: -5, gte: 2, lt: '99999999999999999999999' } }, [2, 3]],
  [{ id: { gte: '9007199254740993' } }, []],
  [{ id: { lt: -1 } }, []],
  [{ id: { in: [-1, 0, 1, '9007199254740993'] } }, [1]],
  [{ wordId: { eq: 0 } }, []],
  [{ wordId: { gte: -1 } }, [1]],
  [{ word: { id: { ne: 0 } } }, [1]],
])('%#: a value outside the limits of its field matches what it matches', async (filter, ids) => {
  expect(await listed('visit', filter)).toEqual(ids);
});

test('so does such an id in a composite key, in a subscription, and without the role', async () => {
  expect(await listed('mark', { id: { in: ['0:1', '1:-1', '1:1'] } })).toEqual([1]);
  const filter = { id: { gt: -1, lte: 2, ne: 0 }, exact: { ne: 'x'.repeat(201) } };
  expect(await followed(filter)).toEqual([1, 2]);
  expect(await listed('oldWord', filter, { from: plain })).toEqual([1, 2]);
});

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { evaluateInConsole } from '../../../src/local/node-console.js';
import { adopt, ask, run, withRelations } from '../../support/adopted.js';
import { RealTarantool } from '../../support/node/real-tarantool.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';

const folder = await mkdtemp(join(tmpdir(), 'library-'));
const login = { user: 'reader', password: 'reader-secret' };
const environment = { CLUSTER_CONFIG: join(folder, 'config.yaml'), TARANTOOL_PASSWORD: login.password };
let node: RealTarantool;
let gateway: GatewayProcess;
let printed: { stdout: string; stderr: string };

beforeAll(async () => {
  const script = await readFile(new URL('library.lua', import.meta.url), 'utf8');
  node = await RealTarantool.start(`${script} require('console').listen('${folder}/console')`);
  printed = await adopt([node.port], login);
  const withDefault = printed.stdout.replace(/(name: branch.*)is_nullable: true/, '$1default: main');
  await writeFile(environment.CLUSTER_CONFIG, withRelations(withDefault));
  gateway = await GatewayProcess.start(environment.CLUSTER_CONFIG, environment);
});
afterAll(async () => {
  await Promise.all([gateway?.end('SIGKILL'), node?.stop()]);
  await rm(folder, { recursive: true });
});

const onNode = (line: string) =>
  evaluateInConsole(line, { path: `${folder}/console`, signal: AbortSignal.timeout(10_000) });

/** The ids of all pages. `list` is open, such as `books(first: 7`. */
async function walk(list: string, onPage: (ids: string[]) => unknown = () => {}): Promise<string[]> {
  const isForwards = list.includes('first');
  const info = isForwards ? 'more: hasNextPage next: endCursor' : 'more: hasPreviousPage next: startCursor';
  const pages: string[][] = [];
  for (let [more, next] = [true, null]; more;) {
    const cursor = `${isForwards ? 'after' : 'before'}: ${JSON.stringify(next)}`;
    const { data, errors } = await ask(
      gateway,
      `{ page: ${list} ${cursor}) { nodes { id } pageInfo { ${info} } } }`,
    );
    if (errors !== undefined) throw new Error(errors[0].message);
    const ids = data.page.nodes.map(({ id }: { id: string }) => id);
    pages.push(ids);
    await onPage(ids);
    ({ more, next } = data.page.pageInfo);
  }
  return (isForwards ? pages : pages.toReversed()).flat();
}

test('adopt lists every space, with the reason for those that are not served, and prints no password', () => {
  expect(printed.stderr).toMatch(/^fines +full +2 rows; key card:amount/m);
  expect(printed.stderr).toMatch(/^books\.bak +not served +its name must have/m);
  expect(printed.stderr).toMatch(/^inbox +not served .*grant\("reader", "read", "space", "inbox"\)/m);
  expect(printed.stdout + printed.stderr).not.toContain(login.password);
});

test('the pages are told to offer no mutations', async () => {
  const spaces = await (await fetch(`${gateway.url}/spaces.json`)).text();
  expect(new Set(spaces.match(/"isReadOnly":\w+/g))).toEqual(new Set(['"isReadOnly":true']));
});

test('the route and the command export the rows of a list', async () => {
  const text = await (await fetch(`${gateway.url}/export/books.jsonl?columns=id`)).text();
  expect(text).toBe((await walk('books(first: 200')).map((id) => `{"id":"${id}"}\n`).join(''));
  const { output } = await run(['export', 'books', '--format', 'jsonl', '--columns', 'id'], environment);
  expect(output).toContain(text);
});

test('rows are read by id and through relations, with any name and type', async () => {
  const query = `{
    book(id: 3) { author { fullName books(first: 2) { totalCount nodes { id } } } }
    none: book(id: 999) { id }
    kv(id: "c") { field2 field3 }
    queryRow(id: "18446744073709551615") { no aB field4 constructorValue }
    fine(id: "6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234:-0.05") { amount details }
    fines(filter: { rate: { lt: 2 }, amount: { gt: "0" } }) { nodes { amount details } }
    events { totalCount }
  }`;
  expect(await ask(gateway, query)).toMatchObject({
    data: {
      book: { author: { fullName: 'bo', books: { totalCount: 50, nodes: [{ id: '3' }, { id: '6' }] } } },
      none: null,
      kv: { field2: 3, field3: true },
      queryRow: { no: 'n', aB: 'a', field4: 'i', constructorValue: 'c' },
      fine: { amount: '-0.050', details: { days: [1, '9007199254740993'] } },
      fines: { nodes: [{ amount: '120', details: null }] },
      events: { totalCount: 12_000 },
    },
    errors: [{ path: ['fines', 'nodes', 0, 'details'] }],
  });
});

test('spaces with punctuation, another script or the name requests are served', async () => {
  const lists = ['oldBooksRows', `${/space\d+/.exec(printed.stdout)?.[0]}Rows`, 'requests'];
  const { data } = await ask(gateway, `{ ${lists.map((list) => `${list} { nodes { id } }`).join(' ')} }`);
  expect(Object.values(data)).toEqual(['1', '2', '3'].map((id) => ({ nodes: [{ id }] })));
});

const bookIds = Array.from({ length: 150 }, (_, at) => at + 1);
const shelfOf = (id: number) => (id % 4 === 0 ? '' : `s${id % 11}`);

test.each<[string, (id: number) => string]>([
  ['AUTHOR_ID', (id) => `${id % 3}`],
  ['SHELF', shelfOf],
  ['STATE', (id) => `${id % 2} ${id % 7}`],
])('pages in the order %s lead through more equal values than a batch has', async (field, valueOf) => {
  const sorted = bookIds.toSorted((a, b) => valueOf(a).localeCompare(valueOf(b)));
  for (const size of ['first: 13', 'last: 13'])
    expect(await walk(`books(${size} orderBy: {field: ${field}}`)).toEqual(sorted.map(String));
});

const memberIds = bookIds.slice(0, 40);

test('a filter by the default of an indexed field finds the rows that store null', async () => {
  expect(await walk('members(first: 50 filter: {branch: {eq: "main"}}')).toEqual(
    memberIds.filter((id) => id % 10 !== 2).map(String),
  );
});

test('or reads only the ranges of its parts, and counts each row once', async () => {
  const query = '{ events(filter: {or: [{id: {gt: 11997}}, {id: {in: [5, 11999]}}]}) { totalCount } }';
  expect(await ask(gateway, query)).toEqual({ data: { events: { totalCount: 4 } } });
});

test('pages follow a collation, a hash index, a composite key, and rows that suddenly grow', async () => {
  expect(await walk('authors(first: 1 orderBy: {field: FULL_NAME}')).toEqual(['1', '0', '2', '3']);
  expect(await walk('authors(first: 1 filter: {fullName: {eq: "BÖ"}}')).toEqual(['0', '2']);
  expect((await walk('kvs(first: 1')).toSorted()).toEqual(['a', 'b', 'c']);
  expect(await walk('fines(last: 1 orderBy: {field: RATE}')).toEqual(
    (await walk('fines(first: 1')).toReversed(),
  );
  expect(await walk('scans(first: 20')).toHaveLength(20);
});

test('an order that no index has is sorted by the gateway', async () => {
  const query =
    '{ events(first: 2 orderBy: {field: KIND thenBy: {field: ID direction: DESC}}) { nodes { id } } }';
  expect(await ask(gateway, query)).toEqual({
    data: { events: { nodes: [{ id: '12000' }, { id: '11999' }] } },
  });
});

test.each([
  ['{ kvs(last: 1) { nodes { id } } }', 'needs a tree index'],
  ['{ events(filter: {kind: {contains: "x"}}) { nodes { id } } }', 'more than 10000 rows'],
])('%s is refused with what it needs', async (query, need) => {
  expect((await ask(gateway, query)).errors).toMatchObject([
    { message: expect.stringContaining(need), extensions: { code: 'NOT_AVAILABLE' } },
  ]);
});

test('a tree continues after the row of a cursor is removed, and a hash index says that it cannot', async () => {
  const ids = await walk('books(first: 9 filter: {authorId: {eq: 2}}', (page) =>
    onNode(`box.space.books:delete(${page.at(-1)})`),
  );
  expect(ids).toEqual(bookIds.filter((id) => id % 3 === 2).map(String));
  await expect(walk('kvs(first: 1', ([id]) => onNode(`box.space.kv:delete('${id}')`))).rejects.toThrow(
    'start the list again',
  );
});

test('a small space is read without its index, which check names', async () => {
  await onNode('box.space.authors.index[1]:drop()');
  const { code, output } = await run(['check'], environment);
  const [statement = 'none'] = /box\.space.*create_index.*/.exec(output) ?? [];
  expect(code).toBe(1);
  expect(await walk('authors(first: 1 orderBy: {field: FULL_NAME}')).toEqual(['1', '0', '2', '3']);
  expect(await walk('authors(last: 1 filter: {fullName: {eq: "BÖ"}}')).toEqual(['0', '2']);
  await onNode(statement);
  expect(await run(['check'], environment)).toMatchObject({ code: 0 });
});

test('requests for a large space fail without their index, and the logged statement restores it', async () => {
  await onNode('box.space.events.index[1]:drop()');
  const query = '{ a: events(first: 1 orderBy: {field: KIND}) { nodes { id } } }';
  const count = '{ events(filter: {kind: {eq: "seen"}}) { totalCount } }';
  for (const refused of [query, count])
    expect((await ask(gateway, refused)).errors[0].message).toMatch(/narrow the filter$/);
  const findStatement = () => /box\.space\['events'].*?\}\)/.exec(gateway.output)?.[0];
  await expect.poll(findStatement).toBeDefined();
  const statement = String(findStatement());
  expect(await (await fetch(`${gateway.url}/operations.json`)).text()).toContain('index: true for kind');
  await onNode(statement);
  expect(await ask(gateway, query)).toEqual({ data: { a: { nodes: [{ id: '1' }] } } });
  expect(await ask(gateway, count)).toEqual({ data: { events: { totalCount: 12_000 } } });
});

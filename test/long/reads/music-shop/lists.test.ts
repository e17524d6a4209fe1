import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { SeededRandom } from '../../../../tools/testkit/random.js';
import { type Keep, kinds } from '../../../cluster/cases/kinds.js';
import { GraphQLFailure, startGateway, type TestGateway } from '../../../support/gateway.js';
import { scaleCases } from '../../../support/full-size.js';
import { seed } from '../../../support/setup/seed.js';
import { camel, ListGenerator, type List } from './generated-lists.js';
import { createShop, startShop, type Item, type Table } from './shop.js';

/*
 * Ordinary lists on every kind of space: up to two conditions, two relations and one `thenBy`. With FULL_SIZE, the shop is ten
 * times as large, and has all indexes. LISTS sets their number.
 */

const scale = process.env['FULL_SIZE'] === undefined ? 1 : 10;
const listCount = Number(process.env['LISTS'] ?? (scale === 1 ? scaleCases(30) : 600));
const tables = createShop(new SeededRandom(seed), scale);
const rowsOf = (name: string): readonly Item[] => tables.find((table) => table.name === name)?.rows ?? [];
const idsOf = (name: string, matches: (row: Item) => boolean) =>
  new Set(
    rowsOf(name)
      .filter(matches)
      .map(({ id }) => id),
  );

/** They apply only to visitors. */
const rules = {
  tracks: { not: { album: { artist: { id: { lte: 3 } } } } },
  invoice_lines: { or: [{ quantity: { eq: 1 } }, { invoice: { customer: { employee_id: { gt: 2 } } } }] },
};
const hiddenAlbums = idsOf('albums', (album) => Number(album['artist_id']) <= 3);
const openCustomers = idsOf('customers', (customer) => Number(customer['employee_id']) > 2);
const openInvoices = idsOf('invoices', (invoice) => openCustomers.has(invoice['customer_id']));
const isVisible: Readonly<Record<string, (row: Item) => boolean>> = {
  tracks: (track) => !hiddenAlbums.has(track['album_id']),
  invoice_lines: (line) => line['quantity'] === 1 || openInvoices.has(line['invoice_id']),
};
const visibleTables = tables.map((table) => ({
  ...table,
  rows: table.rows.filter(isVisible[table.name] ?? (() => true)),
}));

/** The rate of refusals must not depend on the load of the machine. */
const settings = { RATE_LIMIT: '0', REQUEST_TIMEOUT_MS: '120000' };
const pageSize = 20;
const refusals = new Set(['FILTER_TOO_EXPENSIVE', 'LIMIT_EXCEEDED', 'NOT_AVAILABLE']);

/** Reads the count and two pages, from either end. */
async function compareList(
  gateway: TestGateway,
  { table, filter, orderBy, rows }: List,
  from: 'first' | 'last',
) {
  const type = camel(`_${table.name.slice(0, -1)}`);
  const [bound, cursor] = from === 'first' ? ['after', 'endCursor'] : ['before', 'startCursor'];
  const ask = async (count: string, next: unknown) => {
    const query = `query ($filter: ${type}Filter, $orderBy: ${type}Order, $next: String) {
      list: ${camel(table.name)}(${from}: ${pageSize}, ${bound}: $next, filter: $filter, orderBy: $orderBy) { ${count} nodes { id } pageInfo { next: ${cursor} } } }`;
    return Object(await gateway.ask(query, { filter, orderBy, next })).list;
  };
  const one = await ask('totalCount', null);
  const two = rows.length > pageSize ? (await ask('', one.pageInfo.next)).nodes : [];
  const wanted = from === 'first' ? rows.slice(0, 2 * pageSize) : rows.slice(-2 * pageSize);
  expect(
    { count: one.totalCount, nodes: from === 'first' ? [...one.nodes, ...two] : [...two, ...one.nodes] },
    JSON.stringify([table.name, from, filter, orderBy]),
  ).toEqual({
    count: rows.length,
    nodes: wanted.map((row) => ({ id: table.key.map((name) => row[name]).join(':') })),
  });
}

/** Resolves to the refusals, and to the time of each list, from the slowest on. */
async function compareLists(gateway: TestGateway, visible: readonly Table[], count: number) {
  const generator = new ListGenerator(new SeededRandom(seed), visible, { hasContains: scale === 1 });
  const refused: string[] = [];
  const times: { name: string; ms: number }[] = [];
  for (let at = 0; at < count; at++) {
    const list = generator.next();
    const [name, startedAt] = [
      JSON.stringify([list.table.name, list.filter, list.orderBy]),
      performance.now(),
    ];
    await compareList(gateway, list, at % 4 === 0 ? 'last' : 'first').catch((error: unknown) => {
      if (!(error instanceof GraphQLFailure) || !error.codes.every((code) => refusals.has(code)))
        throw new Error(`${name} has failed`, { cause: error });
      refused.push(`${name}: ${error.message}`);
    });
    times.push({ name, ms: Math.round(performance.now() - startedAt) });
  }
  return { refused, times: times.toSorted((a, b) => b.ms - a.ms) };
}

describe.each(kinds)('$name', (kind) => {
  const running: { stop(): Promise<void> }[] = [];
  const keep: Keep = (each) => {
    running.unshift(each);
    return each;
  };
  let gateway: TestGateway;
  let forVisitors: TestGateway;

  beforeAll(async () => {
    const cluster = await startShop(tables, { kind, keep, rules });
    const permissions = tables.map(({ name }) => `${name}:read`).join();
    gateway = keep(await startGateway(cluster, settings));
    forVisitors = keep(await startGateway(cluster, { ...settings, ANONYMOUS_PERMISSIONS: permissions }));
  });
  afterAll(async () => {
    for (const each of running) await each.stop();
  });

  test('generated lists have the right rows, and under 0.5 % are refused', async () => {
    const { refused, times } = await compareLists(gateway, tables, listCount);
    const lines = [
      `${kind.name}: ${refused.length} of ${listCount} lists are refused; the median takes ${times[listCount >> 1]?.ms} ms`,
      ...refused,
      ...times.slice(0, 3).map(({ name, ms }) => `${name}: ${ms} ms`),
    ];
    process.stdout.write(`${lines.join('\n')}\n`);
    expect(refused.length / listCount).toBeLessThan(0.005);
  }, 3_600_000);

  if (scale === 1)
    test('they have only the rows that rules with relations show', async () => {
      const { refused } = await compareLists(forVisitors, visibleTables, Math.ceil(listCount / 3));
      expect(refused).toEqual([]);
    });

  test('a list goes on when a relation turns out to have one value, which its cursor lacks', async () => {
    const early = rowsOf('invoice_lines').slice(0, 1_000);
    const track = Math.max(...early.map((line) => Number(line['track_id'])));
    const lines = rowsOf('invoice_lines').filter((line) => line['track_id'] === track);
    const filter = `{ track: { id: { eq: ${track} } }, invoice: {} }`;
    const order = '{ field: INVOICE_ID, direction: DESC, thenBy: { field: TRACK_ID, direction: DESC } }';
    const query = `{ invoiceLines(filter: ${filter}, orderBy: ${order}) { nodes { invoiceId } } }`;
    const ids = lines.map((line) => Number(line['invoice_id'])).toSorted((a, b) => b - a);
    const nodes = ids.map((id) => ({ invoiceId: String(id) }));
    expect(await gateway.ask(query)).toEqual({ invoiceLines: { nodes } });
  });

  test('a few rows are tested by a relation that many match', async () => {
    const ofGenre = idsOf('tracks', (track) => track['genre_id'] === 1);
    const lines = rowsOf('invoice_lines').filter(
      (line) => line['invoice_id'] === 1 && ofGenre.has(line['track_id']),
    );
    const query =
      '{ invoice(id: 1) { invoiceLines(filter: { track: { genreId: { eq: 1 } } }) { totalCount } } }';
    expect(await gateway.ask(query)).toEqual({ invoice: { invoiceLines: { totalCount: lines.length } } });
  });

  if (scale === 1)
    test('8,715 rows are counted by a field of 3,503 others that has no index', async () => {
      const large = idsOf('tracks', (track) => Number(track['bytes']) > 1_000_000);
      const totalCount = rowsOf('playlist_tracks').filter((row) => large.has(row['track_id'])).length;
      const query = '{ playlistTracks(filter: { track: { bytes: { gt: 1000000 } } }) { totalCount } }';
      expect(await gateway.ask(query)).toEqual({ playlistTracks: { totalCount } });
    });
});

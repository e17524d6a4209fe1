import type { ApolloServerPlugin } from '@apollo/server';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { HttpSettings } from '../../../src/http/settings.js';
import { asObject } from '../../../src/base/json.js';
import { CancelledError } from '../../../src/replicaset/errors.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { FakeRecords } from '../../support/fakes/fake-records.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { declare } from '../../support/spaces.js';
import { startGateway } from '../../contract/http/gateway-under-test.js';
import { transports } from '../../contract/http/transports.js';

/* Lists without `first` or `last` count towards the limit of cost with the rows that they have. */

const [id, name] = [
  { name: 'id', type: 'unsigned' },
  { name: 'name', type: 'string' },
];
const spaces = declare({
  artists: { fields: [id, name] },
  albums: { fields: [id, { name: 'artist_id', type: 'unsigned', references: 'artists' }] },
  tracks: { fields: [id, name, { name: 'album_id', type: 'unsigned', references: 'albums' }] },
});

const ids = (length: number) => Array.from({ length }, (_, at) => at + 1);

/** 4 artists with 2 albums of 10 tracks each. */
async function start(cost: number, options: Parameters<typeof startGateway>[0] = {}) {
  const rows = new FakeRecords(spaces, {
    artists: ids(4).map((each) => [each, 'Artist']),
    albums: ids(8).map((each) => [each, Math.ceil(each / 2)]),
    tracks: ids(80).map((each) => [each, 'Track', Math.ceil(each / 10)]),
  });
  const settings: Partial<HttpSettings> = { limits: { cost }, ...options.settings };
  const gateway = await startGateway({ ...options, spaces, rows, settings });
  onTestFinished(() => gateway.stop());
  return gateway;
}

const albums = 'albums { nodes { tracks { nodes { name } } } }';
const query = `{ artists { nodes { ${albums} } } }`;
/** A list costs 11, and each row 1 and its fields. */
const cost = 11 + 4 * 12 + 8 * 12 + 80 * 2;

const album = { tracks: { nodes: ids(10).map(() => ({ name: 'Track' })) } };
const artist = { albums: { nodes: [album, album] } };
const data = { artists: { nodes: [artist, artist, artist, artist] } };

const exceeded = (max: number, list: string) => ({
  message: expect.stringContaining(`the rows of ${list} exceed it. Shorten this list with first`),
  locations: expect.any(Array),
  extensions: { code: 'LIMIT_EXCEEDED', limit: 'cost', max },
});

test.each(transports)('the limit is exact over $name', async ({ open }) => {
  const [enough, short] = [open(await start(cost)), open(await start(cost - 1))];
  expect(await enough.run({ query })).toEqual([{ data }]);
  expect(await short.run({ query })).toEqual([
    { data: null, errors: [exceeded(cost - 1, 'artists.nodes.albums.nodes.tracks')] },
  ]);
  for (const transport of [enough, short]) transport.dispose();
});

/** With this hook, graphql-js executes. */
const observer: ApolloServerPlugin = {
  requestDidStart: async () => ({ executionDidStart: async () => ({ willResolveField() {} }) }),
};

test.each([
  { name: 'direct execution', options: { settings: { directExecution: true } } },
  { name: 'a plugin that observes resolvers', options: { plugins: [observer] } },
  {
    name: 'a directive',
    text: `query ($all: Boolean = true) { artists { nodes { ... @include(if: $all) { ${albums} } } } }`,
  },
  {
    name: 'fragments that are merged',
    text: `{ artists { nodes { ...A albums { nodes { tracks { nodes { name } } } } } } } fragment A on Artist { ${albums} }`,
  },
  {
    name: 'sizes that are omitted or null',
    text: 'query ($a: Int, $b: Int = 200) { artists(first: $a) { nodes { albums(last: $b) { nodes { tracks(first: null) { nodes { name } } } } } } }',
    variables: { b: null },
  },
])('the limit is exact with $name', async ({ options, text = query, variables }) => {
  const [enough, short] = [await start(cost, options), await start(cost - 1, options)];
  // The second request has cached amounts.
  for (const _ of ids(2)) {
    expect((await enough.post(text, variables)).body).toEqual({ data });
    expect((await short.post(text, variables)).body.errors).toEqual([
      exceeded(cost - 1, 'artists.nodes.albums.nodes.tracks'),
    ]);
  }
});

test('edges count like nodes, and a list with a size counts with that size', async () => {
  const text =
    'query ($n: Int) { artists { edges { node { albums(first: $n) { nodes { tracks { nodes { name } } } } } } } }';
  const gateway = await start(11 + 4 * (13 + 3 * 12) + 80 * 2);
  expect((await gateway.post(text, { n: 3 })).body.errors).toBeUndefined();
  expect((await gateway.post(text, { n: 4 })).body.errors).toHaveLength(1);
});

test('an operation that exceeds the limit even with empty lists reads nothing', async () => {
  const gateway = await start(1_000);
  const { body } = await gateway.post(`{ artists(first: 100) { nodes { ${albums} } } }`);
  expect(body.errors).toMatchObject([{ extensions: { limit: 'cost', actual: 11 + 100 * 12 } }]);
  expect(gateway.replicaSet.calls).toEqual([]);
});

test('the message names the list that costs most, by its aliases', async () => {
  const gateway = await start(22 + 20 * 5 + 4 * 2 - 1);
  const { body } = await gateway.post(
    '{ songs: tracks { nodes { id a: id b: id name } } artists { nodes { id } } }',
  );
  expect(body.errors).toEqual([exceeded(129, 'songs')]);
});

test('the rows of a list are summed over its parents also if graphql-js executes the operation', async () => {
  const gateway = await start(cost - 1, { plugins: [observer] });
  const { body } = await gateway.post(`{ artists { nodes { ${albums} } } }`);
  expect(body.errors).toEqual([exceeded(cost - 1, 'artists.nodes.albums.nodes.tracks')]);
});

test('no read is sent after the limit is reached, also not for rows that were within it', async () => {
  // The albums of three artists fit.
  const gateway = await start(11 + 4 * 12 + 6 * 65);
  let sent = 0;
  // As the router, which sends no call whose signal is aborted.
  gateway.replicaSet.beforeCall = ({ signal }) => {
    if (signal?.aborted === true) throw new CancelledError('Canceled');
    sent += 1;
  };
  const { body } = await gateway.post(
    '{ artists { nodes { albums { nodes { artist { name } tracks { totalCount nodes { name } } } } } } }',
  );
  expect(body).toEqual({ data: null, errors: [exceeded(449, 'artists.nodes.albums')] });
  await new Promise((resolve) => setImmediate(resolve));
  expect(sent).toBe(2);
});

const update = (key: string, selection: string) =>
  `${key}: updateArtist(input: { id: 1, name: "${key}" }) { artist { name ${selection} } }`;

describe('in the result of a mutation', () => {
  const first = update('a', 'albums { nodes { tracks { nodes { id a: id b: id name } } } }');
  const text = `mutation { ${first} ${update('b', 'albums { nodes { id } }')} }`;

  test.each([
    ['a plan', {}],
    ['graphql-js', { plugins: [observer] }],
  ])('only the list fails, with %s', async (_, options) => {
    // One list of tracks fits, and the albums of the second mutation.
    const gateway = await start(2 * 24 + 2 * 12 + 50 + 4, options);
    const { body } = await gateway.post(text);
    expect(body.data).toMatchObject({
      a: {
        artist: { name: 'a', albums: { nodes: [{ tracks: { nodes: { length: 10 } } }, { tracks: null }] } },
      },
      b: { artist: { name: 'b', albums: { nodes: [{ id: '1' }, { id: '2' }] } } },
    });
    expect(body.errors).toMatchObject([
      {
        message: expect.stringMatching(/a.artist.albums.nodes.tracks .* \(the writes were applied\)$/),
        path: ['a', 'artist', 'albums', 'nodes', 1, 'tracks'],
        extensions: { code: 'LIMIT_EXCEEDED', limit: 'cost', applied: true },
      },
    ]);
  });
});

test.each(transports.slice(1))('each event over $name has the whole limit', async ({ open }) => {
  const gateway = await start(13 + 2 * 12 + 20 * 2);
  const { body } = await gateway.post('{ artists { changesCursor } }');
  const transport = open(gateway);
  const { results } = transport.listen({
    query: `subscription ($after: String) { artistChanged(after: $after) { artist { ${albums} } } }`,
    variables: { after: asObject(body.data?.['artists'])['changesCursor'] },
  });
  const rename = async (artistId: number) => {
    const { length } = results;
    await gateway.post(
      `mutation { updateArtist(input: { id: ${artistId}, name: "${length}" }) { bookmark } }`,
    );
    return waitFor('the event has arrived', () => results[length]);
  };
  await gateway.post('mutation { addTrack(input: { id: 81, name: "Bonus", albumId: 3 }) { bookmark } }');
  expect(await rename(1)).toEqual({ data: { artistChanged: { artist } } });
  expect(await rename(2)).toEqual({
    data: null,
    errors: [exceeded(77, 'artistChanged.artist.albums.nodes.tracks')],
  });
  expect(await rename(1)).toEqual({ data: { artistChanged: { artist } } });
  transport.dispose();
});

/** Sends a query twice, with two tokens of the rate limit. */
async function statusesOf(text: string): Promise<readonly number[]> {
  const gateway = await start(5_000, { settings: { rateLimit: 2 }, clock: new ManualClock() });
  return [(await gateway.post(text)).status, (await gateway.post(text)).status];
}

test('the rate limit is charged for the rows, not for the estimate', async () => {
  expect(await statusesOf(query)).toEqual([200, 200]);
  const names = ids(10).map((each) => `n${each}: name`);
  expect(await statusesOf(query.replace('name', names.join(' ')))).toEqual([200, 429]);
});

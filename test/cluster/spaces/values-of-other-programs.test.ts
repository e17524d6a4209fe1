import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';
import { needs } from '../../support/needs.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* Rows that another program, or version 0.3.0, has stored as the gateway would not: they are found, compared, changed and removed. */

const { engine } = await findTestTarantool();
const hasTimes = engine === 'tarantool3';

const cluster = useCluster({
  names: ['instance001'],
  adjust: (config) => {
    Object(config['roles_cfg'])['roles.records'].spaces.notes = {
      fields: [
        { name: 'id', type: 'unsigned' },
        { name: 'title', type: 'string', unique: true },
        { name: 'body', type: 'string', multiline: true, is_nullable: true },
        { name: 'at', type: hasTimes ? 'datetime' : 'string', is_nullable: true, index: true },
      ],
      rows: [[1, ' Cafe\u0301 ', 'one\r\ntwo ']],
    };
  },
});
let gateway: TestGateway;

const [nfc, nfd, mixed] = ['Renée', 'Rene\u0301e', 'Re\u0301sumé'];

beforeAll(async () => {
  gateway = await startGateway(cluster());
  const leader = await cluster().waitForLeader();
  const time = `require('datetime').parse('2026-01-31T14:30:00.123456+02:30')`;
  await cluster().evaluate(
    leader,
    `local titles, at = {...}, ${hasTimes ? time : 'nil'}
     for i, title in ipairs(titles) do box.space.notes:insert({10 + i, title, 'a\\r\\nb', at}) end`,
    nfd,
    'Ann ',
    mixed,
  );
});
afterAll(() => gateway?.stop());

interface Note {
  readonly id: string;
  readonly title: string;
  readonly body: string;
  readonly at: string;
}
const fields = 'id title body at';

async function find(filter: object): Promise<readonly Note[]> {
  const query = `query ($filter: NoteFilter) { notes(filter: $filter) { nodes { ${fields} } } }`;
  return Object(await gateway.ask(query, { filter })).notes.nodes;
}
const idsOf = async (filter: object) => (await find(filter)).map(({ id }) => id);
const write = async (name: string, input: object): Promise<Note> => {
  const type = `${name.slice(0, 1).toUpperCase()}${name.slice(1)}Input`;
  const query = `mutation ($input: ${type}!) { ${name}(input: $input) { note { ${fields} } } }`;
  return Object(await gateway.ask(query, { input }))[name].note;
};

test('first rows are stored in their normal form', async () => {
  expect(await find({ title: { eq: 'Café' } })).toMatchObject([{ id: '1', title: 'Café', body: 'one\ntwo' }]);
});

describe('a text in another form', () => {
  test.each([
    [{ eq: nfc }, '11'],
    [{ eq: nfd }, '11'],
    [{ in: ['x', nfc] }, '11'],
    [{ startsWith: 'René' }, '11'],
    [{ contains: 'née' }, '11'],
    [{ eq: 'Ann ' }, '12'],
    [{ startsWith: 'Ann' }, '12'],
    [{ eq: mixed }, '13'],
  ])('is found by %j', async (title, id) => {
    expect(await idsOf({ title })).toEqual([id]);
  });

  test.each([nfc, ` ${nfd}`, 'Ann'])('counts where %j must be unique', async (title) => {
    await expect(write('addNote', { title })).rejects.toMatchObject({ codes: ['NOTE_EXISTS'] });
  });

  test('is compared with the value that was read, stays as it is, and can be corrected', async () => {
    for (const id of ['11', '12', '13']) {
      const [note] = (await find({})).filter((each) => each.id === id);
      const { title = '', body = '' } = note ?? {};
      const expected = { title, body };
      expect(await write('updateNote', { id, body, expected })).toMatchObject({ title, body: 'a\nb' });
      const corrected = title.normalize('NFC').trim();
      expect(await write('updateNote', { id, title, expected })).toMatchObject({ title: corrected });
    }
  });

  test('is compared in any form', async () => {
    const note = await write('addNote', { title: ' Zoe\u0308 ', body: '\tx\r\n\ty' });
    expect(note).toMatchObject({ title: 'Zoë', body: 'x\n\ty' });
    const expected = { title: ' Zoe\u0308 ', body: 'x\r\n\ty' };
    expect(await write('updateNote', { id: note.id, body: null, expected })).toMatchObject({ body: null });
    await expect(write('addNote', { title: 'Zoe\u0308' })).rejects.toMatchObject({ codes: ['NOTE_EXISTS'] });
  });
});

test(
  'a time with microseconds and a time zone is found and compared as it was read',
  needs('Tarantool 3'),
  async () => {
    const [note] = await find({ title: { eq: 'Ann' } });
    const { id = '', at = '' } = note ?? {};
    expect(at).toBe('2026-01-31T12:00:00.123456Z');
    expect(await idsOf({ at: { eq: at } })).toContain(id);
    expect(await idsOf({ at: { in: [at] } })).toContain(id);
    expect(await idsOf({ at: { gt: at } })).toEqual([]);
    expect(await write('updateNote', { id, at, expected: { at } })).toMatchObject({ at });
    const query = `query ($after: String) {
    notes(first: 1, after: $after, orderBy: {field: AT, direction: DESC}) {
      nodes { id at } pageInfo { endCursor }
    }
  }`;
    const seen: string[] = [];
    let after: string | null = null;
    for (let page = 0; page < 3; page += 1) {
      const { nodes, pageInfo }: { nodes: Note[]; pageInfo: { endCursor: string } } = Object(
        await gateway.ask(query, { after }),
      ).notes;
      seen.push(...nodes.map((node) => node.id));
      after = pageInfo.endCursor;
    }
    expect(seen).toEqual(['13', '12', '11']);
  },
);

import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { decodeList, encodeList } from '../../../src/records/query/cursor.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';

/* Past changes under rules with relations, when a new row has the id of a removed one. */

const id = { name: 'id', type: 'unsigned' };
const title = { name: 'title', type: 'string' };
const ofTenant = { tenant: { claim: 'tenant' } };
const ofMember = { members: { login: { claim: 'sub' } } };
const belongsTo = (name: string, references: string) => ({
  name,
  type: 'unsigned',
  references,
  on_remove: 'cascade',
});
const spaces = {
  projects: {
    read: ofTenant,
    write: true,
    fields: [id, { name: 'tenant', type: 'string', default: ofTenant.tenant }],
  },
  tasks: {
    read: { project: ofTenant },
    write: true,
    fields: [id, belongsTo('project_id', 'projects'), title],
  },
  offers: {
    read: true,
    write: true,
    fields: [id, belongsTo('project_id', 'projects'), { ...title, read: { project: ofTenant } }],
  },
  rumors: {
    read: { not: { project: ofTenant } },
    write: true,
    fields: [id, belongsTo('project_id', 'projects'), title],
  },
  clubs: { read: { or: [ofMember, { permission: 'clubs:all' }] }, write: true, fields: [id, title] },
  members: {
    read: true,
    write: true,
    fields: [id, belongsTo('club_id', 'clubs'), { name: 'login', type: 'string' }],
  },
};

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let ann: Caller;
let bob: Caller;
let admin: Caller;

beforeAll(async () => {
  gateway = await startWithTokens(cluster());
  ann = await gateway.as({ sub: 'ann', tenant: 'a' }, 'history:view');
  bob = await gateway.as({ sub: 'bob', tenant: 'b' }, 'history:view');
  admin = await gateway.as({ sub: 'admin', tenant: ['a', 'b'] }, 'clubs:all');
  const all = '{ tasks { changesCursor } offers { totalCount } rumors { totalCount } clubs { totalCount } }';
  await waitFor('the spaces are served', async () => (await ann.codesOf(all)).length === 0);
});
afterAll(() => gateway.stop());

async function write(caller: Caller, ...mutations: readonly string[]): Promise<void> {
  for (const mutation of mutations)
    expect(await caller.codesOf(`mutation { ${mutation} { bookmark } }`)).toEqual([]);
}

const addProject = (project: number, lists = '') => `addProject(input: { id: ${project}, ${lists} })`;
const addClub = (name: string) => `addClub(input: { id: 5, title: "${name}" })`;
const removeProject = (project: number) => `removeProject(input: { id: ${project} })`;

/** Such as `ADDED secret`, the newest first. */
async function readHistory(caller: Caller, field: string): Promise<readonly string[]> {
  const { data, errors } = await caller.post(
    `{ history: ${field} { nodes { kind before { title } after { title } } } }`,
  );
  expect(errors).toBeUndefined();
  const nodes: { kind: string; before?: { title: string }; after?: { title: string } }[] =
    Object(data).history.nodes;
  return nodes.map(({ kind, before, after }) => `${kind} ${(after ?? before)?.title}`);
}

describe('the history', () => {
  test('has the children of the present parent, but not those of an earlier one', async () => {
    await write(ann, addProject(1, 'tasks: [{ id: 10, title: "secret" }]'), removeProject(1));
    await write(bob, addProject(1, 'tasks: [{ id: 10, title: "own" }]'));
    expect(await readHistory(bob, 'taskHistory(id: 10)')).toEqual(['ADDED own']);
  });

  test('hides the children of an earlier parent after many changes of other parents', async () => {
    await write(ann, addProject(8, 'tasks: [{ id: 80, title: "secret" }]'), removeProject(8));
    await write(bob, addProject(8));
    // The first read of a log gets fewer entries than these.
    await cluster().evaluate('a1', "for id = 100, 149 do box.space.projects:insert({id, 'c'}) end");
    await write(bob, 'addTask(input: { id: 80, projectId: 8, title: "own" })');
    expect(await readHistory(bob, 'taskHistory(id: 80)')).toEqual(['ADDED own']);
  });

  test('hides the children of a parent that one transaction has replaced', async () => {
    await write(ann, addProject(2, 'tasks: [{ id: 20, title: "secret" }]'));
    const replace = `mutation @transaction { ${removeProject(2)} { bookmark } ${addProject(2, 'tenant: "b"')} { bookmark } }`;
    expect(await admin.codesOf(replace)).toEqual([]);
    expect(await readHistory(bob, 'taskHistory(id: 20)')).toEqual([]);
  });

  test('hides a field whose rule asks for the parent', async () => {
    await write(ann, addProject(3, 'offers: [{ id: 30, title: "secret" }]'), removeProject(3));
    await write(bob, addProject(3));
    expect(await readHistory(bob, 'offerHistory(id: 30)')).toEqual(['REMOVED null', 'ADDED null']);
  });

  test('does not show to everybody what a removed parent has hidden', async () => {
    await write(ann, addProject(4));
    await cluster().evaluate('a1', "box.space.rumors:insert({40, 4, 'secret'})");
    expect(await readHistory(bob, 'rumorHistory(id: 40)')).toEqual(['ADDED secret']);
    await write(ann, removeProject(4));
    expect(await readHistory(ann, 'rumorHistory(id: 40)')).toEqual([]);
  });

  test('shows a new member the past of the row, but not that of an earlier row with its id', async () => {
    await write(admin, addClub('secret'), 'removeClub(input: { id: 5 })', addClub('first'));
    await write(
      admin,
      'updateClub(input: { id: 5, title: "second" })',
      'addMember(input: { clubId: 5, login: "bob" })',
    );
    expect(await readHistory(bob, 'clubHistory(id: 5)')).toEqual(['UPDATED second', 'ADDED first']);
  });
});

const readCursor = async (): Promise<string> =>
  Object((await bob.post('{ tasks { changesCursor } }')).data).tasks.changesCursor;

async function readFirstEvent(after: string): Promise<unknown> {
  const subscription = bob.subscribe(`subscription { taskChanged(after: "${after}") { task { title } } }`);
  onTestFinished(() => subscription.stop());
  await waitFor('an event arrives', () => subscription.events.length > 0);
  return subscription.events[0];
}

describe('a subscription', () => {
  test('gets nothing from a cursor whose positions are from different moments', async () => {
    const [name, earlierTasks] = decodeList(await readCursor());
    await write(ann, addProject(6, 'tasks: [{ title: "secret" }]'), removeProject(6));
    await write(bob, addProject(6));
    const unedited = await readCursor();
    const [, , laterProjects] = decodeList(unedited);
    await write(bob, 'addTask(input: { projectId: 6, title: "own" })');

    expect(await readFirstEvent(encodeList([name, earlierTasks, laterProjects]))).toBe('CURSOR_EXPIRED');
    expect(await readFirstEvent(unedited)).toEqual({ task: { title: 'own' } });
  });

  test('does not get the children of a later parent with the id of its own', async () => {
    await write(bob, addProject(7));
    const cursor = await readCursor();
    await write(bob, removeProject(7));
    await write(ann, addProject(7, 'tasks: [{ title: "secret" }]'));
    expect(await readFirstEvent(cursor)).toBe('CURSOR_EXPIRED');
  });
});

import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';

/*
 * Callers with the same access share events and live results. Here callers whose tokens differ only a little send the same documents,
 * while rows go from each state to each other state.
 */

const spaces = {
  files: {
    read: { or: [{ tenant: { claim: 'tenant' } }, { tenant: { eq: 'public' } }] },
    write: true,
    fields: fieldsOf('id:unsigned tenant:string team:string version:unsigned secret:string?', {
      secret: { read: { or: [{ team: { claim: 'org.team' } }, { permission: 'files:secrets' }] } },
    }),
  },
};

interface User {
  readonly tenant?: string | readonly string[];
  readonly team?: string | readonly string[];
  readonly permissions?: readonly string[];
}

const users: readonly User[] = [
  { tenant: 'a', team: 'x' },
  { tenant: 'A', team: 'x' },
  { tenant: 'b', team: 'x' },
  { tenant: ['a', 'b'], team: 'x' },
  { tenant: ['a', 'c'], team: 'x' },
  { tenant: 'a,b', team: 'x' },
  { tenant: 'a', team: 'y' },
  { tenant: 'a', team: ['x', 'y'] },
  { tenant: 'a', team: 'x', permissions: ['files:secrets'] },
  { tenant: 'a' },
  { team: 'a' },
];

interface File {
  readonly id: number;
  readonly tenant: string;
  readonly team: string;
  readonly version: number;
}

interface Change {
  readonly id: number;
  readonly before: File | null;
  readonly after: File | null;
}

const states = [null, ...['a', 'b', 'a,b'].flatMap((tenant) => ['x', 'y'].map((team) => ({ tenant, team })))];
const pairs = states.flatMap((from) => states.map((to) => ({ from, to })));

/** Everybody sees this change, so its event shows that all earlier events have arrived. */
const addPublicFile = (id: number): Change => ({
  id,
  before: null,
  after: { id, tenant: 'public', team: 'x', version: 1 },
});
const opening = addPublicFile(1);
const changes = [
  ...pairs.map(({ from, to }, index): Change => {
    const id = index + 2;
    return { id, before: from && { ...from, id, version: 1 }, after: to && { ...to, id, version: 2 } };
  }),
  addPublicFile(100),
];

const getSecret = ({ id, version }: File) => `${id}.${version}`;

function show({ tenant, team, permissions = [] }: User, file: File | null) {
  if (file === null || ![tenant, 'public'].flat().includes(file.tenant)) return null;
  const showsSecret = permissions.length > 0 || [team].flat().includes(file.team);
  return { id: String(file.id), version: file.version, secret: showsSecret ? getSecret(file) : null };
}

function predictEvents(user: User, { id, before, after }: Change): readonly object[] {
  const [previous, file] = [show(user, before), show(user, after)];
  if (file === null)
    return previous === null ? [] : [{ kind: 'REMOVED', id: String(id), file, previous: null }];
  return [{ kind: previous === null ? 'ADDED' : 'UPDATED', id: String(id), file, previous }];
}

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;

beforeAll(async () => {
  await waitForSchema(cluster());
  gateway = await startWithTokens(cluster());
});
afterAll(() => gateway?.stop());

async function store(state: 'before' | 'after', written: readonly Change[]): Promise<void> {
  const rows = written.map(({ id, [state]: file }) =>
    file === null ? [id] : [id, file.tenant, file.team, file.version, getSecret(file)],
  );
  const write = `box.begin()
    for _, row in ipairs((...)) do
      if #row == 1 then box.space.files:delete(row) else box.space.files:replace(row) end
    end
    require('replicaset.leadership').commit()`;
  await cluster().evaluate('a1', write, rows);
}

function subscribe(caller: Caller, query: string): readonly unknown[] {
  const subscription = caller.subscribe(query);
  onTestFinished(() => subscription.stop());
  return subscription.events;
}

test('each caller gets only its own rows and fields, in new rows, previous rows and live results', async () => {
  await store('before', changes);
  const reader = await gateway.as({});
  const readCursor = async () =>
    (await reader.post<{ files: { changesCursor: string } }>('{ files { changesCursor } }')).data?.files
      .changesCursor;
  const cursor = await waitFor('the changes are recorded', readCursor);

  const fields = '{ id version secret }';
  const eventQuery = `subscription { fileChanged(after: "${cursor}") { kind id file ${fields} previous ${fields} } }`;
  const liveQuery = `query @live { files(first: 100) { nodes ${fields} } }`;
  const listeners = await Promise.all(
    users.map(async (user) => {
      const { tenant, team, permissions = [] } = user;
      const caller = await gateway.as({ sub: 'ann', tenant, org: { team } }, ...permissions);
      return { user, events: subscribe(caller, eventQuery), results: subscribe(caller, liveQuery) };
    }),
  );
  const waitForFile = (id: number) =>
    waitFor(`all callers have the file ${id}`, () =>
      listeners.every(({ events, results }) =>
        [events, results].every((received) => JSON.stringify(received).includes(`"id":"${id}"`)),
      ),
    );

  await store('after', [opening]);
  await waitForFile(opening.id);
  await store('after', changes);
  await waitForFile(100);

  for (const { user, events, results } of listeners) {
    const all = [opening, ...changes];
    const nodes = all.flatMap(({ after }) => show(user, after) ?? []);
    expect(events, JSON.stringify(user)).toEqual(all.flatMap((change) => predictEvents(user, change)));
    expect(results.at(-1), JSON.stringify(user)).toEqual({ nodes });
  }
});

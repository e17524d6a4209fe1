import { beforeAll, describe, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import type { Thing } from '../../cluster/rules/ways/project.js';
import { useProject, type User } from '../../cluster/rules/ways/users.js';
import { readingWays, writingWays, type Request, type Way } from '../../cluster/rules/ways/ways.js';
import { transports, type Operation, type Transport } from '../../contract/http/transports.js';

/*
 * The table of access. Its rows are the protected things of project.ts, and its columns the ways of ways.ts, each on every transport that
 * can carry it. In each cell, Bob must learn or change nothing, and the same request of Ann must succeed: so no cell passes on a typing mistake.
 */

/** Sends a request, and resolves to the text of all that the user receives. */
type Sender = (user: User) => Promise<string>;

function getTransport({ transports: opened }: User, name: string): Transport {
  const transport = opened.get(name);
  if (transport === undefined) throw new Error(`There is no transport ${name}`);
  return transport;
}

async function sendHttp({ caller }: User, path: string, body?: object): Promise<string> {
  const post = body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) };
  const response = await fetch(new URL(path, caller.url), { headers: caller.headers, ...post });
  return response.text();
}

/** Listens until the results match `end`. */
async function listen(transport: Transport, operation: Operation, end: RegExp): Promise<string> {
  const { results, leave } = transport.listen(operation);
  await waitFor(`results that match ${end}`, () => end.test(JSON.stringify(results)));
  leave();
  return JSON.stringify(results);
}

async function runTask({ caller }: User, text: string): Promise<string> {
  const { data } = await caller.post<{ id: string }>(text);
  const follow = `{ backgroundTask(id: "${data?.id}") { state } }`;
  await waitFor('the task has ended', async () =>
    /FINISHED|FAILED/.test(JSON.stringify(await caller.post(follow))),
  );
  return JSON.stringify(await caller.post('{ links { nodes { label } } }')).replaceAll('\\', '');
}

/** Returns a sender for each transport that can carry a request, by its name. */
function listSenders(request: Request): ReadonlyMap<string, Sender> {
  if (request.kind === 'http')
    return new Map([['http', (user) => sendHttp(user, request.path, request.body)]]);
  // A task does not depend on the transport of its mutation.
  if (request.kind === 'task') return new Map([['http', (user) => runTask(user, request.text)]]);

  const { kind, text: query } = request;
  const senders = new Map<string, Sender>();
  for (const { name } of transports) {
    const open = (user: User) => getTransport(user, name);
    if (kind !== 'subscription')
      senders.set(name, async (user) => JSON.stringify(await open(user).run({ query })));
    if (name === 'http') continue;

    if (kind === 'subscription')
      senders.set(name, (user) =>
        listen(open(user), { query, variables: { after: user.after } }, /"id":"4"/),
      );
    if (kind === 'query') {
      senders.set(`${name}, @live`, (user) => listen(open(user), { query: `query @live ${query}` }, /\{/));
      senders.set(`${name}, live`, (user) =>
        listen(open(user), { query: `subscription { live ${query} }` }, /\{/),
      );
    }
  }
  if (kind === 'query' || kind === 'plain query')
    senders.set('GET', (user) => sendHttp(user, `/graphql?query=${encodeURIComponent(query)}`));
  return senders;
}

const saveRows = `
  local saved = {}
  for _, name in ipairs({'teams', 'notes', 'links'}) do saved[name] = box.space[name]:select() end
  rawset(_G, 'saved_rows', saved)`;

/** Lua that puts back the saved rows. Returns true if a note had been changed. */
const restoreRows = `
  local msgpack, has_changed = require('msgpack'), {}
  for name, rows in pairs(saved_rows) do
    local space, is_saved = box.space[name], {}
    for _, row in ipairs(rows) do
      is_saved[row.id] = true
      if msgpack.encode({space:get(row.id)}) ~= msgpack.encode({row}) then has_changed[name] = space:replace(row) end
    end
    for _, row in ipairs(space:select()) do
      if not is_saved[row.id] then has_changed[name] = space:delete(row.id) end
    end
  end
  return has_changed.notes ~= nil`;

/** With this hook, graphql-js executes the operations, and on each transport they pass through Apollo Server. */
const fieldPlugin = `export default [{
  requestDidStart: async () => ({
    executionDidStart: async () => ({ willResolveField() {} }),
    async willSendResponse({ response }) { response.http.headers.set('x-plugin', 'seen'); },
  }),
}];`;

describe.each([
  { name: 'without plugins', plugins: undefined },
  { name: 'with a plugin', plugins: fieldPlugin },
])('$name', ({ plugins }) => {
  const getProject = useProject(plugins);
  beforeAll(async () => {
    const { cluster, ann } = getProject();
    await cluster.evaluate('a1', saveRows);
    const { headers } = await fetch(`${ann.caller.url}?query={__typename}`, { headers: ann.caller.headers });
    expect(headers.has('x-plugin')).toBe(plugins !== undefined);
  });

  /** Expects that a request succeeds for Ann, and not for Bob, on each transport. */
  async function expectAccess(
    request: Request,
    succeeds: (text: string, hasWritten: boolean) => boolean,
  ): Promise<void> {
    const { cluster, ann, bob } = getProject();
    const canWrite = ['mutation', 'task', 'http'].includes(request.kind);
    for (const [transport, send] of listSenders(request)) {
      // Bob follows Ann, so that he would also get what was kept or shared for her.
      for (const user of [ann, bob]) {
        const text = await send(user);
        const hasWritten = canWrite && (await cluster.evaluate('a1', restoreRows)) === true;
        expect(succeeds(text, hasWritten), `${user === ann ? 'Ann' : 'Bob'}, ${transport}: ${text}`).toBe(
          user === ann,
        );
      }
    }
  }

  describe.each(readingWays)('reading by $name', ({ things, request, shows }: Way) => {
    test.each(things)('protects $name', async (thing: Thing) => {
      const revealing = shows?.(thing) ?? thing.secret;
      await expectAccess(request(thing), (text) => text.includes(revealing));
    });
  });

  describe.each(writingWays)('writing by $name', ({ things, request }: Way) => {
    test.each(things)('protects $name', async (thing: Thing) => {
      await expectAccess(request(thing), (_, hasWritten) => hasWritten);
    });
  });
});

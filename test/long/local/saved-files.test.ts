import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { createConsoleEvaluator } from '../../../src/local/node-console.js';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { needs } from '../../support/needs.js';
import {
  declareBooks,
  editConfig,
  optionalText,
  outputAfter,
  saveConfig,
  spacesPath,
} from '../../support/processes/edited-project.js';
import type { Launched } from '../../support/processes/launched.js';
import { Place } from '../../support/processes/place.js';

let place: Place;
let launched: Launched;
let original: string;
let metricsAddress: string;

beforeAll(async () => {
  place = await Place.create();
  await declareBooks(place);
  original = await readFile(place.configPath, 'utf8');
  metricsAddress = `127.0.0.1:${(await findFreePorts(1)).join()}`;
  launched = place.start({ METRICS_ADDRESS: metricsAddress });
  await launched.waitForOutput(/Ctrl-C stops everything/);
});
// Undoes the mistakes of the last test.
beforeEach(() => accept(() => saveConfig(place, original)));
afterAll(() => place?.leave());

async function accept(save: () => unknown): Promise<void> {
  expect(await outputAfter(launched, save)).toMatch(/Reloaded$/);
}

const nodes = ['instance001', 'instance002', 'instance003'];

/** Rejects unless every node can order by the field. */
async function orderOnAllNodes(field: string): Promise<unknown> {
  const lists = nodes.map(
    (node) =>
      `${node}: books(first: 1, orderBy: { field: ${field.toUpperCase()} }, read: { node: "${node}" }) { nodes { ${field} } }`,
  );
  return place.query(`{ ${lists.join(' ')} }`);
}

const untilAllNodesServe = (field: string) =>
  waitFor(`all nodes serve ${field}`, () => orderOnAllNodes(field).catch(() => null), { timeoutMs: 30_000 });

const leaderName = async (): Promise<string | undefined> =>
  Object(await place.query('{ topology { leader { name } } }')).topology.leader?.name;

async function followerPids(): Promise<readonly number[]> {
  const leader = await leaderName();
  const followers = nodes.filter((name) => name !== leader);
  return Promise.all(
    followers.map(async (name) => Number(await readFile(`${place.dataDir}/${name}/tarantool.pid`, 'utf8'))),
  );
}

test('a field is added with a typo, corrected and removed, and no request fails', async () => {
  const url = `${place.url.replace('http', 'ws')}/graphql`;
  const socket = createClient({ url, webSocketImpl: WebSocket, lazy: false, retryAttempts: 0 });
  onTestFinished(() => socket.dispose());
  const finished = new AbortController();
  const failures: unknown[] = [];
  const write = () => place.query('mutation { addBook(input: { title: "Ulysses" }) { book { id } } }');
  const clients = [write, () => orderOnAllNodes('id')].map(async (request) => {
    while (!finished.signal.aborted) await request().catch((error: unknown) => failures.push(error));
  });
  try {
    for (const name of ['autor', 'author']) {
      await accept(() => declareBooks(place, optionalText(name)));
      await orderOnAllNodes(name);
      const { value } = await socket.iterate({ query: `{ book(id: 1) { ${name} } }` }).next();
      expect(value).toEqual({ data: { book: { [name]: null } } });
    }
    await accept(() => declareBooks(place));
  } finally {
    finished.abort();
    await Promise.all(clients);
  }
  expect(failures).toEqual([]);
  expect(await (await fetch(`${place.url}/schema.graphql`)).text()).not.toMatch(/author:|employee/i);
});

/** Counts the spaces that a node loads, and the reloads of its file. */
const countWork = `
  require('records.catalog.spaces').other_declarations()
  local counts = {loaded = 0, reloads = 0}
  rawset(_G, 'counts', counts)
  local function count(key, module, name)
    local original = module[name]
    module[name] = function(...)
      counts[key] = counts[key] + 1
      return original(...)
    end
  end
  count('loaded', require('records.declaration.declared_space'), 'load')
  count('reloads', require('config'), 'reload')`.replaceAll('\n', ' ');

test('for a save, a node loads only the changed space, and not its file', async ({ signal }) => {
  const evaluate = createConsoleEvaluator(place.dataDir);
  await accept(() => declareBooks(place, optionalText('series')));
  for (const node of nodes) await evaluate(node, countWork, signal);

  await accept(() => declareBooks(place, optionalText('volume')));
  // The leader can load the space for the plan too.
  const isLittle = 'counts.loaded >= 1 and counts.loaded <= 2 and counts.reloads == 0';
  for (const node of nodes) expect(await evaluate(node, isLittle, signal)).toContain('- true');
});

const declareShelves = (...others: readonly object[]) =>
  editConfig(place, (config) =>
    config.setIn([...spacesPath, 'shelves'], { fields: [{ name: 'id', type: 'unsigned' }, ...others] }),
  );

test('a new space can be changed until it has values, and these are never lost', async () => {
  const room = { name: 'room', type: 'string' };
  const label = { name: 'label', type: 'string' };
  await accept(() => declareShelves({ name: 'rom', type: 'unsigned', unique: true }, label));
  expect(await (await fetch(`http://${metricsAddress}/metrics`)).text()).toContain('{code="SHELF_EXISTS"} 0');
  await accept(() => declareShelves(room, label, optionalText('note')));
  await place.query('mutation { addShelf(input: { id: 1, room: "A", label: "B", note: "C" }) { bookmark } }');

  const asNumber = await outputAfter(launched, () => declareShelves(room, { ...label, type: 'unsigned' }));
  expect(asNumber).toMatch(/first clear it in row 1[^]*Not reloaded/);
  const asRemark = await outputAfter(launched, () => declareShelves(room, label, optionalText('remark')));
  expect(asRemark).toMatch(/remark is new, and could have the values of note[^]*Not reloaded/);
  const hidden = await outputAfter(launched, () => declareShelves(room, label));
  expect(hidden).toContain('note is no longer declared, and keeps its values');
  await accept(() => declareShelves({ ...optionalText('comment'), renamed_from: 'note' }, room));
  expect(await place.query('{ shelf(id: 1) { comment note } }')).toEqual({
    shelf: { comment: 'C', note: 'C' },
  });
});

const declareOrders = (keys: object) =>
  editConfig(place, (config) => {
    const fields = [
      { name: 'id', type: 'unsigned' },
      { name: 'state', type: 'string', ...keys },
    ];
    config.setIn([...spacesPath, 'orders'], { fields, rows: [[1, 'NEW']] });
  });

const setState = (state: string) =>
  place.query(`mutation { updateOrder(input: { id: 1, state: ${state} }) { order { state } } }`);

test('values are added at once, and dropped only when no row has them', async () => {
  const refusal = ', field state: spaces.orders.fields[1]: state of row 1 is not among its values';
  await accept(() => declareOrders({}));
  await setState('"PAID"');
  expect(await outputAfter(launched, () => declareOrders({ values: ['NEW'] }))).toContain(refusal);
  await accept(() => declareOrders({ values: ['NEW', 'PAID'] }));
  expect(await outputAfter(launched, () => declareOrders({ values: ['NEW', 'SENT'] }))).toContain(refusal);
  await accept(() => declareOrders({ values: ['NEW', 'PAID', 'SENT'] }));
  expect(await setState('SENT')).toEqual({ updateOrder: { order: { state: 'SENT' } } });
  await accept(() => declareOrders({ values: ['NEW', 'SENT'] }));
});

const declareLoans = (constraints: object) =>
  editConfig(place, (config) => {
    const fields = [
      { name: 'id', type: 'unsigned' },
      { name: 'book_id', type: 'unsigned', ...constraints },
    ];
    config.setIn([...spacesPath, 'loans'], { fields });
  });

test('constraints that are removed no longer hold', async () => {
  await place.query('mutation { addBook(input: { id: 9000, title: "Lent" }) { bookmark } }');
  await accept(() => declareLoans({}));
  const lendAgain = 'mutation { addLoan(input: { bookId: 9000 }) { bookmark } }';
  await place.query(lendAgain);
  await accept(() => declareLoans({ unique: true, references: 'books' }));
  await expect(place.query(lendAgain)).rejects.toThrow('LOAN_EXISTS');
  await accept(() => declareLoans({}));
  await place.query(lendAgain);
  await place.query('mutation { removeBook(input: { id: 9000 }) { bookmark } }');
});

test('mistakes are printed, and a restarted node has the last good declaration', async () => {
  await accept(() => declareBooks(place, optionalText('author')));
  const mistakes: readonly (readonly [() => Promise<void>, RegExp])[] = [
    [() => declareBooks(place, { name: 'year', type: 'int' }), /spaces\.books\.fields\[2\]\.type/],
    [
      () => writeFile(place.configPath, original.replace('password: gateway', 'password: other')),
      /start again/,
    ],
    [
      () =>
        writeFile(
          place.configPath,
          original.replace('roles_cfg:', 'roles_cfg:\n  roles.failover: { fast: true }'),
        ),
      /refuses.*has no settings/,
    ],
    [() => writeFile(place.configPath, 'groups: ['), /not YAML/],
  ];
  for (const [save, message] of mistakes) {
    expect(await outputAfter(launched, save)).toMatch(message);
    await orderOnAllNodes('author');
  }
  const [pid] = await followerPids();
  process.kill(Number(pid), 'SIGKILL');
  await launched.waitForOutput(/was ended by SIGKILL/);
  launched.signal('SIGUSR2');
  await untilAllNodesServe('author');
});

const greeting = (text: string) => `import { query, t } from 'employee-gateway';
export const greeting = query({ permission: 'books:read', returns: t.string }, () => ${text});`;

test('operations are served as they are saved, with the types of the spaces beside them', async () => {
  const folder = `${place.directory}/operations`;
  const save = (text: string) => () => writeFile(`${folder}/greeting.ts`, greeting(text));
  await mkdir(folder);
  await accept(save("'Hello'"));
  expect(await outputAfter(launched, save('+'))).toContain('operations/greeting.ts:2');
  expect(await place.query('{ greeting }')).toEqual({ greeting: 'Hello' });
  await accept(save("'Howdy'"));
  await accept(() => declareBooks(place, optionalText('author')));
  expect(await place.query('{ greeting }')).toEqual({ greeting: 'Howdy' });
  expect(await readFile(`${folder}/spaces.d.ts`, 'utf8')).toContain('author: string | null');
  await accept(() => rm(folder, { recursive: true }));
  await expect(place.query('{ greeting }')).rejects.toThrow('Cannot query field');
});

test('imported files and packages are served once they exist, and their exceptions are printed', async () => {
  const save = (path: string, text: string) => () => writeFile(`${place.directory}/${path}`, text);
  for (const folder of ['operations', 'node_modules/word'])
    await mkdir(`${place.directory}/${folder}`, { recursive: true });
  const operation = save('operations/greeting.ts', `import { word } from '../helper';${greeting('word()')}`);
  expect(await outputAfter(launched, operation)).toContain("Cannot find module '../helper'");
  expect(await outputAfter(launched, save('helper.ts', "export { word } from 'word';"))).toContain(
    "Cannot find module 'word'",
  );
  await save('node_modules/word/package.json', '{ "main": "word.js" }')();
  await save('node_modules/word/word.js', "exports.word = () => 'Hi';")();
  await accept(save('node_modules/.package-lock.json', '{}'));
  expect(await place.query('{ greeting }')).toEqual({ greeting: 'Hi' });

  await accept(save('helper.ts', "export const word = () => { throw new Error('No word'); };"));
  await expect(place.query('{ greeting }')).rejects.toThrow('INTERNAL_SERVER_ERROR');
  await launched.waitForOutput(/Error: No word\n.*helper\.ts:1/);
  await accept(() => rm(`${place.directory}/operations`, { recursive: true }));
});

test('a node that is frozen during a save follows when it resumes', async () => {
  const pid = Number((await followerPids())[0]);
  process.kill(pid, 'SIGSTOP');
  await accept(() => declareBooks(place, optionalText('genre'))).finally(() => process.kill(pid, 'SIGCONT'));
  await untilAllNodesServe('genre');
});

test('a save while a node is down is complete, and does not doubt its version', async () => {
  const [pid] = await followerPids();
  process.kill(Number(pid), 'SIGKILL');
  await launched.waitForOutput(new RegExp(`process ${pid}\\) was ended`));
  const output = await outputAfter(launched, () =>
    declareBooks(place, { ...optionalText('code'), lowercase: true }),
  );
  expect(output).not.toContain('Not done yet');
  expect(output).not.toContain('version');
  launched.signal('SIGUSR2');
  await untilAllNodesServe('code');
});

test('a save without a leader is applied after the next election', async () => {
  const pids = await followerPids();
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  await waitFor('there is no leader', async () => (await leaderName()) === undefined);
  expect(await outputAfter(launched, () => declareBooks(place, optionalText('isbn')))).toContain(
    'There is no leader',
  );
  for (const pid of pids) process.kill(pid, 'SIGCONT');
  await untilAllNodesServe('isbn');
});

test('plugins.ts is served when it is created, changed and removed, and the last good one after a mistake', async () => {
  const path = `${place.directory}/plugins.ts`;
  const save = (version: string) => () =>
    writeFile(
      path,
      `export default [{ requestDidStart: async ({ response }) => void response.http.headers.set('x-plugin', '${version}') }];`,
    );
  const served = async () => (await fetch(`${place.url}/graphql?query={__typename}`)).headers.get('x-plugin');
  for (const version of ['one', 'two']) {
    await accept(save(version));
    expect(await served()).toBe(version);
  }
  const failing = "export default [{ serverWillStart() { throw new Error('No key'); } }];";
  expect(await outputAfter(launched, () => writeFile(path, failing))).toMatch(/No key[^]*Not reloaded/);
  expect(await served()).toBe('two');
  await accept(() => rm(path));
  expect(await served()).toBeNull();
});

const declareSeenAt = (keys: object) => () =>
  editConfig(place, (config) => {
    const seenAt = { name: 'seen_at', type: 'datetime', default: 'now', ...keys };
    config.setIn([...spacesPath, 'visits'], { fields: [{ name: 'id', type: 'unsigned' }, seenAt] });
  });

test('an unsafe declaration is reported once, with the line to write', async () => {
  expect(await outputAfter(launched, declareSeenAt({}))).toContain('give the field `write: false`');
  expect(await outputAfter(launched, declareSeenAt({}))).not.toContain('Warning');
  expect(await outputAfter(launched, declareSeenAt({ write: false }))).toMatch(
    /rules of visits do not apply.*\n.*ANONYMOUS_PERMISSIONS=none/,
  );
});

test('a rebuild shows its progress, and the next save cancels it', needs('Tarantool 3'), async () => {
  const evaluate = createConsoleEvaluator(place.dataDir);
  const onAllNodes = (expression: string) =>
    Promise.all(nodes.map((node) => evaluate(node, expression, new AbortController().signal)));
  await onAllNodes(`rawset(require('records.rebuild.copier'), 'sweep', function() end) ~= nil`);
  await place.query('mutation { addBook(input: { title: "Emma" }) { bookmark } }');
  await editConfig(place, (config) => {
    config.setIn([...spacesPath.slice(0, -1), 'rebuild_min_rows'], 1);
    config.addIn([...spacesPath, 'books', 'fields'], optionalText('rack'));
  });
  await launched.waitForOutput(/rebuilding books: 0 %/);

  await saveConfig(place, original);

  await launched.waitForOutput(/The rebuild is canceled[^]*Reloaded/);
  // The leader drops the copy in its next pass over the schema, and the followers replicate that.
  await waitFor('all nodes have dropped the copy', async () => {
    const outputs = await onAllNodes(`box.space['records.rebuild'] == nil`);
    return outputs.every((output) => output.includes('true'));
  });
});

import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import { getServerUrl } from '../../../../src/base/address.js';
import { packageRoot } from '../../../../src/base/package-root.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { audience, issuer, TokenIssuer } from '../../../support/fakes/token-issuer.js';
import { GatewayProcess } from '../../../support/processes/gateway-process.js';
import { Launched } from '../../../support/processes/launched.js';

/* The recipes of docs/apollo.md and for urql, with the bundle, and with the libraries as a project installs them. */

const id = { name: 'id', type: 'unsigned' };
const name = { name: 'name', type: 'string' };
const ids = Array.from({ length: 500 }, (_, at) => at + 1);
const spaces = {
  employees: {
    fields: [id, name, { name: 'salary', type: 'unsigned', permission: 'salaries:read' }],
    rows: ids.map((each) => [each, `Employee ${each}`, each * 10]),
  },
  artists: { fields: [id, name], rows: [[1, 'The Beatles']] },
  tracks: {
    fields: [id, name, { name: 'artist_id', type: 'unsigned', references: 'artists' }],
    rows: ['Yesterday', 'Michelle', 'Girl'].map((title, at) => [at + 1, title, 1]),
  },
};

const cluster = useCluster({ adjust: withSettings({ spaces }) });
const inProject = (path: string): string => join(dirname(cluster().definition.path), path);
const run = async (program: string, ...args: string[]): Promise<string> =>
  (await promisify(execFile)(program, args, { cwd: inProject('.'), timeout: 200_000 })).stdout;

const readPage = (page: string) => readFile(join(packageRoot, 'docs', page), 'utf8');
const manual = (await readPage('apollo.md')) + (await readPage('clients.md'));

/** Saves the code block of the manual that has this text. */
async function saveRecipe(path: string, text: string, edit = (code: string) => code): Promise<void> {
  const blocks = Array.from(manual.matchAll(/^```\w[^\n]*\n(.*?)^```/gms), ([, code = '']) => code);
  await writeFile(inProject(path), edit(blocks.find((code) => code.includes(text)) ?? ''));
}

let tokens: TokenIssuer;
const tokenOf = (sub: string, role: string) => tokens.token({ claims: { sub, roles: [role] } });
const withTokens = () => ({
  JWT_JWKS_URL: tokens.url,
  JWT_ISSUER: issuer,
  JWT_AUDIENCE: audience,
  JWT_ROLE_PERMISSIONS: 'hr=employees:read,salaries:read;staff=employees:read;router=subgraph:compose',
  RATE_LIMIT: '0',
});

beforeAll(async () => {
  tokens = await TokenIssuer.start();
  await cp(join(import.meta.dirname, 'project'), inProject('.'), { recursive: true });
  await run('npm', 'ci', '--ignore-scripts', '--prefer-offline', '--no-audit');
  await symlink(packageRoot, inProject('node_modules/employee-gateway'));
  await cluster().waitForLeader();
});
afterEach(() => rm(inProject('plugins.ts'), { force: true }));
afterAll(() => tokens.close());

async function serve(environment: Record<string, string> = {}): Promise<GatewayProcess> {
  const gateway = await GatewayProcess.start(cluster().definition.path, environment);
  onTestFinished(async () => void (await gateway.end('SIGKILL')));
  return gateway;
}

async function post(url: string, query: string, token = '') {
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` };
  const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify({ query }) });
  const body: { data?: unknown; errors?: unknown[] } = JSON.parse(await response.text());
  return { status: response.status, headers: response.headers, body };
}

interface Report {
  readonly tracesPerQuery: Record<string, { statsWithContext: { perTypeStat: object }[] }>;
}

test.each(['production', 'development'])(
  'usage reporting gets operations and their fields in %s',
  async (mode) => {
    const protobuf = createRequire(inProject('.'))(
      inProject('node_modules/@apollo/usage-reporting-protobuf'),
    );
    const reports: Report[] = [];
    const mock = createServer((request, response) => {
      void buffer(request).then((body) => {
        reports.push(protobuf.Report.decode(gunzipSync(body)));
        return response.end();
      });
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void mock.close());
    await once(mock, 'listening');
    const options = JSON.stringify({ endpointUrl: getServerUrl(mock, '127.0.0.1'), sendTraces: false });
    await saveRecipe('plugins.ts', 'UsageReporting', (code) =>
      code.replace('Reporting()', `Reporting(${options})`),
    );
    const gateway = await serve({ APOLLO_KEY: 'key', APOLLO_GRAPH_REF: 'staff@test', NODE_ENV: mode });

    const { body } = await post(`${gateway.url}/graphql`, 'query Name { employee(id: 1) { name } }');
    expect(body).toEqual({ data: { employee: { name: 'Employee 1' } } });
    await post(`${gateway.url}/graphql`, '{ nothing }');
    // The plugin sends its last report when the server stops.
    expect(await gateway.end('SIGTERM')).toBe(0);

    const reported = Object.assign({}, ...reports.map(({ tracesPerQuery }) => tracesPerQuery));
    const signature = '# Name\nquery Name{employee(id:0){name}}';
    expect(Object.keys(reported)).toEqual([signature, '## GraphQLValidationFailure\n']);
    expect(reported[signature].statsWithContext[0].perTypeStat).toMatchObject({
      Employee: { perFieldStat: { name: { observedExecutionCount: 1 } } },
    });
  },
);

test('a plugin sees the caller, and refuses with an error of its own copy of graphql', async () => {
  await saveRecipe('plugins.ts', 'namedOnly');
  const { url } = await serve(withTokens());
  expect(await post(`${url}/graphql`, '{ __typename }', await tokenOf('ann', 'hr'))).toMatchObject({
    status: 400,
    body: { errors: [{ message: 'Name the operation, ann', extensions: { code: 'UNNAMED_OPERATION' } }] },
  });
});

/** Its plugin validates as the manual says, with a rule that needs the gateway's types, and refuses with an error. */
const validatingPlugin = `
  const noLists = (context) => ({
    Field(node) {
      const type = graphql.getNullableType(context.getType());
      if (graphql.isListType(type)) context.reportError(new graphql.GraphQLError('No lists', { nodes: node }));
    },
  });
  const didResolveOperation = async ({ schema, document }) => {
    const [error] = graphql.validate(schema, document, [...graphql.specifiedRules, noLists]);
    if (error) throw new graphql.GraphQLError(error.message + ' in ' + graphql.versionInfo.major, { extensions: { code: 'LIST' } });
  };
  const plugin = { requestDidStart: async () => ({ didResolveOperation }) };`;

const pluginModules = {
  'index.mjs': `import * as graphql from 'graphql'; ${validatingPlugin} export default plugin;`,
  'index.cjs': `const graphql = require('graphql'); ${validatingPlugin} module.exports = plugin;`,
};

/** Installs a plugin with its own copies of packages, which the project has under other names, and lists it in plugins.ts. */
async function installPlugin(main: string, code: string, copies: Record<string, string>): Promise<void> {
  const folder = inProject('node_modules/some-plugin');
  onTestFinished(() => rm(folder, { recursive: true }));
  await mkdir(folder);
  await writeFile(join(folder, 'package.json'), JSON.stringify({ version: '1.2.3', main }));
  await writeFile(join(folder, main), code);
  for (const [packageName, alias] of Object.entries(copies)) {
    await cp(inProject(`node_modules/${alias}`), join(folder, 'node_modules', packageName), {
      recursive: true,
    });
  }
  await writeFile(inProject('plugins.ts'), "import plugin from 'some-plugin'; export default [plugin];");
}

async function expectRefusalOfLists(major: number): Promise<void> {
  const { url } = await serve();
  const allowed = await post(`${url}/graphql`, '{ employee(id: 1) { name } }');
  expect(allowed.body).toEqual({ data: { employee: { name: 'Employee 1' } } });
  const refused = await post(`${url}/graphql`, '{ artists { nodes { name } } }');
  expect(refused.body).toMatchObject({
    errors: [{ message: `No lists in ${major}`, extensions: { code: 'LIST' } }],
  });
}

test('plugins.ts validates with its own copy of graphql', async () => {
  await writeFile(
    inProject('plugins.ts'),
    `import * as graphql from 'graphql'; ${validatingPlugin} export default [plugin];`,
  );
  await expectRefusalOfLists(17);
});

test.each([
  ['index.mjs', 17, {}],
  ['index.cjs', 17, {}],
  ['index.mjs', 16, { graphql: 'graphql-16' }],
  ['index.cjs', 16, { graphql: 'graphql-16' }],
] as const)('a plugin in %s validates with graphql %i', async (main, major, copies) => {
  await installPlugin(main, pluginModules[main], copies);
  await expectRefusalOfLists(major);
});

const cacheControl = '@apollo/server/plugin/cacheControl';

test.each([
  ['imports', 'index.mjs', `import '${cacheControl}'; export default { async serverWillStart() {} };`],
  ['requires', 'index.cjs', `require('${cacheControl}'); module.exports = { async serverWillStart() {} };`],
  ['starts', 'index.mjs', `export default { async serverWillStart() { await import('${cacheControl}'); } };`],
])('a plugin that %s Apollo Server 5 is refused at the start, by name', async (_verb, main, code) => {
  await installPlugin(main, code, { graphql: 'graphql-16', '@apollo/server': 'apollo-server-5' });
  await expect(serve()).rejects.toThrow(`some-plugin 1.2.3 loads ${cacheControl} in version 5.`);
});

test('the response cache gives a response only to its own caller', async () => {
  await saveRecipe('plugins.ts', 'responseCachePlugin');
  const { url } = await serve(withTokens());
  const hr = await tokenOf('ann', 'hr');
  const ask = async (role: string) =>
    post(`${url}/graphql`, '{ employee(id: 2) { salary } }', role === 'hr' ? hr : await tokenOf('ann', role));
  expect((await ask('hr')).headers.has('age')).toBe(false);
  const { headers, body } = await ask('hr');
  expect([headers.has('age'), headers.get('vary')]).toEqual([true, 'authorization']);
  expect(body).toEqual({ data: { employee: { salary: 20 } } });
  expect((await ask('staff')).body.data).toEqual({ employee: { salary: null } });
  expect((await ask('router')).status).toBe(403);
});

const liveNames = ['The Beatles', 'The Beatles,Queen', 'The Beatles'];

test('urql runs both forms of a live query', async () => {
  const { url } = await serve();
  await saveRecipe('client.js', 'export const createUrqlClient');
  expect(JSON.parse(await run('node', 'urql.js', `${url}/graphql`))).toEqual([
    liveNames,
    liveNames,
    liveNames,
  ]);
});

test('Relay keeps the rows of two types apart, refetches them, pages a relation, and runs live queries', async () => {
  const { url } = await serve();
  await writeFile(inProject('schema.graphql'), await (await fetch(`${url}/schema.graphql`)).text());
  await saveRecipe('relay.config.json', 'schemaConfig');
  await saveRecipe('environment.js', 'getDataID');
  await run('node_modules/.bin/relay-compiler');
  expect(JSON.parse(await run('node', 'relay.js', `${url}/graphql`))).toEqual({
    names: { artist: 'The Beatles', track: 'Yesterday' },
    firstPage: ['Yesterday', 'Michelle'],
    bothPages: ['Yesterday', 'Michelle', 'Girl'],
    refetched: ['Help!', 'Michelle', 'Girl'],
    live: [liveNames, liveNames],
  });
});

test('Relay keeps the versions of a row apart from the current row', async () => {
  const { url } = await serve();
  await writeFile(inProject('schema.graphql'), await (await fetch(`${url}/schema.graphql`)).text());
  await saveRecipe('relay.config.json', 'schemaConfig');
  await saveRecipe('environment.js', 'getDataID');
  await run('node_modules/.bin/relay-compiler');
  expect(JSON.parse(await run('node', 'relay-versions.js', `${url}/graphql`))).toEqual({
    history: ['20 to 30', '10 to 20'],
    afterHistory: 30,
    change: '30 to 10',
    afterChange: 10,
  });
});

test('urql and Relay show no value of the previous user, and their live queries go on', async () => {
  const { url } = await serve(withTokens());
  // A gateway with authentication does not show its schema.
  const local = await serve();
  await writeFile(inProject('schema.graphql'), await (await fetch(`${local.url}/schema.graphql`)).text());
  await saveRecipe('relay.config.json', 'schemaConfig');
  await saveRecipe('environment.js', 'getDataID');
  await saveRecipe('client.js', 'export const createUrqlClient');
  await run('node_modules/.bin/relay-compiler');
  const userTokens = [await tokenOf('ann', 'hr'), await tokenOf('bob', 'staff')];
  const salaries = { ann: 10, inFlight: 'failed', bob: null, live: [10, null] };
  expect(JSON.parse(await run('node', 'change-of-user.js', `${url}/graphql`, ...userTokens))).toEqual({
    urql: salaries,
    relay: salaries,
  });
});

const page = (after: number) =>
  `p${after}: employees(first: 100, filter: { id: { gt: ${after} } }) { nodes { id reviews { text } } }`;

test('a supergraph joins 500 rows in both directions, while the leader is killed', async () => {
  await saveRecipe('reviews.graphql', 'type Review');
  const gateway = await serve({ ...withTokens(), FEDERATION: 'on' });
  const command = ['node', 'supergraph.js', `${gateway.url}/graphql`, await tokenOf('router', 'router')];
  const router = new Launched(command, { PATH: process.env['PATH'] }, inProject('.'));
  onTestFinished(async () => {
    router.signal('SIGKILL');
    await router.exit();
  });
  const [, url = ''] = await router.waitForOutput(/Router at (\S+)/);
  const starts = [0, 100, 200, 300, 400];
  const query = `{ reviews { author { name salary } } ${starts.map(page).join(' ')} }`;
  const rowsAfter = (start: number) =>
    ids.slice(start, start + 100).map((each) => ({ id: `${each}`, reviews: [{ text: `Review ${each}` }] }));
  const data = {
    reviews: ids.map((each) => ({ author: { name: `Employee ${each}`, salary: each * 10 } })),
    ...Object.fromEntries(starts.map((start) => [`p${start}`, { nodes: rowsAfter(start) }])),
  };

  const token = await tokenOf('ann', 'hr');
  const bodies: unknown[] = [];
  const done = new AbortController();
  const clients = Array.from({ length: 4 }, async () => {
    while (!done.signal.aborted) bodies.push((await post(url, query, token)).body);
  });
  const waitForMore = (count = bodies.length + 8) =>
    waitFor('responses arrive', () => bodies.length >= count);
  try {
    await waitForMore();
    const leader = await cluster().waitForLeader();
    await cluster().kill(leader);
    await cluster().waitForLeader({ not: leader });
    await waitForMore();
  } finally {
    done.abort();
    await Promise.all(clients);
  }
  for (const body of bodies) expect(body).toEqual({ data });

  const { body } = await post(url, '{ reviews { author { salary } } }', await tokenOf('bob', 'staff'));
  expect(body.data).toEqual({ reviews: ids.map(() => ({ author: { salary: null } })) });
});

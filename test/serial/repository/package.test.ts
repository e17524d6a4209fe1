import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { writePrivateConfig } from '../../../tools/testkit/private-config.js';
import { TraceCollector } from '../../support/fakes/trace-collector.js';
import { Launched } from '../../support/processes/launched.js';
import { PackedGateway } from '../../support/processes/packed.js';

/* The package as it is handed out, without anything that only development needs. */

let packed: PackedGateway;
beforeAll(async () => {
  packed = await PackedGateway.make();
});
afterAll(() => packed.remove());

test('The package holds the program, its pages and the cluster, no tests or trials, and only the sources to which the README links', async () => {
  expect(packed.files).toEqual(
    expect.arrayContaining([
      'package.json',
      'README.md',
      'LICENSE',
      'CHANGELOG.md',
      '.devcontainer/devcontainer.json',
      '.devcontainer/Dockerfile',
      'docs/runbook.md',
      'schema.graphql',
      'config.schema.json',
      'npm-shrinkwrap.json',
      'cluster/instances.enabled/employees/config.yaml',
      'cluster/instances.enabled/employees/roles/records.lua',
      'dist/bundled/employee-gateway.js',
      'dist/pages/console/index.html',
      'dist/pages/graphiql/index.html',
    ]),
  );
  const developmentFile =
    /^(?:src|test|web)\/|^dist\/(?!bundled\/|pages\/|api\/|employee-gateway\.js$)|^(?!examples\/).*(?<!\.d)\.ts$/;
  const linkedSources = (await packed.read('README.md')).match(/(?<=\]\()src\/[^)#]+/g) ?? [];
  expect(new Set(packed.files.filter((file) => developmentFile.test(file)))).toEqual(new Set(linkedSources));
});

test('It has the pages, examples and deployment files that its program names', async () => {
  const scripts = packed.files.filter((file) => /^dist\/bundled\/.*\.js$/.test(file));
  const texts = await Promise.all(scripts.map((file) => packed.read(file)));
  const paths = /(?<![\w/.-])(?:docs|examples|deploy|cluster)\/[\w/.-]+\.(?:md|ts|lua|sh|yaml)\b/g;
  const named = texts.flatMap((text) => text.match(paths) ?? []);
  expect(named).toContain('docs/runbook.md');
  expect(named.filter((path) => !existsSync(join(packed.directory, path)))).toEqual([]);
});

test('It has the licenses of the libraries in its bundle', async () => {
  expect(await packed.read('dist/bundled/licenses.md')).toMatch(/^## fastify \S+ \(MIT\)\n\nMIT License/m);
});

test.each([
  ['bundled', /^pkg:npm\/%40apollo\/server@\d/],
  ['pages/graphiql', /^pkg:npm\/react@\d/],
  ['pages/playground', /^pkg:npm\/graphql-playground-react@\d/],
])('It has a bill of materials of dist/%s', async (folder, library) => {
  const { bomFormat, components } = JSON.parse(await packed.read(`dist/${folder}/sbom.cdx.json`));
  expect(bomFormat).toBe('CycloneDX');
  expect(components).toContainEqual(expect.objectContaining({ purl: expect.stringMatching(library) }));
});

test('It requires Node.js 26.15', async () => {
  expect(JSON.parse(await packed.read('package.json')).engines).toEqual({
    node: '>=26.15',
  });
});

test('It asks Yarn to unpack it, since Tarantool cannot read its Lua files from an archive', async () => {
  expect(JSON.parse(await packed.read('package.json')).preferUnplugged).toBe(true);
});

test('Its package.json is that of the repository', async () => {
  expect(await packed.read('package.json')).toBe(await readFile(join(packageRoot, 'package.json'), 'utf8'));
});

test('Its lock is the one that the tests ran with', async () => {
  expect(await packed.read('npm-shrinkwrap.json')).toBe(
    await readFile(join(packageRoot, 'package-lock.json'), 'utf8'),
  );
});

test('The source maps of the bundle have the paths of the sources', async () => {
  const maps = packed.files.filter((file) => file.endsWith('.js.map'));
  const sources = await Promise.all(
    maps.map(async (file) => {
      const map: { readonly sources: readonly string[] } = JSON.parse(await packed.read(file));
      return map.sources;
    }),
  );
  expect(sources.flat()).toContain('../../src/http/server.ts');
});

test('npx employee-gateway --help tells what can be asked of it', async () => {
  const help = await packed.npx('--help');
  for (const command of ['init', 'start', 'serve', 'check', 'topology', 'schema'])
    expect(help).toMatch(new RegExp(`^  ${command} +\\w`, 'm'));
});

test('employee-gateway schema prints the schema that is committed', async () => {
  expect(await packed.run('schema')).toBe(await packed.read('schema.graphql'));
});

test('it loads operations, and each command exits although they have left a timer', async () => {
  const project = join(packed.directory, '../project');
  const config = join(project, 'config.yaml');
  await mkdir(join(project, 'operations'), { recursive: true });
  await copyFile(join(packed.directory, 'cluster/instances.enabled/employees/config.yaml'), config);
  await copyFile(join(packed.directory, 'examples/operations/salaries.ts'), join(project, 'operations/a.ts'));
  await writeFile(join(project, 'operations/timer.js'), 'setInterval(() => {}, 1000);');
  const run = (...args: string[]) =>
    promisify(execFile)(process.execPath, [packed.program, ...args], { cwd: project });
  expect((await run('schema')).stdout).toContain('raiseSalaries');
  await writeFile(join(project, 'operations/key.js'), 'process.env.SHOP_KEY.trim();');
  await writeFile(join(project, '.env'), 'SHOP_KEY=1');
  expect((await run('schema')).stdout).toContain('raiseSalaries');
  expect((await run('schema', '--environment-file', '.env')).stdout).toContain('raiseSalaries');
  await run('check', '--settings', '--environment-file', '.env').catch((error: unknown) =>
    expect(error).toMatchObject({ code: 1 }),
  );
});

test('employee-gateway serve responds and sends traces without its development dependencies, and ends with code 0', async () => {
  const config = join(packed.directory, 'config.yaml');
  const ports = await findFreePorts(3);
  const addresses = { ports: new Map(ports.map((port, index) => [`instance00${index + 1}`, port])) };
  await writePrivateConfig(config, { reader: null, addresses, adjust: undefined });
  const collector = await TraceCollector.start();
  onTestFinished(() => collector.stop());
  const gateway = new Launched([process.execPath, packed.program, 'serve'], {
    CLUSTER_CONFIG: config,
    PORT: '0',
    OTEL_EXPORTER_OTLP_ENDPOINT: collector.url,
  });
  const [, url = ''] = await gateway.waitForOutput(/Listening on (http:.+)\/graphql/);
  const statusOf = async (path: string) =>
    (await fetch(`${url}${path}`, { headers: { connection: 'close' } })).status;
  expect(await statusOf('/livez')).toBe(200);
  expect(await statusOf('/readyz')).toBe(503);
  expect(await statusOf('/')).toBe(200);
  await fetch(`${url}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', connection: 'close' },
    body: JSON.stringify({ query: '{ __typename }' }),
  });
  gateway.signal('SIGTERM');
  expect(await gateway.exit()).toBe(0);
  expect(collector.spans).not.toEqual([]);
});

import { execFile } from 'node:child_process';
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { buildGatewaySchema, printSubgraph } from '../../../../src/graphql/build-schema.js';
import { packageRoot } from '../../../../src/base/package-root.js';
import { declare } from '../../../support/spaces.js';

let project: string;
const run = async (program: string, ...args: string[]) =>
  (await promisify(execFile)(program, args, { cwd: project, timeout: 200_000 })).stdout;
const compose = async (...files: string[]) => JSON.parse(await run('node', 'compose.js', ...files));

beforeAll(async () => {
  project = await mkdtemp(join(tmpdir(), 'composition-'));
  await cp(join(import.meta.dirname, 'project'), project, { recursive: true });
  await cp(join(packageRoot, 'examples/recipes/combine-subgraphs.mjs'), join(project, 'combine.mjs'));
  await run('npm', 'ci', '--ignore-scripts', '--prefer-offline', '--no-audit');
});
afterAll(() => rm(project, { recursive: true }));

async function saveSubgraph(space: string): Promise<string> {
  const fields = [
    { name: 'id', type: 'unsigned' },
    { name: 'name', type: 'string' },
  ];
  const spaces = declare({ [space]: { fields } });
  await writeFile(join(project, `${space}.graphql`), printSubgraph(buildGatewaySchema(spaces), spaces));
  return `${space}.graphql`;
}

test('the gateway composes with a subgraph that shares PageInfo', async () => {
  await writeFile(
    join(project, 'reviews.graphql'),
    `extend schema @link(url: "https://specs.apollo.dev/federation/v2.3", import: ["@shareable"])
    type PageInfo @shareable { hasNextPage: Boolean! hasPreviousPage: Boolean! startCursor: String endCursor: String }
    type Query { reviewPage: PageInfo }`,
  );
  const { errors, directives } = await compose(await saveSubgraph('employees'), 'reviews.graphql');
  expect(errors).toEqual([]);
  expect(directives).not.toContain('transaction');
});

test('two gateways compose after the recipe, without the directives that a router would break', async () => {
  const files = [await saveSubgraph('employees'), await saveSubgraph('orders')];
  await run('node', 'combine.mjs', ...files);
  const { errors, directives, queries } = await compose(...files);
  expect(errors).toEqual([]);
  expect(queries).toEqual(expect.arrayContaining(['employees', 'orders', 'topology']));
  expect(directives).not.toContain('transaction');
  expect(directives).not.toContain('live');
});

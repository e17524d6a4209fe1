import { spawnSync } from 'node:child_process';
import { mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'graphql';
import { expect, onTestFinished, test } from 'vitest';
import { parse as parseYaml } from 'yaml';
import { packageRoot } from '../../../src/base/package-root.js';
import { declare } from '../../support/spaces.js';
import { startGateway } from '../http/gateway-under-test.js';

const require = createRequire(import.meta.url);

const id = { name: 'id', type: 'unsigned' };
const spaces = declare({
  projects: { fields: [id, { name: 'title', type: 'string' }] },
  tasks: {
    fields: [
      id,
      { name: 'status', type: 'string', values: ['OPEN', 'DONE'] },
      { name: 'cost', type: 'decimal' },
      { name: 'bytes', type: 'unsigned', max: 2 ** 40 },
      { name: 'token', type: 'uuid' },
      { name: 'due', type: 'datetime' },
      { name: 'file', type: 'varbinary' },
      { name: 'extra', type: 'map' },
      { name: 'project_id', type: 'unsigned', references: 'projects' },
      { name: 'parent_id', type: 'unsigned', references: 'tasks', is_nullable: true },
    ],
  },
});

const query = `query Tasks($filter: TaskFilter) { tasks(filter: $filter) {
  nodes { status cost bytes token due file extra project { title } parent { id } } } }`;

const buildUsage = (missing: string) => `
import type { ResultOf, VariablesOf } from '@graphql-typed-document-node/core';
import { expectTypeOf } from 'vitest';
import { TasksDocument } from './generated.js';

expectTypeOf<NonNullable<ResultOf<typeof TasksDocument>['tasks']>['nodes'][number]>().toEqualTypeOf<{
  status: 'OPEN' | 'DONE' | ${missing};
  cost: string; bytes: string; token: string; due: string; file: string; extra: unknown;
  project: { title: string } | ${missing};
  parent: { id: string } | null;
}>();
export const variables: VariablesOf<typeof TasksDocument> = {
  filter: { or: [{ status: { ne: 'DONE' } }, { project: { title: { eq: 'Moon' } } }] },
};`;

/** Runs codegen.yml with the core of graphql-codegen, which needs far fewer packages than its command. */
async function generate(gatewayUrl: string, addedConfig: object): Promise<string> {
  const recipe = parseYaml(await readFile(join(packageRoot, 'examples/react/codegen.yml'), 'utf8'));
  const filename = './src/generated.ts';
  const { plugins, config }: { plugins: string[]; config: object } = recipe.generates[filename];
  const response = await fetch(gatewayUrl + new URL(recipe.schema).pathname);
  return require('@graphql-codegen/core').codegen({
    filename,
    config: { ...config, ...addedConfig },
    schema: parse(await response.text()),
    documents: [{ document: parse(query) }],
    plugins: plugins.map((name) => ({ [name]: {} })),
    pluginMap: Object.fromEntries(plugins.map((name) => [name, require(`@graphql-codegen/${name}`)])),
  });
}

test.each([
  { addedConfig: {}, missing: 'null' },
  { addedConfig: { nullability: { errorHandlingClient: true } }, missing: 'never' },
])(
  'graphql-codegen makes types of enums, scalars, filters and relations with $addedConfig',
  async ({ addedConfig, missing }) => {
    await using gateway = await startGateway({ spaces });
    const cwd = await mkdtemp(join(tmpdir(), 'generated-types-'));
    onTestFinished(() => rm(cwd, { recursive: true }));
    await symlink(join(packageRoot, 'node_modules'), join(cwd, 'node_modules'));
    await writeFile(join(cwd, 'generated.ts'), await generate(gateway.url, addedConfig));
    await writeFile(join(cwd, 'usage.ts'), buildUsage(missing));
    const args = ['--ignoreConfig', '--strict', '--skipLibCheck', '--noEmit', 'usage.ts'];
    const { status, stdout } = spawnSync('node_modules/.bin/tsc', args, {
      cwd,
      encoding: 'utf8',
      timeout: 30_000,
    });
    expect({ status, stdout }).toEqual({ status: 0, stdout: '' });
  },
);

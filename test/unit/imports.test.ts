import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '../../src/package-root.js';

/** From the top down: each imports only what stands below it. Cycles between files are found by the linter. */
const order = [
  'src/cli',
  'src/adopt',
  'src/local',
  'src/gateway.ts',
  'src/config',
  'src/http',
  'src/graphql',
  'src/operations',
  'src/auth',
  'src/plain',
  'src/records',
  'src/leadership',
  'src/shards',
  'src/replicaset',
  'src/tarantool',
  'src/observability',
  'src/*.ts',
];

/** Where a library may be used; its types may be imported anywhere. */
const libraries: readonly (readonly [library: RegExp, parts: readonly string[]])[] = [
  [/^(tarantool-driver|msgpackr)$/, ['src/tarantool']],
  [/^(fastify|@fastify\/.*|@as-integrations\/.*|ws|graphql-ws)$/, ['src/http']],
  [/^@apollo\//, ['src/graphql', 'src/http']],
  [/^jiti$/, ['src/operations']],
  [/^jose$/, ['src/auth']],
  [/^type-graphql$/, ['src/records', 'src/leadership', 'src/graphql']],
  [/^(pino|prom-client|@opentelemetry\/.*)$/, ['src/observability', 'src/gateway.ts']],
  [/^(vite|rolldown)$/, []],
];

const importStatement = /(?:import|export)( type)?\s[^;']*?from '([^']+)'|import\(?\s*'([^']+)'/g;

const partOf = (path: string): string =>
  order.find((part) => path === part || path.startsWith(`${part}/`)) ??
  (posix.dirname(path) === 'src' ? 'src/*.ts' : 'outside of src');

function explainViolation(file: string, imported: string, isType: boolean): string | null {
  const part = partOf(file);
  if (!imported.startsWith('.')) {
    const [, allowed] = libraries.find(([library]) => library.test(imported)) ?? [];
    if (isType || allowed === undefined || allowed.includes(part)) return null;
    return `only ${allowed.join(' and ') || 'tools/build'} may use this library`;
  }
  const target = partOf(posix.join(posix.dirname(file), imported).replace(/\.js$/, '.ts'));
  return order.indexOf(target) >= order.indexOf(part) ? null : `${target} is not below ${part}`;
}

test('every import of src follows the order of the folders and the table of libraries', () => {
  const files = readdirSync(`${packageRoot}src`, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => `src/${name}`);
  const violations = files.flatMap((file) =>
    [...readFileSync(`${packageRoot}${file}`, 'utf8').matchAll(importStatement)].flatMap((match) => {
      const imported = match[2] ?? match[3] ?? '';
      const reason = explainViolation(file, imported, match[1] !== undefined);
      return reason === null ? [] : [`${file} imports ${imported}: ${reason}`];
    }),
  );
  expect(violations).toEqual([]);
});

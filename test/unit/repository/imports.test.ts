import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';

/** From the top down: each imports only what stands below it. A file belongs to the longest entry that it begins with. */
const order = [
  'web/console',
  'web/console/view',
  'web/console/api',
  'web/console/state',
  'web/console/graphql',
  'web/graphiql',
  'web/playground',
  'web',
  'src/testing',
  'src/cli',
  'src/local',
  'src/gateway.ts',
  'src/admin',
  'src/node-setup',
  'src/config',
  'src/http',
  'src/import-export',
  'src/graphql',
  'src/tasks',
  'src/extensions',
  'src/auth',
  'src/select-only',
  'src/records',
  'src/records/api',
  'src/records/context.ts',
  'src/records/store',
  'src/records/protocol',
  'src/records/declaration',
  'src/records/query',
  'src/records/model',
  'src/records/values',
  'src/leadership',
  'src/shards',
  'src/replicaset',
  'src/tarantool',
  'src/observability',
  'src/base',
  'src/client',
];

/** Where a library may be used; its types may be imported anywhere. */
const libraries: readonly (readonly [library: RegExp, parts: readonly string[]])[] = [
  [/^(tarantool-driver|msgpackr)$/, ['src/tarantool']],
  [/^@fastify\/proxy-addr$/, ['src/auth']],
  [/^(fastify|@fastify\/(?!proxy-addr).*|@as-integrations\/.*|ws|graphql-ws)$/, ['src/http', 'web']],
  [/^@apollo\/(?!client)/, ['src/graphql', 'src/http']],
  [/^(@apollo\/client|rxjs)\b/, ['src/client/apollo']],
  [/^csv-(parse|stringify)\b/, ['src/import-export']],
  [/^(hucre|yauzl|saxen|any-ascii)\b/, ['src/import-export']],
  [/^commander$/, ['src/cli']],
  [/^(jiti|croner)$/, ['src/extensions']],
  [/^jose$/, ['src/auth']],
  [/^oauth4webapi$/, ['web/oidc-client.ts']],
  [/^(minisearch|stemmer)$/, ['web/console/manual-search.ts']],
  [/^re2js$/, ['src/records/values']],
  [/^type-graphql$/, ['src/records/model', 'src/leadership', 'src/graphql']],
  [/^(pino|prom-client|@opentelemetry\/.*)$/, ['src/observability', 'src/gateway.ts']],
  [/^(vite|rolldown)$/, ['web/console/vite.config.ts', 'web/graphiql/vite.config.ts']],
];

const importStatement = /(?:import|export)( type)?\s[^;']*?from '([^']+)'|import\(?\s*'([^']+)'/g;

const filesIn = (folder: string): readonly string[] =>
  readdirSync(packageRoot + folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.tsx?$/.test(name))
    .map((name) => `${folder}/${name}`);

const readTexts = (folders: readonly string[]): ReadonlyMap<string, string> =>
  new Map(folders.flatMap(filesIn).map((file) => [file, readFileSync(packageRoot + file, 'utf8')]));

/** `target` is a file, or a library. */
const listImports = (sources: ReadonlyMap<string, string>) =>
  [...sources].flatMap(([file, text]) =>
    Array.from(text.matchAll(importStatement), ([statement, type, from, bare]) => {
      const name = from ?? bare ?? '';
      const path = posix.join(posix.dirname(file), name).replace(/\.js$/, '.ts');
      const target = name.startsWith('.') ? (sources.has(`${path}x`) ? `${path}x` : path) : name;
      return { file, target, isType: type !== undefined, isLazy: statement.startsWith('import(') };
    }),
  );

const texts = readTexts(['src', 'web']);
const imports = listImports(texts);
const toolImports = listImports(readTexts(['tools']));

type Edge = readonly [from: string, to: string];

/** Returns the edges on cycles and between them: what remains after removing loose ends again and again. */
function findCycles(edges: readonly Edge[]): readonly Edge[] {
  const starts = new Set(edges.map(([from]) => from));
  const ends = new Set(edges.map(([, to]) => to));
  const inner = edges.filter(([from, to]) => ends.has(from) && starts.has(to));
  return inner.length === edges.length ? inner : findCycles(inner);
}

const isIn = (path: string, part: string): boolean => path === part || path.startsWith(`${part}/`);

const levelOf = (file: string): number =>
  order.indexOf(order.filter((part) => isIn(file, part)).toSorted((a, b) => b.length - a.length)[0] ?? '');

test('imports follow the order of the folders', () => {
  const own = imports.filter(({ target }) => /^(src|web|tools|test)\/.*\.tsx?$/.test(target));
  expect(own.filter(({ file, target }) => levelOf(target) < levelOf(file))).toEqual([]);
});

test('no files import each other, not even their types', () => {
  const edges = [...imports, ...toolImports].map(({ file, target }): Edge => [file, target]);
  expect(findCycles(edges)).toEqual([]);
});

test.each(['tools/bench', 'tools/chaos'])('no folders of %s import each other', (tool) => {
  const edges = toolImports
    .filter(({ file }) => isIn(file, tool))
    .map(({ file, target }): Edge => [posix.dirname(file), posix.dirname(target)])
    .filter(([from, to]) => from !== to);
  expect(edges).not.toEqual([]);
  expect(findCycles(edges)).toEqual([]);
});

test('each library is known only to its folders', () => {
  const isForbidden = ({ file, target, isType }: (typeof imports)[number]): boolean =>
    !isType &&
    libraries.some(([library, parts]) => library.test(target) && !parts.some((part) => isIn(file, part)));
  expect(imports.filter(isForbidden)).toEqual([]);
});

test('a gateway starts without the tables for transliteration', () => {
  const eagerImports = imports.filter(({ isType, isLazy }) => !isType && !isLazy);
  const loaded = new Set(['src/cli/main.ts', 'src/cli/start.ts', 'src/cli/serve.ts', 'src/gateway.ts']);
  for (const importer of loaded) {
    for (const { target } of eagerImports.filter(({ file }) => file === importer)) loaded.add(target);
  }
  expect(loaded).toContain('fastify');
  expect(loaded).not.toContain('any-ascii');
});

test('resolvers, own operations and files reach rows only through a Store', () => {
  const resolvers = imports.filter(({ file }) =>
    /^src\/(extensions\/|import-export\/|records\/(api\/|[^/]+$))/.test(file),
  );
  const below = /^src\/(records\/(store|protocol)|shards|tarantool|replicaset(?!\/errors))\//;
  expect(resolvers.filter(({ target, isType }) => below.test(target) && !isType)).toEqual([]);
  const callers = [...texts].filter(([, text]) => /(replicaSet|home)\.(read|write)\(/.test(text));
  const allowed = /^src\/(records\/(store|protocol)|shards|replicaset)\//;
  expect(callers.map(([file]) => file).filter((file) => !allowed.test(file))).toEqual([]);
});

test('no source casts a value with Object()', () => {
  const sources = ['src', 'web', 'tools'].flatMap(filesIn);
  expect(
    sources.filter((file) => /(?<![\w.])Object\(/.test(readFileSync(packageRoot + file, 'utf8'))),
  ).toEqual([]);
});

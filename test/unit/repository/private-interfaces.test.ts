import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';

const read = (path: string): string => readFileSync(join(packageRoot, path), 'utf8');

const listFiles = (folder: string): string[] =>
  readdirSync(join(packageRoot, folder), { recursive: true, encoding: 'utf8' }).map((name) =>
    join(folder, name),
  );

const section = /^## Private interfaces$.*?(?=^## |(?!.))/ms.exec(read('docs/architecture.md'))?.[0] ?? '';

const typeScriptSigns = [
  /from 'graphql\//,
  /\b__(?:internal|validationErrors|reactInternal|MONACO)/,
  /\b(?:getMetadataStorage|setFlagsFromString)\(/,
];

/** What reveals the use of a private interface, by the extension of the file. */
const signs: Readonly<Record<string, readonly RegExp[]>> = {
  '.lua': [
    /\.internal\b|'internal\./,
    /\bconfig\._/,
    /\bC\.box_|ffi\.typeof\('struct \w/,
    /getmetatable\(box\.|rawset\(box\.|^ *box\.[\w.]+ = /m,
    /require\('(?:xlog|msgpackffi)'\)/,
  ],
  '.ts': typeScriptSigns,
  '.tsx': typeScriptSigns,
};

test('docs/architecture.md links to each file that shows the use of a private interface', () => {
  const users = ['cluster', 'src', 'web'].flatMap(listFiles).filter((file) => {
    const patterns = signs[extname(file)];
    if (patterns === undefined) return false;
    const source = read(file);
    return patterns.some((pattern) => pattern.test(source));
  });
  expect(users).not.toEqual([]);
  expect(users.filter((file) => !section.includes(`(../${file})`))).toEqual([]);
});

test('each private interface has a test', () => {
  const rows = section.split('\n').filter((line) => /^\| (?!Interface |-)/.test(line));
  expect(rows).not.toEqual([]);
  expect(rows.filter((row) => !/\(\.\.\/test\/\S+\.test\.ts\) +\|$/.test(row))).toEqual([]);
});

// An alias that matches nothing is no error: the bundle would only be slower.
test.each([['@apollo/utils.createhash', '@apollo/server/dist/esm/requestPipeline.js']])(
  '%s, which the bundle replaces, is imported by %s',
  (specifier, importer) => {
    expect(read('tools/build/bundle.ts')).toContain(`'${specifier}':`);
    expect(read(`node_modules/${importer}`)).toContain(`from '${specifier}'`);
  },
);

test('V8 has the flag that the command import turns off', () => {
  const flags = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' });
  expect(flags.match(/--[\w-]+/g)).toContain('--allocation-site-pretenuring');
});

const listClasses = (path: string): string[] => read(path).match(/\.graphiql-[a-z-]+/g) ?? [];

test('GraphiQL has the CSS classes that its page selects', () => {
  const known = new Set(listClasses('node_modules/graphiql/dist/style.css'));
  const selected = ['web/graphiql/main.ts', 'web/graphiql/typed-text.ts', 'web/graphiql/page.css'].flatMap(
    listClasses,
  );
  expect(selected).not.toEqual([]);
  expect(selected.filter((name) => !known.has(name))).toEqual([]);
});

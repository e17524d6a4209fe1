import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';

const files = [
  ...readdirSync(packageRoot),
  ...['cluster', 'deploy', 'docs', 'examples', 'src', 'test', 'tools', 'web'].flatMap((folder) =>
    readdirSync(join(packageRoot, folder), { recursive: true, encoding: 'utf8' }).map((name) =>
      join(folder, name),
    ),
  ),
];

const pages = files.filter((path) =>
  /^(?:README|CHANGELOG|CONTRIBUTING|SECURITY|(?:cluster|deploy|examples)\/(?:[\w-]+\/)?README|docs\/.+)\.md$/.test(
    path,
  ),
);

/** Without code blocks, which can contain anything. */
const readPage = (path: string): string =>
  readFileSync(join(packageRoot, path), 'utf8').replaceAll(/^```[^]*?^```$/gm, '');

/** The anchors that GitHub makes of the headings of a page. */
const anchorsOf = (path: string): ReadonlySet<string> =>
  new Set(
    [...readPage(path).matchAll(/^#+ (?<title>.+)$/gm)].map(({ groups }) =>
      (groups?.['title'] ?? '')
        .toLowerCase()
        .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
        .replaceAll(' ', '-'),
    ),
  );

function resolveLink(page: string, link: string) {
  const [path = '', anchor] = link.split('#');
  return { target: path === '' ? page : join(dirname(page), path), anchor };
}

function isBroken(page: string, link: string): boolean {
  const { target, anchor } = resolveLink(page, link);
  if (!existsSync(join(packageRoot, target))) return true;
  return anchor !== undefined && target.endsWith('.md') && !anchorsOf(target).has(anchor);
}

const findRelativeLinks = (page: string): readonly string[] =>
  readPage(page).match(/(?<=\]\()(?!\w+:)[^)\s]+(?=\))/g) ?? [];

test.each(pages)('the relative links of %s lead to existing files and headings', (page) => {
  expect(findRelativeLinks(page).filter((link) => isBroken(page, link))).toEqual([]);
});

const manifest: { files: string[] } = JSON.parse(readFileSync(join(packageRoot, 'package.json'), 'utf8'));
const alwaysPackaged = ['README.md', 'LICENSE', 'package.json'];

/** Ignores the exclusions with wildcards, which match no file of the repository. */
function isPackaged(path: string): boolean {
  if (manifest.files.includes(`!${path}`)) return false;
  return [...alwaysPackaged, ...manifest.files].some((entry) => `${path}/`.startsWith(`${entry}/`));
}

test.each(pages.filter(isPackaged))('the packaged page %s links only to packaged files', (page) => {
  const targets = findRelativeLinks(page).map((link) => resolveLink(page, link).target);
  expect(targets.filter((target) => !isPackaged(target))).toEqual([]);
});

const slashComment = /(?<=^|\s)(?:\/\/.*|\/\*[^]*?\*\/)/gm;

/** Where files are named, by extension: in comments, and in the code spans of a page. */
const prosePatterns: Readonly<Record<string, RegExp>> = {
  '.ts': slashComment,
  '.tsx': slashComment,
  '.mjs': slashComment,
  '.lua': /(?<=^|\s)--.*/gm,
  '.yaml': /(?<=^|\s)#.*/gm,
  '.md': /`.+?`/g,
};

/** Such as `reducer.ts`, `cluster/…/values/texts.lua`, `docs/limits.md#reads` and `docs/decisions/0003`; no URLs or built files. */
function filesNamedIn(path: string): readonly string[] {
  const pattern = prosePatterns[extname(path)];
  const prose = pattern === undefined ? '' : (readPage(path).match(pattern) ?? []).join('\n');
  return (
    prose
      .replaceAll(/(?:\w+:\/|\bdist)\/\S+/g, '')
      .match(/\w[\w./-]*\.(?:tsx?|mjs|lua|yaml|md)\b(?:#[\w-]+)?|decisions\/\d{4}/g) ?? []
  );
}

const listEndings = (file: string) => file.split('/').map((_, index, parts) => parts.slice(index).join('/'));
/** If several files have an ending, the first one wins. */
const filesByEnding = new Map(
  files.toReversed().flatMap((file) => listEndings(file).map((ending) => [ending, file] as const)),
);

/** A name can omit folders at its start; a decision needs only its number. */
function isMissing(name: string): boolean {
  const [path = '', anchor] = name.replace(/^.*\.\.\.\//, '').split('#');
  const target = filesByEnding.get(path) ?? pages.find((page) => page.startsWith(`docs/${path}-`));
  return target === undefined || (anchor !== undefined && !anchorsOf(target).has(anchor));
}

test('comments and pages name only existing files and headings', () => {
  const missing = files
    // These files describe earlier versions.
    .filter((path) => path !== 'CHANGELOG.md' && !path.startsWith('test/compatibility/releases/'))
    .flatMap((path) =>
      filesNamedIn(path)
        .filter(isMissing)
        .map((name) => `${path}: ${name}`),
    );
  expect(missing).toEqual([]);
});

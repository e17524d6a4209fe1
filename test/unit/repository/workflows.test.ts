import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { packageRoot } from '../../../src/base/package-root.js';
import { findPages } from '../../../tools/build/build-pages.js';

const read = (path: string): string => readFileSync(packageRoot + path, 'utf8');

test('CI tests each major version of Node.js that package.json names', () => {
  const range: string = JSON.parse(read('package.json')).engines.node;
  const majors = Array.from(range.matchAll(/[\^=](\d+)/g), ([, major]) => Number(major));
  const { jobs } = parse(read('.github/workflows/ci.yml'));
  expect(jobs.test.strategy.matrix.node).toEqual(expect.arrayContaining(majors));
});

test('the audit covers the program and each page', async () => {
  const pages = await findPages({ packageRoot, pagesDirectory: '' });
  const { jobs } = parse(read('.github/workflows/audit.yml'));
  expect(jobs.audit.strategy.matrix.part).toEqual(['bundled', ...pages.map((page) => `pages/${page}`)]);
});

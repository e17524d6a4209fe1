import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ConfigError } from '../../../src/base/errors.js';
import { readTrustedManifest } from '../../../src/config/setting-files.js';

let directory: string;
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'manifest-'));
});
afterAll(() => rm(directory, { recursive: true }));

async function read(content: string) {
  const trustedDocumentsManifest = join(directory, 'manifest.json');
  await writeFile(trustedDocumentsManifest, content);
  return readTrustedManifest({ trustedDocuments: 'enforce', trustedDocumentsManifest });
}

test('a manifest can be an object of documents by hash, as graphql-codegen and Relay write it', async () => {
  const texts = new Map([['2b0a', 'query A { __typename }']]);
  expect(await read(JSON.stringify(Object.fromEntries(texts)))).toEqual({ mode: 'enforce', texts });
});

test('a manifest can have the format of Apollo', async () => {
  const operations = [{ id: '2b0a', name: 'A', type: 'query', body: 'query A { __typename }' }];
  const content = { format: 'apollo-persisted-query-manifest', version: 1, operations };
  const texts = new Map([['2b0a', 'query A { __typename }']]);
  expect(await read(JSON.stringify(content))).toEqual({ mode: 'enforce', texts });
});

test.each([
  ['{', 'it is not JSON'],
  ['{}', 'it has no documents'],
  ['["{ a }"]', 'it is neither'],
  ['{"a":1}', 'it is neither'],
  ['{"a":""}', 'it is neither'],
  ['{"format":"apollo-persisted-query-manifest","version":2,"operations":[]}', 'it is neither'],
])('an invalid manifest is rejected: %s', async (content, problem) => {
  const reading = read(content);
  await expect(reading).rejects.toThrow(ConfigError);
  await expect(reading).rejects.toThrow(problem);
});

const readAt = (path: string | null) =>
  readTrustedManifest({ trustedDocuments: 'log', trustedDocumentsManifest: path });

test('a missing manifest is rejected, and so is a missing setting for it', async () => {
  const trustedDocumentsManifest = join(directory, 'missing.json');
  await expect(readAt(trustedDocumentsManifest)).rejects.toThrow('it cannot be read (ENOENT)');
  await expect(readAt(null)).rejects.toThrow('set TRUSTED_DOCUMENTS_MANIFEST');
});

test('no manifest is read if every document is accepted', async () => {
  const trustedDocumentsManifest = join(directory, 'missing.json');
  expect(await readTrustedManifest({ trustedDocuments: 'off', trustedDocumentsManifest })).toBeNull();
});

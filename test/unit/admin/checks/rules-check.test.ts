import { expect, test } from 'vitest';
import { runChecks } from '../../../../src/admin/checks/findings.js';
import { rulesCheck } from '../../../../src/admin/checks/rules-check.js';
import { readConfiguration } from '../../../../src/config/configuration.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { declare } from '../../../support/spaces.js';

const own = { author: { claim: 'sub' } };

async function listWarnings(spaces: object): Promise<readonly string[]> {
  const configuration = await readConfiguration({ ANONYMOUS_PERMISSIONS: 'none' });
  const cluster = { ...configuration.cluster, spaces: declare(spaces) };
  return runChecks({ rules: rulesCheck }, { ...configuration, cluster })
    .filter(({ level }) => level !== 'ok')
    .map(({ text, fix }) => `${text}: ${fix}`);
}

test('check warns of an open space under a nullable reference to hidden rows, until it has a read rule', async () => {
  const posts = { read: own, write: own, fields: fieldsOf('id:unsigned author:string') };
  const fields = fieldsOf('id:unsigned post_id:unsigned?', { post_id: { references: 'posts' } });
  expect(await listWarnings({ posts, comments: { fields } })).toEqual([
    expect.stringMatching(/^comments shows all its rows.* `read: { post: readable }`, or `read: true`/),
  ]);
  expect(await listWarnings({ posts, comments: { read: true, write: true, fields } })).toEqual([]);
  expect(await listWarnings({ posts: { ...posts, read: true }, comments: { fields } })).toEqual([]);
});

test('check warns of a space with owners, until it has a rule', async () => {
  const fields = fieldsOf('id:unsigned author:string', { author: { default: { claim: 'sub' } } });
  expect(await listWarnings({ posts: { fields } })).toEqual([expect.stringMatching(/^posts has no rule/)]);
  expect(await listWarnings({ posts: { write: own, fields } })).toEqual([]);
});

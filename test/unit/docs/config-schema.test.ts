import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv } from 'ajv';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { packageRoot } from '../../../src/base/package-root.js';
import { buildProjectConfigText } from '../../../src/cli/project-config-text.js';
import { findCodeBlocks } from '../../support/guides/code-blocks.js';
import { collectExamples } from '../../support/guides/examples.js';

const read = (path: string): string => readFileSync(join(packageRoot, path), 'utf8');
const validate = new Ajv({ allErrors: true, strictTypes: false, keywords: ['markdownDescription'] }).compile(
  JSON.parse(read('config.schema.json')),
);

const findErrors = (config: unknown) => (validate(config) ? [] : validate.errors);
const withSettings = (settings: object) => ({ roles_cfg: { 'roles.records': settings } });
const withSpace = (keys: object) => withSettings({ spaces: { rooms: { fields: [], ...keys } } });
const withField = (keys: object) => withSpace({ fields: [{ name: 'title', type: 'string', ...keys }] });

const exampleFiles = [
  'examples/blog/config.yaml',
  'examples/bookings/config.yaml',
  'examples/hr/config.yaml',
];

test.each([
  ...exampleFiles,
  'cluster/instances.enabled/employees/config.yaml',
  'deploy/config.yaml',
  'deploy/kubernetes/config.yaml',
])('the schema accepts %s', (path) => {
  expect(findErrors(parse(read(path)))).toEqual([]);
});

test('the schema accepts the declarations of the guides', () => {
  const guides = readdirSync(join(packageRoot, 'docs')).filter((name) => name.endsWith('.md'));
  for (const page of ['README.md', ...guides.map((name) => `docs/${name}`)]) {
    for (const { settings, line } of collectExamples(findCodeBlocks(read(page))))
      expect.soft(findErrors(withSettings(settings)), `${page}:${line}`).toEqual([]);
  }
});

test.each([
  ['spcaes', withSettings({ spcaes: {} })],
  ['user', withSettings({ access: { user: [] } })],
  ['tll', withSettings({ changes: { tll: 1 } })],
  ['indexs', withSpace({ indexs: [] })],
  ['nullable', withField({ nullable: true })],
  ['uniqe', { groups: { g: { replicasets: { r: { instances: { i: withField({ uniqe: true }) } } } } } }],
])('the schema marks the mistyped key %s', (key, config) => {
  expect(findErrors(config)).toMatchObject([{ params: { additionalProperty: key } }]);
});

test.each([{ type: 'strng' }, { index: 'true' }, { on_remove: 'delete' }])(
  'the schema marks the value of %o',
  (keys) => {
    expect(findErrors(withField(keys))).toHaveLength(1);
  },
);

test('the schema allows the options of Tarantool and of other roles', () => {
  expect(findErrors({ memtx: { memory: 1 }, roles_cfg: { 'roles.other': { any: 1 } } })).toEqual([]);
});

test('new projects and the examples link the schema in their first line', async () => {
  const texts = [
    await buildProjectConfigText(),
    await buildProjectConfigText({ spaceLines: ['rooms: {}'] }),
    ...exampleFiles.map(read),
  ];
  for (const text of texts)
    expect(text.split('\n')[0]).toBe(
      '# yaml-language-server: $schema=node_modules/employee-gateway/config.schema.json',
    );
});

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { listNewDenials } from '../../../../src/admin/checks/upgrade-check.js';
import { packageRoot } from '../../../../src/base/package-root.js';
import { readConfiguration } from '../../../../src/config/configuration.js';

const own = '{ author: { claim: sub } }';

/** Resolves to the findings for a space `notes` with further keys, and with one further field. */
async function listFindings(keys: string, field: string, environment: Readonly<Record<string, string>> = {}) {
  const shippedPath = join(packageRoot, 'cluster/instances.enabled/employees/config.yaml');
  const config = parse(await readFile(shippedPath, 'utf8'));
  const fields = `[{ name: id, type: unsigned }, { name: author, type: string }, { ${field} }]`;
  config.roles_cfg['roles.records'].spaces = parse(`notes: { fields: ${fields}, ${keys} }`);

  const folder = await mkdtemp(join(tmpdir(), 'upgrade-check-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const path = join(folder, 'config.yaml');
  await writeFile(path, stringify(config));
  return listNewDenials(await readConfiguration({ CLUSTER_CONFIG: path, ...environment }));
}

const listLines = (fix: string | null | undefined) =>
  fix?.split('`').filter((_, index) => index % 2 === 1) ?? [];
const text = 'name: text, type: string';

test.each([
  ['', `${text}, permission: 'texts:read'`, 'update: { permission: "texts:read" }'],
  ['', `${text}, read: ${own}`, `update: ${own}`],
  ['', `${text}, default: { claim: name }`, 'write: { text: { claim: name } }'],
  [
    `write: { or: [{ text: { claim: name } }, ${own}] }`,
    `${text}, default: { claim: name }`,
    'write: { text: { claim: name } }',
  ],
  [`expires: at, write: true, remove: ${own}`, 'name: at, type: datetime', `update: ${own}`],
])('with "%s", either line ends the finding about { %s }', async (keys, field, safeLine) => {
  const [finding, ...others] = await listFindings(keys, field);
  expect([listLines(finding?.fix), others]).toEqual([[safeLine, 'write: true'], []]);
  for (const line of listLines(finding?.fix))
    expect(await listFindings(keys, `${field}, ${line}`)).toEqual([]);
});

test('the safe line keeps the update rule that a field has', async () => {
  const field = `${text}, read: ${own}`;
  const [finding] = await listFindings('', `${field}, update: { id: { gt: 5 } }`);
  const [safeLine] = listLines(finding?.fix);
  expect(safeLine).toBe(`update: { and: [{ id: { gt: 5 } }, ${own}] }`);
  expect(await listFindings('', `${field}, ${safeLine}`)).toEqual([]);
});

test('the lines for a preset in a key are rules of its space', async () => {
  const field = `${text}, default: { claim: name }`;
  const [finding] = await listFindings('key: [id, text]', field);
  expect(listLines(finding?.fix)).toEqual(['add: { text: { claim: name } }', 'add: true']);
  expect(await listFindings('key: [id, text], write: true, add: true', field)).toEqual([]);
});

test('a preset that the rules of its space require needs no line', async () => {
  expect(await listFindings('write: { text: { claim: name } }', `${text}, default: { claim: name }`)).toEqual(
    [],
  );
});

test('a caller with only the write permission is never advised to get the read permission without a rule', async () => {
  const environment = { ANONYMOUS_PERMISSIONS: 'notes:write' };
  const [finding] = await listFindings('', text, environment);
  expect(finding?.text).toBe('visitors will no longer update or remove rows of notes without notes:read');
  expect(finding?.fix).toMatch(/first limit their rows by a read rule .* and only then grant notes:read$/);
  expect(await listFindings(listLines(finding?.fix).slice(0, 3).join(), text, environment)).toEqual([]);
});

test('not of a claim is listed, unless a second not cancels it', async () => {
  expect(await listFindings(`write: { not: ${own} }`, text)).toMatchObject([
    { text: '`not` in spaces.notes.write will no longer admit a caller without the claim sub' },
  ]);
  expect(await listFindings(`write: { not: { not: ${own} } }`, text)).toEqual([]);
});

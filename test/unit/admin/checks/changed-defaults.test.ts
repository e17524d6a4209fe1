import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { listChangedDefaults } from '../../../../src/admin/checks/changed-defaults.js';
import { packageRoot } from '../../../../src/base/package-root.js';
import { parseClusterConfig } from '../../../../src/config/cluster-config.js';
import { mutation, t } from '../../../../src/extensions/api.js';
import { parseCustomOperation } from '../../../../src/extensions/declaration.js';

const releasedPath = join(packageRoot, 'test/compatibility/releases/0.10.0/tarantool3/config.yaml');
const released = await readFile(releasedPath, 'utf8');
const withSettings = (settings: string) => released.replace(/^( +)isolation: .*$/m, settings);

/** Returns the findings for a project with one mutation of two functions. */
function listFindings(text: string): readonly string[] {
  const cluster = parseClusterConfig(releasedPath, text);
  const declared = mutation(
    { returns: t.int, writes: ['employees'] },
    () => {},
    () => 1,
  );
  const given = {
    ...declared,
    root: 'Mutation',
    name: 'hire',
    origin: new Error(),
    place: 'a.ts:1',
  } as const;
  const operation = parseCustomOperation(given, cluster);
  if (Array.isArray(operation)) throw new Error(operation.join('\n'));
  const findings = listChangedDefaults({ cluster, operations: [operation], routes: [], tasks: [] });
  return findings.map(({ text: finding, fix }) => `${finding}. ${fix}`);
}

test('each missing key is listed with the line that keeps the behavior', () => {
  const text = withSettings('')
    .replace('  timeout: 0.25\n', '')
    .replace('  election_fencing_mode: strict\n', '');
  expect(listFindings(text)).toEqual([
    expect.stringMatching(/^hire will be serializable .*`isolation: none` keeps/),
    expect.stringMatching(/^a read in hire will fail .*`read_own_writes: false` keeps/),
    expect.stringMatching(/^replication.timeout will be 0.25: .*`timeout: 1`/),
    expect.stringMatching(/^wal.mode will be fsync: .*`wal: { mode: write }` keeps/),
    expect.stringMatching(/^replication.election_fencing_mode will be strict\./),
  ]);
});

test('a file with the lines that keep the behavior has no finding', () => {
  const text = withSettings('$1isolation: none\n$1read_own_writes: false');
  expect(listFindings(`${text}\nwal: { mode: write }\n`)).toEqual([]);
});

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* A retry can reach a leader of another version, which must compute the fingerprint that the first one has stored. */

// A fingerprint of several rows hashes those of its parts as JSON, where only Tarantool 2.6 escapes a slash.
const { engine, path } = await findTestTarantool();
const byEngine = (of2: string, of3: string): string => (engine === 'tarantool2' ? of2 : of3);

const released: readonly (readonly [fingerprint: string, request: object])[] = [
  [
    'fGLnNDyUCF/OAchlxebk6z8iy2k=',
    { space: 'employees', operation: 'add', arguments: { rows: [[null, 'Ann']] } },
  ],
  [
    'Sl4VGq446AXiGJU9n/yLVGBuO00=',
    {
      space: 'tasks',
      operation: 'update',
      arguments: { id: 1, changes: { note: null }, expected: { name: 'Ann' } },
    },
  ],
  [
    'Nz5kT+LMQDJP5klq5e0q02gTe+M=',
    { space: 'tasks', operation: 'remove', arguments: { id: 1 }, repeatable_by: 'ann' },
  ],
  [
    byEngine('2I1n6xg+s4sKUGTMO5DeyCSgrDs=', '9JXHhEipUHhvp/0tTV28VgXppSc='),
    { space: 'tasks', operation: 'update_many', arguments: { items: [{ id: 1, changes: { name: 'Bob' } }] } },
  ],
  [
    byEngine('sfzqP97ceEtvfaHWI/TmH+hbSCE=', '12kOWJaN8xcvYEQ+yqrXzuLY+QI='),
    { space: 'tasks', operation: 'remove_many', arguments: { items: [{ id: 1 }, { id: 2 }] } },
  ],
  [
    byEngine('KKnfCBIodOvsduQp0Ncag+ztGAs=', 'JjAP0/vBvxucEEZYs3KEx2lFij8='),
    {
      operation: 'batch',
      arguments: { writes: [{ space: 'tasks', operation: 'remove', arguments: { id: 1 } }] },
    },
  ],
  ['bI1Zz0YRZaBmz7iiH2tPSnrV1rs=', { operation: 'batch', arguments: { writes: [] }, identity: 'input' }],
];

async function fingerprintsOf(requests: readonly object[]): Promise<readonly string[]> {
  const script = `
    local fields = {{stored_name = 'id', is_key = true}, {stored_name = 'name'}, {stored_name = 'note', is_nullable = true}}
    local catalog = {served = {employees = {fields = fields}, tasks = {fields = fields}}}
    package.loaded['records.catalog.spaces'] = {FIRST = 'employees'}
    for _, request in ipairs(require('json').decode([=[${JSON.stringify(requests)}]=])) do
        print(require('records.write.fingerprints')(request, catalog))
    end
    os.exit(0)`;
  const cwd = `${packageRoot}cluster/instances.enabled/employees`;
  const { stdout } = await promisify(execFile)(path, ['-e', script], { cwd, timeout: 10_000 });
  return stdout.trim().split('\n');
}

test('the fingerprints of released requests stay', async () => {
  expect(await fingerprintsOf(released.map(([, request]) => request))).toEqual(
    released.map(([hash]) => hash),
  );
});

test.each(['upsert', 'update'])(
  'the fingerprint of %s covers a new argument, in any order of its keys',
  async (operation) => {
    const additions = [
      { a: 1, b: 0.1 },
      { b: 0.1, a: 1 },
      { a: 1, b: 0.1 + 2 ** -55 },
      { a: 0.1, b: 1 },
      undefined,
    ];
    const [first, ...others] = await fingerprintsOf(
      additions.map((increments) => ({ space: 'tasks', operation, arguments: { id: 1, increments } })),
    );
    expect(others.map((other) => other === first)).toEqual([true, false, false, false]);
  },
);

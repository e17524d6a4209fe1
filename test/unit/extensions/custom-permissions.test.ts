import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parseAccess } from '../../../src/auth/declared-access.js';
import { loadProject } from '../../../src/extensions/load.js';
import { printSpaceTypes } from '../../../src/extensions/space-types.js';
import { spaces } from '../../support/spaces.js';

/** Loads a project whose role `support` has `granted`, and whose only operation requires `required`. */
async function load({ granted, required }: { granted: string; required?: string }) {
  const folder = await mkdtemp(join(tmpdir(), 'custom-permissions-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  if (required !== undefined) {
    await mkdir(join(folder, 'operations'));
    const source = `import { query, t } from 'employee-gateway';
      export const refund = query({ returns: t.int, permission: '${required}' }, () => 1);`;
    await writeFile(join(folder, 'operations/refund.ts'), source);
  }
  const { access } = parseAccess({ roles: { support: [granted] } });
  return loadProject({ path: join(folder, 'config.yaml'), spaces, access });
}

test('an operation can require a permission that only access names', async () => {
  const { operations } = await load({ granted: 'refunds:grant', required: 'refunds:grant' });
  expect(operations[0]?.permissions).toEqual(['refunds:grant']);
  expect(printSpaceTypes(spaces, ['refunds:grant'])).toContain("'refunds:grant': true;");
});

test.each([
  [
    { granted: 'employee:read' },
    'access.roles.support: unknown permission "employee:read"; did you mean employees:read?',
  ],
  [{ granted: 'refunds:grant' }, 'unknown permission "refunds:grant"; require it in a custom operation'],
  [
    { granted: '*:read', required: 'refunds:grant' },
    'unknown permission "refunds:grant"; grant it under access',
  ],
  [
    { granted: 'refunds:grant', required: 'refund:grant' },
    'refund.permission: unknown permission "refund:grant"; did you mean refunds:grant?',
  ],
  [{ granted: '*:read', required: '*:read' }, 'must have the form salaries:read'],
])('%j is refused', async (names, problem) => {
  await expect(load(names)).rejects.toThrow(problem);
});

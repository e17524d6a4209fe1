import { join } from 'node:path';
import { listAllPermissions } from '../../src/auth/field-permissions.js';
import { readClusterConfig } from '../../src/config/cluster-config.js';
import { packageRoot } from '../../src/base/package-root.js';
import { parseDeclaration } from '../../src/records/declaration/declaration.js';
import type { Space } from '../../src/records/model/space.js';

/** The spaces that the default config.yaml declares. */
export const { spaces } = await readClusterConfig(
  join(packageRoot, 'cluster/instances.enabled/employees/config.yaml'),
);

/** Every permission that exists with these spaces. */
export const permissions = listAllPermissions(spaces);

/** The spaces of another declaration. */
export function declare(declaration: object): readonly Space[] {
  const { spaces: declared, problems } = parseDeclaration(declaration);
  if (problems.length > 0) throw new Error(problems.join('\n'));
  return declared;
}

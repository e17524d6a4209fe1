import type { AccessSource } from '../auth/access-policy.js';
import { isWildcard, listGrants } from '../auth/declared-access.js';
import { listAllPermissions } from '../auth/field-permissions.js';
import { describeUnknownPermission, listProjectPermissions } from '../auth/permission-names.js';
import { OperatorError } from '../base/errors.js';
import type { CustomOperation } from './declaration.js';

/** A custom operation or a route. */
type GuardedCode = Pick<CustomOperation, 'name' | 'place' | 'permissions'>;

/**
 * Checks that each custom permission is both required by an operation and granted by `access` of config.yaml. A name that
 * only one of the two has is misspelled, or useless.
 * @throws OperatorError
 */
export function checkCustomPermissions(operations: readonly GuardedCode[], project: AccessSource): void {
  const problems = [...findUngranted(operations, project), ...findUnrequired(operations, project)];
  if (problems.length > 0) throw new OperatorError('Invalid permissions', [...new Set(problems)]);
}

function findUngranted(operations: readonly GuardedCode[], project: AccessSource): readonly string[] {
  const known = listProjectPermissions(project);
  const advice = `grant it under access in config.yaml, or use ${known.join(', ')}`;
  return operations.flatMap(({ place, name, permissions }) =>
    permissions
      .filter((permission) => !known.includes(permission))
      .map((unknown) => `${place}: ${name}.permission: ${describeUnknownPermission(unknown, known, advice)}`),
  );
}

function findUnrequired(
  operations: readonly GuardedCode[],
  { spaces, access = null }: AccessSource,
): readonly string[] {
  const required = operations.flatMap(({ permissions }) => permissions);
  const known = [...new Set([...listAllPermissions(spaces), ...required])];
  const advice = `require it in a custom operation, or use ${known.join(', ')}`;
  return listGrants(access)
    .filter(({ permission }) => !isWildcard(permission) && !known.includes(permission))
    .map(
      ({ path, permission }) =>
        `config.yaml: ${path}: ${describeUnknownPermission(permission, known, advice)}`,
    );
}

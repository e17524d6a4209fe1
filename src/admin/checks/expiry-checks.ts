import { summarizeSpaceNames } from '../../base/repeated-warnings.js';
import { toWritePermission } from '../../records/model/permissions.js';
import { listDeclaredSpaces, type Space, type SpaceField } from '../../records/model/space.js';
import type { ExpiryReport } from '../../tarantool/node-diagnosis.js';
import { type ClusterFacts, listDiagnosedNodes } from './cluster-facts.js';
import { type CheckVerdict, type DeploymentCheck, ok, warning } from './findings.js';
import { listWaysToSet } from './settable-fields.js';

/* The checks about the key `expires` of a space. A project without that key gets no finding. */

/** Reports the expired rows that stay. Only the leader knows of them. */
export const expiryCheck: DeploymentCheck<ClusterFacts> = {
  rule: 'The leader can remove all rows that have expired.',
  run: (facts) => {
    const reports = listDiagnosedNodes(facts).flatMap(({ diagnosis }) => diagnosis.expiry ?? []);
    if (reports.length === 0) return [];

    const warnings = reports.flatMap(warnOfRemainingRows);
    if (warnings.length > 0) return warnings;
    return ok(`no removal was refused in ${summarizeSpaceNames(reports.map(({ space }) => space))}`);
  },
};

function warnOfRemainingRows({ space, hindrance, refused }: ExpiryReport): readonly CheckVerdict[] {
  if (hindrance !== undefined)
    return [
      warning(`no row of ${space} expires: ${hindrance}`, 'correct this, and run employee-gateway release'),
    ];
  if (refused === undefined) return [];
  return [
    warning(
      `the expired ${refused.rows} of ${space} cannot be removed; the first because ${refused.firstReason}`,
      'remove the cause, or change the time of these rows; the leader tries again by itself',
    ),
  ];
}

/** Warns if clients choose when a row is removed: they can then keep a row forever, or remove a row although the rules forbid that. */
export const expiresFieldCheck: DeploymentCheck<{ readonly cluster: { readonly spaces: readonly Space[] } }> =
  {
    rule: 'Clients cannot write the field that `expires` names, unless it has `write: true`.',
    run: ({ cluster }) =>
      listDeclaredSpaces(cluster.spaces).flatMap((space) =>
        space.expires === null ? [] : [checkExpiresField(space, space.expires)],
      ),
  };

function checkExpiresField(space: Space, field: SpaceField): CheckVerdict {
  const name = `${space.name}.${field.name}`;
  const isIntended = field.writeRule !== null && space.rules.get(field.writeRule) === true;
  if (isIntended) return ok(`clients may write ${name}`);
  if (listWaysToSet(space, field).length === 0)
    return ok(`${toWritePermission(space.name)} does not allow writing ${name}`);
  return warning(
    `clients can write ${name}, and so decide when a row is removed`,
    'give the field write: false, and set it in a custom mutation; or write: true if this is intended',
  );
}

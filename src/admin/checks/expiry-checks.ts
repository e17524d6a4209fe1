import { summarizeSpaceNames } from '../../base/repeated-warnings.js';
import type { ExpiryReport } from '../../tarantool/node-diagnosis.js';
import { type ClusterFacts, listDiagnosedNodes } from './cluster-facts.js';
import { type CheckVerdict, type DeploymentCheck, ok, warning } from './findings.js';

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

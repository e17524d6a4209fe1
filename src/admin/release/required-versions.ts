import { OperatorError } from '../../base/errors.js';
import { sortDistinct } from '../../base/sort-distinct.js';
import type { Configuration } from '../../config/configuration.js';
import type { NodeStatus } from '../../tarantool/node-status.js';
import { previousRelease } from '../../tarantool/protocol-version.js';
import { listChangedCodeDefaults, type WritingCode } from '../checks/changed-defaults.js';
import { listNewDenials } from '../checks/upgrade-check.js';

/*
 * Keeps a project away from gateways of the previous release, if it relies on what only this version does. Such a gateway would load
 * the files, but allow more writes, and not isolate custom code.
 */

/** @throws OperatorError if a gateway that is too old for the project polls one of the nodes */
export function assertGatewaysFitProject(
  project: Configuration & WritingCode,
  statuses: readonly Pick<NodeStatus, 'declaration'>[],
): void {
  const gateways = statuses.flatMap(({ declaration }) => declaration?.gatewayVersions ?? []);
  const hosts = gateways.filter(({ version }) => version === previousRelease).map(({ host }) => host);
  if (hosts.length === 0) return;

  const differences = [...listNewDenials(project), ...listChangedCodeDefaults(project)];
  if (differences.length === 0) return;
  throw new OperatorError(`This project needs newer gateways than version ${previousRelease}`, [
    ...differences.map(({ text }) => text),
    `gateways of that version connect from ${sortDistinct(hosts).join(', ')}`,
    'first upgrade the gateways (docs/upgrading.md), or add the lines that employee-gateway check lists',
  ]);
}

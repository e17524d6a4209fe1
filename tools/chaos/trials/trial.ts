import type { DisposeStack } from '../../../src/base/dispose-stack.js';
import type { Terminal } from '../../../src/base/terminal.js';
import type { TarantoolBinary } from '../../../src/node-setup/tarantool-binary.js';
import { findLogErrors } from '../../testkit/log-errors.js';
import type { PrivateCluster } from '../../testkit/private-cluster.js';
import type { Check } from '../checks/check.js';

/* What the trials with a cluster of their own share: `--scans` and `--overload`. */

export interface SiteOptions {
  readonly tarantool: TarantoolBinary;
  readonly directory: string;
  readonly releases: DisposeStack;
  readonly signal: AbortSignal;
}

export interface TrialOptions extends Omit<SiteOptions, 'releases'> {
  readonly terminal: Terminal;
}

export async function checkNodeErrors(cluster: PrivateCluster): Promise<Check> {
  const { lines } = await findLogErrors(cluster.directory, cluster.names);
  return {
    name: 'node errors',
    basis: 'exits of nodes, and their logs',
    problems: [...cluster.deaths, ...lines],
  };
}

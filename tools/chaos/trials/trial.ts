import type { Terminal } from '../../../src/base/terminal.js';
import type { TarantoolBinary } from '../../../src/node-setup/tarantool-binary.js';

/* What the trials with a cluster of their own share: `--scans` and `--overload`. */

export interface SiteOptions {
  readonly tarantool: TarantoolBinary;
  readonly directory: string;
  readonly releases: AsyncDisposableStack;
  readonly signal: AbortSignal;
}

export interface TrialOptions extends Omit<SiteOptions, 'releases'> {
  readonly terminal: Terminal;
}

import type { Clock } from '../../../base/clock.js';
import type { Space } from '../../model/space.js';
import type { Reader } from '../reader.js';
import type { Watcher } from '../watches/watcher.js';
import { Pacer } from './pacer.js';

interface LiveEnvironment {
  readonly reader: Pick<Reader, 'read'>;
  readonly spaces: readonly Space[];
  readonly clock: Clock;
  readonly watcher: Watcher;
}

/** The objects that all live queries share. */
export interface LiveScope extends LiveEnvironment {
  /** A pacer starts the runs that are due. Queries with long reads have a separate pacer, so that they do not delay the other queries. */
  readonly pacers: { readonly short: Pacer; readonly long: Pacer };
}

/** A small query has the weight 1, so about 150 runs start together as one round. Two such rounds can be in flight. */
const shortQueryLimits = { maxRoundWeight: 150, maxRunningJobs: 300 };
/** Queries with long reads run one at a time. */
const longQueryLimits = { maxRoundWeight: 1, maxRunningJobs: 1 };

/** `countOrdinaryOperations` returns the number of operations, other than runs of live queries, that have begun so far. */
export function createLiveScope(
  environment: LiveEnvironment,
  countOrdinaryOperations: () => number,
): LiveScope {
  const pacerOptions = { clock: environment.clock, countOrdinaryOperations };
  const pacers = {
    short: new Pacer({ ...pacerOptions, ...shortQueryLimits }),
    long: new Pacer({ ...pacerOptions, ...longQueryLimits }),
  };
  return { ...environment, pacers };
}

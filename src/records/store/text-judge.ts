import type { Clock } from '../../base/clock.js';
import type { ReplicaSet } from '../../replicaset/replica-set.js';
import type { Space } from '../model/space.js';
import { testTextsOnce } from '../protocol/changes.js';
import { feedTimeoutMs } from './changes/feed.js';
import { createBatchingTextTester } from './changes/text-tests.js';
import type { TextTester } from './collated-conditions.js';

/**
 * Returns the function that asks a node to evaluate string conditions on the fields of a space. The gateway needs
 * a node for this because collations can differ between the ICU versions of Node.js and Tarantool.
 */
export type TextJudge = (space: Space) => TextTester;

interface TextJudgeOptions {
  /** The replica set to ask; with sharding, the home shard. */
  readonly home: Pick<ReplicaSet, 'read'>;
  readonly clock: Clock;
  readonly isSelectOnly?: boolean | undefined;
}

const leaveUndecided: TextTester = async () => null;

/** Creates a judge with one tester for each space, so that the tests of all callers are batched together. */
export function createTextJudge({ home, clock, isSelectOnly = false }: TextJudgeOptions): TextJudge {
  // In select-only mode the gateway evaluates all filters itself, so no node can disagree with it.
  if (isSelectOnly) return () => leaveUndecided;

  const createTester = (space: Space) =>
    createBatchingTextTester((tests) => {
      const deadlineAt = clock.now() + feedTimeoutMs;
      return testTextsOnce(home, { space, tests }, { deadlineAt });
    });

  const testers = new Map<Space, TextTester>();
  return (space) => {
    return testers.getOrInsertComputed(space, () => createTester(space));
  };
}

import type { Clock } from '../../base/clock.js';
import type { ReplicaSet } from '../../replicaset/replica-set.js';
import type { Space } from '../model/space.js';
import { testTextsOnce } from '../protocol/changes.js';
import { waitLimitMs } from './changes/feed.js';
import { textTesterOf } from './changes/text-tests.js';
import type { TestText } from './collated-conditions.js';

/** Returns the function that has a node test the texts of a space. */
export type TextJudge = (space: Space) => TestText;

interface Nodes {
  readonly home: Pick<ReplicaSet, 'read'>;
  readonly clock: Clock;
  readonly isPlain?: boolean | undefined;
}

/** The tests of all callers share their calls. Without the role, the gateway tests lists too, so its own result stands. */
export function createTextJudge({ home, clock, isPlain = false }: Nodes): TextJudge {
  if (isPlain) return () => async () => null;
  const testers = new Map<Space, TestText>();
  const createTester = (space: Space) =>
    textTesterOf((tests) => testTextsOnce(home, { space, tests }, { deadlineAt: clock.now() + waitLimitMs }));
  return (space) => {
    const tester = testers.get(space) ?? createTester(space);
    testers.set(space, tester);
    return tester;
  };
}

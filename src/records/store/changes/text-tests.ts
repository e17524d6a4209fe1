import type { TextTest } from '../../protocol/changes.js';
import type { TextTester } from '../collated-conditions.js';

/* A text test asks a node whether a string matches conditions under a collation, where the gateway could come to another result. */

/** A batch takes no further tests once their JSON has more characters than this. */
const maxBatchCharacters = 2 ** 16;

/** The tests of one call to a node. */
interface TestBatch {
  readonly tests: TextTest[];
  /** The index of each test in `tests`, by the JSON of the test. */
  readonly indexByJson: Map<string, number>;
  /** The results in the order of `tests`. */
  readonly matches: Promise<readonly boolean[]>;
  characters: number;
}

/** Creates a function that runs one test. The tests of one event-loop iteration are sent together, and equal tests only once. */
export function createBatchingTextTester(
  send: (tests: readonly TextTest[]) => Promise<readonly boolean[]>,
): TextTester {
  let openBatch: TestBatch | null = null;

  /** Waits for the end of the iteration, during which `tests` is filled, and then sends the tests. */
  async function sendSoon(tests: readonly TextTest[]): Promise<readonly boolean[]> {
    await new Promise(setImmediate);
    if (openBatch?.tests === tests) openBatch = null;
    return send(tests);
  }

  return async (test) => {
    if (openBatch === null || openBatch.characters > maxBatchCharacters) {
      const tests: TextTest[] = [];
      openBatch = { tests, indexByJson: new Map(), matches: sendSoon(tests), characters: 0 };
    }
    const index = addTest(openBatch, test);
    const matches = await openBatch.matches;
    return matches[index] ?? null;
  };
}

/** Adds a test to a batch, unless the batch has an equal test. Returns the index of the test in the batch. */
function addTest(batch: TestBatch, test: TextTest): number {
  const json = JSON.stringify(test);
  const existingIndex = batch.indexByJson.get(json);
  if (existingIndex !== undefined) return existingIndex;

  const index = batch.tests.length;
  batch.tests.push(test);
  batch.indexByJson.set(json, index);
  batch.characters += json.length;
  return index;
}

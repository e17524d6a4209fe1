import { NodeOutdatedError } from '../../../replicaset/errors.js';
import type { Reply } from '../../../tarantool/reply.js';
import type { Conditions } from '../../query/filter.js';

/** See changes/read.lua. */
export type TextTest = readonly [field: string, conditions: Conditions, text: string];

/** Resolves to whether the text matches; to null if the node is too old to tell. Rejects like `readLog`. */
export type TestText = (test: TextTest) => Promise<boolean | null>;

/** Characters of one call. */
const maxLength = 2 ** 16;

interface Call {
  readonly tests: TextTest[];
  /** The positions of the tests, by their JSON. */
  readonly places: Map<string, number>;
  readonly matches: Promise<unknown>;
  length: number;
}

/** Sends the tests of all subscribers of one event-loop iteration together, and equal ones once. */
export function textTesterOf(read: (tests: readonly TextTest[]) => Promise<Reply>): TestText {
  let open: Call | null = null;
  async function send(tests: readonly TextTest[]): Promise<unknown> {
    await new Promise(setImmediate);
    if (open?.tests === tests) open = null;
    try {
      return (await read(tests))['matches'];
    } catch (error) {
      if (error instanceof NodeOutdatedError) return null;
      throw error;
    }
  }
  return async (test) => {
    if (open === null || open.length > maxLength) {
      const tests: TextTest[] = [];
      open = { tests, places: new Map(), matches: send(tests), length: 0 };
    }
    const [call, key] = [open, JSON.stringify(test)];
    const place = call.places.get(key) ?? call.tests.push(test) - 1;
    if (!call.places.has(key)) call.length += key.length;
    call.places.set(key, place);
    const matches = await call.matches;
    return Array.isArray(matches) ? matches[place] === true : null;
  };
}

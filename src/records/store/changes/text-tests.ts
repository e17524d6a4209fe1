import type { Matches, TextTest } from '../../protocol/changes.js';
import type { TestText } from '../collated-conditions.js';

/** Characters of one call. */
const maxLength = 2 ** 16;

interface Call {
  readonly tests: TextTest[];
  /** The positions of the tests, by their JSON. */
  readonly places: Map<string, number>;
  readonly matches: Promise<Matches>;
  length: number;
}

/** Sends the tests of all subscribers of one event-loop iteration together, and equal ones once. */
export function textTesterOf(read: (tests: readonly TextTest[]) => Promise<Matches>): TestText {
  let open: Call | null = null;
  async function send(tests: readonly TextTest[]): Promise<Matches> {
    await new Promise(setImmediate);
    if (open?.tests === tests) open = null;
    return read(tests);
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
    return (await call.matches)?.[place] ?? null;
  };
}

import { createGenerator, end, type ClosableGenerator } from '../base/closable-generator.js';
import type { RecordContext } from '../records/context.js';
import { DeclarationReplacedError } from '../records/query/position.js';

/*
 * After a release, each open operation passes the checks of the new API, and runs there:
 *
 * | operation               | moves                                       | continues                         |
 * | ----------------------- | ------------------------------------------- | --------------------------------- |
 * | live query              | at once                                     | with a new result                 |
 * | subscription to changes | before its next change, or when the log has | after its position in the log     |
 * |                         | noticed the release                         |                                   |
 * | any other subscription  | with its next event                         | with that event, from its source  |
 */

/** Where an operation continues in the new API. */
export interface Resumption {
  /** A position or a cursor in the log of changes. */
  readonly after?: RecordContext['resumeAfter'];
  /** The open source of events, which does not depend on the declaration. */
  readonly events?: AsyncIterator<unknown>;
}

/** Ends the results of an operation in the API that was replaced. */
export class ApiReplacedError extends Error {
  override readonly name = 'ApiReplacedError';
  readonly resumption: Resumption;

  constructor(resumption: Resumption = {}) {
    super('The gateway serves another API');
    this.resumption = resumption;
  }
}

/** Resolves to the further results, or to the last result if the new API refuses the operation. */
export type Resume = (resumption: Resumption) => Promise<ClosableGenerator<string> | string>;

/** Continues the results of an operation whenever the API is replaced, without a gap. */
export function resuming(first: ClosableGenerator<string>, resume: Resume): ClosableGenerator<string> {
  let results = first;
  let isOpen = true;
  const close = async (): Promise<typeof end> => {
    isOpen = false;
    await results.return(undefined);
    return end;
  };
  const next = async (): Promise<IteratorResult<string, undefined>> => {
    try {
      return await (isOpen ? results.next() : close());
    } catch (error) {
      const resumed = await resume(findResumption(error));
      if (typeof resumed === 'string') {
        await close();
        return { done: false, value: resumed };
      }
      results = resumed;
      return next();
    }
  };
  return createGenerator(next, close);
}

/** @throws the error, unless a release has caused it */
function findResumption(error: unknown): Resumption {
  if (error instanceof ApiReplacedError) return error.resumption;
  if (error instanceof DeclarationReplacedError) return { after: error.after };
  throw error;
}

/** Puts an event that was read already in front of its source. */
export function startingWith(event: unknown, events: AsyncIterator<unknown>): AsyncIterator<unknown> {
  let isRead = false;
  return {
    async next() {
      if (isRead) return events.next();
      isRead = true;
      return { done: false, value: event };
    },
    return: async () => (await events.return?.()) ?? end,
  };
}

import { GraphQLError } from 'graphql';
import { createGenerator, iteratorDone, type ClosableGenerator } from '../base/closable-generator.js';
import { noteWait } from '../base/queues.js';
import { createSliceWaiter } from '../base/slices.js';
import type { RecordContext } from '../records/context.js';
import { DeclarationReplacedError, SubscriptionMovedError } from '../records/query/position.js';

/*
 * A release replaces the schema (the API) of a running gateway. Each open subscription or live query must then pass
 * the checks of the new API, and continues there:
 *
 * - A live query moves at once, and continues with a new result.
 * - A subscription to row changes reads the change log of the database. It moves before it sends its next change, or as
 *   soon as the reader of the log notices the release. It continues after the position that it has reached in the log,
 *   unless the release has changed what its caller may read (records/query/rule-stamps.ts).
 * - Any other subscription moves when its next event arrives. It keeps its source of events, and continues with that event.
 */

/** Where an operation continues in the new API. */
export interface Resumption {
  /** For a subscription to row changes: the cursor after which it continues. */
  readonly after?: RecordContext['resumeAfter'];
  /** For any other subscription: its open source of events, which does not depend on the schema. */
  readonly events?: AsyncIterator<unknown>;
}

/** Thrown by a stream of results to say that its operation must continue in the new API. */
export class ApiReplacedError extends Error {
  override readonly name = 'ApiReplacedError';
  readonly resumption: Resumption;

  constructor(resumption: Resumption = {}) {
    super('The gateway serves another API');
    this.resumption = resumption;
  }
}

/** Resolves to the further results, or to the last result if the new API refuses the operation. */
export type ResumeOperation = (resumption: Resumption) => Promise<ClosableGenerator<string> | string>;

/** All open operations move at the same moment, and each is validated again. In one piece, that would delay the requests for seconds. */
const waitForSlice = createSliceWaiter();

/** Wraps a stream of JSON results so that it continues without a gap whenever the API is replaced. */
export function resumeAcrossReleases(
  initialResults: ClosableGenerator<string>,
  resume: ResumeOperation,
): ClosableGenerator<string> {
  let results = initialResults;
  let isOpen = true;

  const close = async (): Promise<typeof iteratorDone> => {
    isOpen = false;
    await results.return(undefined);
    return iteratorDone;
  };

  const next = async (): Promise<IteratorResult<string, undefined>> => {
    try {
      // The client can leave while `resume` is pending. The resumed stream must then be closed too.
      if (!isOpen) return await close();
      return await results.next();
    } catch (error) {
      const resumption = findResumption(error);
      await waitForSlice().then(noteWait('release'));
      if (!isOpen) return iteratorDone;
      const resumed = await resume(resumption);
      if (typeof resumed === 'string') {
        // The new API refuses the operation: send its errors as the last result.
        await close();
        return { done: false, value: resumed };
      }

      results = resumed;
      return next();
    }
  };

  return createGenerator(next, close);
}

/** Returns where to continue after an error that a release has caused. Rethrows any other error. */
function findResumption(error: unknown): Resumption {
  if (error instanceof ApiReplacedError) return error.resumption;
  // The reader of the change log has its own error for a release, with the position that it has reached.
  if (error instanceof SubscriptionMovedError) return { after: error.cursor };
  // A live query needs no position.
  if (error instanceof DeclarationReplacedError) return {};
  throw error;
}

/** Rewords a validation error of an operation that was valid before a release, so that the error does not suggest a typo. */
export function blameRelease(error: GraphQLError): GraphQLError {
  if (error.extensions['code'] !== 'GRAPHQL_VALIDATION_FAILED') return error;
  const problem = error.message.replace(/ Did you mean .*$/, '');
  const message = `A release has removed or changed a part of the schema that this operation uses, so the operation has ended: ${problem}`;
  return new GraphQLError(message, { nodes: error.nodes ?? null, extensions: error.extensions });
}

/** Puts an event that was read already in front of its source. */
export function prependEvent(event: unknown, events: AsyncIterator<unknown>): AsyncIterator<unknown> {
  let isRead = false;
  return {
    async next() {
      if (isRead) return events.next();
      isRead = true;
      return { done: false, value: event };
    },
    return: async () => (await events.return?.()) ?? iteratorDone,
  };
}

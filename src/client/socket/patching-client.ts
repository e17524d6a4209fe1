import type { JsonObject } from '../json.js';
import { getExtensions } from '../operation.js';
import { PatchedResults } from './patched-results.js';
import type { SocketClient } from './socket-client.js';

/**
 * Wraps a graphql-ws client so that live queries ask for patches, and still have whole results. A gateway begins each
 * connection with a whole result, and sends only whole results if it is older than 0.9. If a patch does not apply, the query
 * starts again without patches.
 */
export function createPatchingClient(client: SocketClient): SocketClient {
  return {
    subscribe(request, sink) {
      if (!canBeLive(request)) return client.subscribe(request, sink);

      const results = new PatchedResults();
      let isStopped = false;
      let isReplaced = false;
      let stop = client.subscribe(askForPatches(request), {
        next(payload) {
          // graphql-ws can still deliver the messages that it has received before `stop`.
          if (isStopped || isReplaced) return;
          const result = results.read(payload);
          if (result !== null) return sink.next(result);

          isReplaced = true;
          stop();
          stop = client.subscribe(request, sink);
        },
        error(error) {
          if (!isReplaced) sink.error(error);
        },
        complete() {
          if (!isReplaced) sink.complete();
        },
      });
      return () => {
        isStopped = true;
        stop();
      };
    },

    iterate(request) {
      if (!canBeLive(request)) return client.iterate(request);

      const results = new PatchedResults();
      let payloads = client.iterate(askForPatches(request));
      let isStopped = false;
      async function* generate(): AsyncIterableIterator<unknown> {
        for (let step = await payloads.next(); step.done !== true; step = await payloads.next()) {
          if (isStopped) return;
          const result = results.read(step.value);
          if (result === null) {
            void payloads.return?.();
            payloads = client.iterate(request);
          } else {
            yield result;
          }
        }
      }

      // The methods of the generator itself would wait for the next result.
      const iterator = generate();
      iterator.return = async () => {
        isStopped = true;
        await payloads.return?.();
        return { done: true, value: undefined };
      };
      iterator.throw = async (error: unknown) => {
        await payloads.throw?.(error);
        return { done: true, value: undefined };
      };
      return iterator;
    },
  };
}

/** True for `@live` and `subscription { live }`, and for a persisted query, whose text is unknown. */
function canBeLive({ query }: JsonObject): boolean {
  return typeof query !== 'string' || query === '' || /\blive\b/.test(query);
}

function askForPatches<Request extends JsonObject>(request: Request): Request {
  return { ...request, extensions: { ...getExtensions(request), acceptPatches: true } };
}

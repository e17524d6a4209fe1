import { isObject } from '../json.js';
import type { MutationAttempts } from '../mutation-attempts.js';
import { getExtensions } from '../operation.js';
import type { Call } from './retries.js';

type PersistedCall = Pick<Call, 'operation' | 'credentials'>;

/** An entry normally leaves at once. The limit is for a client that never sends the text. */
const maxEntries = 1_000;

/**
 * The retry of an automatic persisted query can reach a gateway that does not know the hash. The GraphQL client then sends the
 * text in a new call of `fetch`. That call must continue with the same idempotency key, which waits here in between.
 */
export class PersistedRetries {
  readonly #entries: { readonly identity: string; readonly attempts: MutationAttempts }[] = [];

  /** Returns false if there is no room. */
  suspend(call: PersistedCall, attempts: MutationAttempts): boolean {
    if (this.#entries.length >= maxEntries) return false;
    this.#entries.push({ identity: identify(call), attempts });
    return true;
  }

  /** Removes and returns the attempts that a request continues. Null for a new operation. */
  take(call: PersistedCall): MutationAttempts | null {
    if (this.#entries.length === 0 || !call.operation['query']) return null;
    const identity = identify(call);
    const index = this.#entries.findIndex((entry) => entry.identity === identity);
    if (index === -1) return null;
    const [entry] = this.#entries.splice(index, 1);
    return entry?.attempts ?? null;
  }
}

function identify({ operation: request, credentials }: PersistedCall): string {
  const { persistedQuery, idempotencyKey } = getExtensions(request);
  const hash = isObject(persistedQuery) ? persistedQuery['sha256Hash'] : null;
  return JSON.stringify([
    credentials.user,
    hash,
    idempotencyKey,
    request['operationName'],
    request['variables'],
  ]);
}

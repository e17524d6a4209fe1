import { randomUUID } from 'node:crypto';
import { BadInputError } from '../../base/errors.js';

export const maxKeyLength = 128;

/** True for a valid key. Only visible ASCII is allowed, so that a key can be sent in an HTTP header. */
export function isIdempotencyKey(value: unknown): value is string {
  return typeof value === 'string' && value.length <= maxKeyLength && /^[\x21-\x7e]+$/.test(value);
}

export function parseIdempotencyKey(value: unknown, field: string): string {
  if (isIdempotencyKey(value)) return value;
  throw new BadInputError(field, `must be 1 to ${maxKeyLength} visible ASCII characters`);
}

/**
 * The idempotency keys of the mutations in one operation. A mutation without its own key derives a key from the operation's key.
 * The first such mutation uses the operation's key unchanged, and each later mutation appends its response key (its name or alias).
 *
 * A retry of the operation derives the same keys. So it applies only the mutations that are still missing, and returns the stored
 * results of the others. All versions of the gateway must derive the same keys.
 */
export class IdempotencyKeys {
  /**
   * The response keys of the mutations that were applied. The code that runs a mutation adds to this set. The error handler
   * reads the set, to tell the client that a write was applied although its response has an error.
   */
  readonly applied = new Set<string | number>();
  /** The key of the whole operation. If the client has sent no key, this is null until one is generated. */
  #operationKey: string | null;
  #isOperationKeyUsed = false;
  #hasClientKey: boolean;

  /** @param header the value of the HTTP header `Idempotency-Key`, or null */
  constructor(header: string | null) {
    this.#operationKey = header;
    this.#hasClientKey = header !== null;
  }

  /** True if the client has chosen the key of the operation, so that the operation can be a retry. */
  get hasClientKey(): boolean {
    return this.#hasClientKey;
  }

  /** The key for a retry of the whole operation. Null if every mutation so far had its own key. */
  get repetitionKey(): string | null {
    return this.#isOperationKeyUsed ? this.#operationKey : null;
  }

  /**
   * Validates and stores the key of the operation. Must be called before any of its mutations.
   * @param given `extensions.idempotencyKey` of the request, which wins over the header
   * @param responseKeys the names or aliases of the mutations, in order
   * @throws BadInputError
   */
  begin(given: unknown, responseKeys: readonly string[]): void {
    const field = given == null ? 'Idempotency-Key' : 'extensions.idempotencyKey';
    const sent = given ?? this.#operationKey;
    const key = sent === null ? randomUUID() : parseIdempotencyKey(sent, field);

    // Each mutation after the first derives `key:responseKey`, which must not be too long either.
    const suffixLengths = responseKeys.slice(1).map(({ length }) => length);
    const longestSuffix = Math.max(0, ...suffixLengths);
    const max = maxKeyLength - ':'.length;
    const hasDerivedKeys = longestSuffix > 0;
    if (hasDerivedKeys && key.length + longestSuffix > max) {
      throw new BadInputError(
        field,
        `and the longest name or alias of a mutation must have at most ${max} characters together, not ${key.length} and ${longestSuffix}`,
      );
    }
    this.#operationKey = key;
    this.#hasClientKey = sent !== null;
  }

  /**
   * Returns the key of the next mutation: the `given` key, or one derived from the operation's key.
   * Call it first in each mutation, so that a retried operation gets the same keys.
   * @throws BadInputError
   */
  next(
    given: string | null | undefined,
    responseKey: string | number,
    field = 'input.idempotencyKey',
  ): string {
    if (given != null) return parseIdempotencyKey(given, field);

    this.#operationKey ??= randomUUID();
    const key = this.#operationKey;
    if (this.#isOperationKeyUsed) return `${key}:${responseKey}`;
    this.#isOperationKeyUsed = true;
    return key;
  }
}

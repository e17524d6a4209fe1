import { isExclusive, type Claim, type Claims } from './claims.js';

/** A row that is not among this many recent ones is seldom read by two calls at a time. */
const maxReadsPerOperation = 200;
/** A row has cooled down after this many calls in a row that did not have to wait. A needless turn costs far less than a repeated run. */
const guessesPerClaim = 100;

interface RecentClaim {
  readonly claim: Claim;
  guessesLeft: number;
}

/**
 * The exclusive claims with which calls have met contention. Without them, a hot row would cost a repeated run whenever its queue has
 * run empty, and all calls of a burst would run twice.
 */
export class RecentClaims {
  /** By operation, and then by the key of the read, oldest first. */
  readonly #claims = new Map<string, Map<string, RecentClaim>>();

  has(operation: string): boolean {
    return (this.#claims.get(operation)?.size ?? 0) > 0;
  }

  hasRead(operation: string, key: string): boolean {
    return this.#claims.get(operation)?.has(key) === true;
  }

  add(operation: string, claims: Claims): void {
    const byRead = this.#claims.getOrInsertComputed(operation, () => new Map<string, RecentClaim>());
    for (const [key, claim] of claims) {
      // A refused call changes nothing, but the next call probably does.
      if (!isExclusive(claim)) continue;
      byRead.delete(key);
      byRead.set(key, { claim, guessesLeft: guessesPerClaim });
    }
    for (const oldestKey of byRead.keys()) {
      if (byRead.size <= maxReadsPerOperation) break;
      byRead.delete(oldestKey);
    }
  }

  /** Returns the claim of an operation on a read, and uses up one of its guesses. */
  take(operation: string, key: string): Claim | undefined {
    const recent = this.#claims.get(operation)?.get(key);
    if (recent === undefined) return undefined;
    recent.guessesLeft -= 1;
    if (recent.guessesLeft === 0) this.delete(operation, key);
    return recent.claim;
  }

  delete(operation: string, key: string): void {
    this.#claims.get(operation)?.delete(key);
  }
}

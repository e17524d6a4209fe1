import { sleep } from '../../../../src/client/time.js';
import type { SeededRandom } from '../../../../tools/testkit/random.js';
import { createUnsignedToken } from '../../../unit/client/unsigned-token.js';

/** An identity provider with slow renewals, together with the application's cache of its tokens. Null is a visitor. */
export class IdentityProvider {
  /** The users whose token was renewed twice at once. */
  readonly doubleRenewals: string[] = [];
  readonly #random: SeededRandom;
  readonly #cached = new Map<string, string>();
  readonly #usersByValidToken = new Map<string, string>();
  readonly #renewing = new Set<string>();
  #serial = 0;

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  async getToken(user: string | null, { fresh }: { readonly fresh: boolean }): Promise<string | null> {
    if (user === null) return null;
    if (!fresh) {
      const token = this.#cached.get(user) ?? this.#issue(user);
      if (this.#random.next() < 0.3) await sleep(this.#random.between(1, 50));
      return token;
    }

    if (this.#renewing.has(user)) this.doubleRenewals.push(user);
    this.#renewing.add(user);
    await sleep(this.#random.between(10, 1_500));
    this.#renewing.delete(user);
    return this.#issue(user);
  }

  /** Returns the user of a request, or undefined if its token has expired. */
  verify(authorization: string | null): string | null | undefined {
    return authorization === null ? null : this.#usersByValidToken.get(authorization.replace('Bearer ', ''));
  }

  expireAll(): void {
    this.#usersByValidToken.clear();
  }

  #issue(user: string): string {
    const token = createUnsignedToken({ sub: user, jti: ++this.#serial });
    this.#cached.set(user, token);
    this.#usersByValidToken.set(token, user);
    return token;
  }
}

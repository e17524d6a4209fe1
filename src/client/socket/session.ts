import { defaultTimeoutMs } from '../time.js';
import { type Credentials, type TokenOptions, Tokens } from '../tokens.js';
import { type Caller, hasUserChanged, visitor } from '../users.js';

/** The user who has begun an operation. */
export interface Owner {
  /** Null until `getToken` has returned. */
  caller: Caller | null;
  /** Resolves when `caller` is set. */
  readonly identified: Promise<void>;
  /** How many connections had requested a token when the operation began. */
  readonly connectionCount: number;
}

/** Whether an operation may use the current connection. */
export type Admission = 'send' | 'wait' | 'reconnect' | 'refuse';

/** The tokens of one graphql-ws client. A connection has one user, and carries only the queries and mutations of that user. */
export class Session {
  readonly #tokens: Tokens;
  readonly #hasTokens: boolean;
  #credentials: Credentials = { ...visitor, origin: 'cache' };
  #isRefused = false;
  /** True if the gateway has demanded a token. The operations of a visitor then wait for a sign-in. */
  #refusesVisitors = false;
  #connectionCount = 0;
  #closeCount = 0;
  /** Stands in for the owner of an operation if `getToken` fails, as it can without a network. */
  #lastCaller = visitor;
  #lastLookup = Promise.resolve();

  constructor(options: TokenOptions) {
    this.#tokens = new Tokens(options, defaultTimeoutMs);
    this.#hasTokens = options.getToken !== undefined;
  }

  get credentials(): Credentials {
    return this.#credentials;
  }

  /** Gets the token of the next connection. Rejects if `getToken` fails. */
  async prepareConnection(): Promise<void> {
    // A `getToken` that fills its cache on the first call must not do so twice at once.
    await this.#lastLookup;
    const closeCount = this.#closeCount;
    this.#connectionCount += 1;
    this.#credentials = await (this.#isRefused ? this.#tokens.renew(this.#credentials) : this.#tokens.get());
    this.#isRefused = false;
    this.#lastCaller = this.#credentials;
    // graphql-ws ignores `terminate()` while it waits for the token, which can be that of the previous user.
    if (closeCount !== this.#closeCount) await this.prepareConnection();
  }

  noteAccepted(): void {
    this.#credentials = { ...this.#credentials, origin: 'cache' };
    if (this.#credentials.authorization === null) this.#refusesVisitors = false;
  }

  noteRefused(): void {
    this.#isRefused = true;
    if (this.#credentials.authorization === null) this.#refusesVisitors = true;
  }

  noteClosed(): void {
    this.#closeCount += 1;
  }

  /** Asks `getToken` for the user of an operation that begins now. */
  identifyOwner(): Owner {
    const lastCaller = this.#lastCaller;
    const lookUp = async (): Promise<void> => {
      const caller = await this.#tokens.get().catch(() => lastCaller);
      owner.caller ??= caller;
      this.#lastCaller = caller;
    };
    const owner: Owner = {
      caller: this.#hasTokens ? null : visitor,
      identified: lookUp(),
      connectionCount: this.#connectionCount,
    };
    this.#lastLookup = owner.identified;
    return owner;
  }

  decideAdmission(
    { caller, connectionCount }: Owner,
    { canWrite, isStream }: { canWrite: boolean; isStream: boolean },
  ): Admission {
    if (caller === null) return 'wait';
    if (!hasUserChanged(caller, this.#credentials)) return 'send';
    const isConnectionOlder = connectionCount === this.#connectionCount;
    if (isConnectionOlder) return 'reconnect';

    // Pages rely on `terminate()` to show the data of the next user.
    if (isStream) return 'send';
    const continuesAfterSignIn = caller.authorization === null && (!canWrite || this.#refusesVisitors);
    return continuesAfterSignIn ? 'send' : 'refuse';
  }
}

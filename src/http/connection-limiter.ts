import { GraphQLHttpError } from '../graphql/errors/http-error.js';

/** Limits the open connections of each subject. */
export class ConnectionLimiter {
  readonly #max: number;
  readonly #open = new Map<string, number>();

  /** 0 for no limit. */
  constructor(max: number) {
    this.#max = max;
  }

  /** The number of subjects with an open connection. */
  get size(): number {
    return this.#open.size;
  }

  /** Counts a new connection. Returns a function to call once when it closes, or null if the subject has too many. */
  open(subject: string): (() => void) | null {
    const open = this.#open.get(subject) ?? 0;
    if (this.#max > 0 && open >= this.#max) return null;
    this.#open.set(subject, open + 1);
    return () => this.#close(subject);
  }

  get message(): string {
    return `${this.#max} WebSockets and event streams of yours are open already: close one, then try again`;
  }

  error(): GraphQLHttpError {
    const extensions = { code: 'RATE_LIMITED', limit: 'connections', max: this.#max } as const;
    return new GraphQLHttpError(this.message, extensions, { status: 429, headers: {} });
  }

  #close(subject: string): void {
    const left = (this.#open.get(subject) ?? 1) - 1;
    if (left > 0) this.#open.set(subject, left);
    else this.#open.delete(subject);
  }
}

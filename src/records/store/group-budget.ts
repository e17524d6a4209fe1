import { GraphQLError } from 'graphql';

/** The largest list of groups needs about 75 MB. The default heap of a gateway has 512 MB. */
const maxGroupBytes = 96 * 2 ** 20;

/** Counts the memory of all groups that one operation forms, also in aliases and relations. */
export class GroupBudget {
  #bytes = 0;
  #error: GraphQLError | null = null;

  /** Null while the operation is within its limit. */
  get error(): GraphQLError | null {
    return this.#error;
  }

  /** @throws GraphQLError with LIMIT_EXCEEDED */
  take(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes <= maxGroupBytes) return;
    const message = `The groups of an operation may need ${maxGroupBytes / 2 ** 20} MiB at most: narrow the filters, or select fewer lists of groups`;
    const extensions = { code: 'LIMIT_EXCEEDED', limit: 'groupBytes', max: maxGroupBytes };
    this.#error ??= new GraphQLError(message, { extensions });
    throw this.#error;
  }
}

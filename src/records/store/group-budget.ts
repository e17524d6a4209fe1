import { GraphQLError } from 'graphql';

const mebibyte = 2 ** 20;

/** The largest list of groups needs about 75 MB. The default heap of a gateway has 512 MB. */
const maxGroupBytes = 96 * mebibyte;

/**
 * Limits the memory of all aggregation groups (GROUP BY) of one GraphQL operation, across its aliases and
 * relations.
 */
export class GroupBudget {
  #bytes = 0;
  #error: GraphQLError | null = null;

  /** Null while the operation is within its limit. */
  get error(): GraphQLError | null {
    return this.#error;
  }

  /** Subtracts from the used memory, unless the limit was exceeded already. */
  refund(bytes: number): void {
    if (this.#error === null) this.#bytes -= bytes;
  }

  /** Adds to the used memory. @throws GraphQLError with LIMIT_EXCEEDED if the total exceeds the limit */
  charge(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes <= maxGroupBytes) return;

    const message = `The groups of an operation may need ${maxGroupBytes / mebibyte} MiB at most: narrow the filters, or select fewer lists of groups`;
    const extensions = { code: 'LIMIT_EXCEEDED', limit: 'groupBytes', max: maxGroupBytes };
    this.#error ??= new GraphQLError(message, { extensions });
    throw this.#error;
  }
}

import type { GraphQLResolveInfo } from 'graphql';
import type { RecordContext } from './context.js';
import { parseId } from './model/ids.js';
import { valuesIn } from './query/inputs.js';
import { parsePageRequest, readPage } from './api/page.js';
import { parseReadMode } from './query/read-mode.js';
import { writeCallOf } from './api/mutations.js';
import type { Row } from './model/row.js';
import { findSpace } from './model/space.js';
import { toStoredIn } from './model/values.js';
import { maxUpdates, type ComputedCall } from './store/writer.js';

type Fields = Readonly<Record<string, unknown>>;

/**
 * A custom mutation that changes rows of declared spaces, once per idempotency key. Fields have their GraphQL names. Create it
 * first in the resolver, so that a retried operation gets the same keys.
 */
export class CustomMutation {
  readonly #context: RecordContext;
  readonly #call: ComputedCall;

  /** `args` are all arguments of the mutation. Reusing a key with different arguments fails with IDEMPOTENCY_KEY_REUSED. */
  constructor(args: Fields, context: RecordContext, info: GraphQLResolveInfo) {
    const { idempotencyKey, ...others } = args;
    this.#context = context;
    this.#call = {
      ...writeCallOf({ idempotencyKey }, context, info),
      mutation: info.fieldName,
      args: others,
    };
  }

  /** Reads matching rows from the leader: up to 101, so that `updateAll` rejects an incomplete list. `T` has the declared fields. */
  async find<T>(space: string, filter: Fields): Promise<readonly (T & Row)[]> {
    const { spaces, reader } = this.#context;
    const request = parsePageRequest(findSpace(space, spaces), { filter, first: maxUpdates + 1 }, { spaces });
    const { nodes } = await readPage(request, reader, parseReadMode(null), this.#context);
    return nodes.map((row): T & Row => Object(row));
  }

  /**
   * Updates up to 100 rows, or none if one does not match `expected`. Resolves to the updated rows. A retry changes nothing and
   * resolves to the first result, even if its updates differ.
   */
  async updateAll(
    space: string,
    updates: readonly (Fields & { readonly id: number | string; readonly expected?: Fields })[],
  ): Promise<readonly Row[]> {
    const { spaces, writer } = this.#context;
    const declared = findSpace(space, spaces);
    // Only the nodes check the values: a retry must get the first result, even if its values are invalid.
    const toValues = (given: Fields) => valuesIn(declared, given, (value, field) => toStoredIn(field, value));
    const rows = updates.map(({ id, expected = {}, ...changes }) => ({
      id: typeof id === 'number' ? id : parseId(declared, id, 'id'),
      changes: toValues(changes),
      expected: toValues(expected),
    }));
    return (await writer.updateAll(declared, rows, this.#call)).result;
  }
}

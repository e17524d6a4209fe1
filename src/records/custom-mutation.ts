import type { GraphQLResolveInfo } from 'graphql';
import { beginMutation, type MutationCall } from './api/mutations/mutation.js';
import { parsePageRequest, readPage } from './api/page.js';
import type { RecordContext } from './context.js';
import { withPresentKeys } from './model/former-names.js';
import { parseId } from './model/ids.js';
import type { Row } from './model/row.js';
import { findSpace } from './model/space.js';
import { toStoredIn } from './model/values.js';
import { valuesIn, type Input } from './query/inputs.js';
import { leaderMode } from './query/read-mode.js';
import { maxSteps, type Origin, type Step } from './query/write.js';

/**
 * A custom mutation that changes rows of declared spaces, once per idempotency key. Fields have their GraphQL names. Create it
 * first in the resolver, so that a retried operation gets the same keys.
 */
export class CustomMutation {
  readonly #context: RecordContext;
  readonly #call: MutationCall;
  readonly #origin: Extract<Origin, { kind: 'resolver' }>;

  /** `args` are all arguments of the mutation. Reusing a key with different arguments fails with IDEMPOTENCY_KEY_REUSED. */
  constructor(args: Input, context: RecordContext, info: GraphQLResolveInfo) {
    const { idempotencyKey, ...others } = args;
    this.#context = context;
    this.#call = beginMutation({ idempotencyKey }, context, info);
    this.#origin = { kind: 'resolver', name: info.fieldName, args: others };
  }

  /** Reads matching rows from the leader: up to 101, so that `updateAll` rejects an incomplete list. `T` has the declared fields. */
  find<T>(space: string, filter: Input): Promise<readonly (T & Row)[]>;
  async find(space: string, filter: Input): Promise<readonly Row[]> {
    const { spaces, store } = this.#context;
    const request = parsePageRequest(findSpace(space, spaces), { filter, first: maxSteps + 1 }, { spaces });
    const { nodes } = await readPage(request, store, leaderMode);
    return store.revealAll(request.space, nodes);
  }

  /**
   * Updates up to 100 rows, or none if one does not match `expected`. Resolves to the updated rows. A retry changes nothing and
   * resolves to the first result, even if its updates differ.
   */
  async updateAll(
    space: string,
    updates: readonly (Input & { readonly id: number | string; readonly expected?: Input })[],
  ): Promise<readonly Row[]> {
    const declared = findSpace(space, this.#context.spaces);
    const origin = this.#origin;
    // Only the nodes check the values and their number: a retry must get the first result, even if its own are invalid.
    const toValues = (given: Input) =>
      valuesIn(declared, withPresentKeys(declared, given, origin.name), (value, field) =>
        toStoredIn(field, value),
      );
    const steps = updates.slice(0, maxSteps + 1).map(({ id, expected = {}, ...changes }): Step => ({
      kind: 'update',
      space: declared,
      path: origin.name,
      id: typeof id === 'number' ? id : parseId(declared, id, 'id'),
      changes: toValues(changes),
      expected: toValues(expected),
    }));
    const { rows } = await this.#call.apply({ origin, spaces: [declared], steps });
    return this.#context.store.revealAll(declared, rows ?? []);
  }
}

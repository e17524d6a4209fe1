import type { GraphQLResolveInfo } from 'graphql';
import { parseEach } from '../base/errors.js';
import { beginMutation, type MutationCall } from './api/mutations/mutation.js';
import { readConnection } from './api/connection.js';
import { parsePageRequest } from './api/page.js';
import type { RecordContext } from './context.js';
import { withPresentKeys } from './model/former-names.js';
import { parseId } from './model/ids.js';
import type { Row } from './model/row.js';
import { findSpace, type Space } from './model/space.js';
import { assertPattern, toStoredFieldValue } from './model/values.js';
import { parseGivenFields, type Input } from './query/inputs.js';
import { leaderMode } from './query/read-mode.js';
import {
  getNewValue,
  KeyUnusedError,
  maxSteps,
  type CodeWrite,
  type WriteOrigin,
  type WriteStep,
} from './query/write.js';
import type { MaskedWritten } from './store/masks.js';

/** The id of a row, its new values, and optionally the values that the row must still have. */
type RowUpdate = Input & { readonly id: number | string; readonly expected?: Input };

/** @throws BadInputError for all new values of a step that do not match the patterns of their fields */
function assertPatterns(step: WriteStep): void {
  parseEach(step.space.fields, (field) =>
    assertPattern(getNewValue(step, field), field, `${step.path}.${field.graphqlName}`),
  );
}

/**
 * Lets a custom resolver change rows of declared spaces, once per idempotency key. Fields have their GraphQL names. Create the instance
 * first in the resolver, so that a retried operation gets the same keys.
 */
export class CustomMutation {
  readonly #context: RecordContext;
  readonly #call: MutationCall;
  readonly #origin: Extract<WriteOrigin, { kind: 'resolver' }>;

  /** `args` are all arguments of the mutation. Reusing a key with different arguments fails with IDEMPOTENCY_KEY_REUSED. */
  constructor(args: Input, context: RecordContext, info: GraphQLResolveInfo) {
    const { idempotencyKey, ...otherArgs } = args;
    this.#context = context;
    this.#call = beginMutation({ idempotencyKey }, context, info);
    this.#origin = { kind: 'resolver', name: info.fieldName, args: otherArgs };
  }

  /**
   * Reads up to 101 matching rows from the leader. That is one more than `updateAll` accepts, so a truncated list is
   * rejected instead of being partly updated. `T` describes the declared fields.
   */
  find<T>(space: string, filter: Input): Promise<readonly (T & Row)[]>;
  async find(space: string, filter: Input): Promise<readonly Row[]> {
    const { spaces, store } = this.#context;
    const request = parsePageRequest(findSpace(space, spaces), { filter, first: maxSteps + 1 }, { spaces });
    const { nodes } = await readConnection(request, store, leaderMode);
    return store.revealAll(request.space, nodes);
  }

  /**
   * Updates up to 100 rows, or none if one does not match `expected`. Resolves to the updated rows. A retry changes nothing and
   * resolves to the first result, even if its updates differ.
   */
  async updateAll(space: string, updates: readonly RowUpdate[]): Promise<readonly Row[]> {
    const { spaces, store } = this.#context;
    const declaredSpace = findSpace(space, spaces);

    // The gateway leaves it to the database to check the values and the number of updates. A retry can compute other updates,
    // and must get the result of the first attempt even if those updates are invalid.
    // An oversized list is cut to one update above the limit, which is enough for the database to reject the write.
    const steps = updates.slice(0, maxSteps + 1).map((update) => this.#toStep(declaredSpace, update));
    const { rows } = await this.#applyIfValid({
      mode: 'code',
      reads: [],
      origin: this.#origin,
      spaces: [declaredSpace],
      steps,
    });
    return store.revealAll(declaredSpace, rows ?? []);
  }

  /** Checks the patterns, which the database cannot do. With a violation, only the result of an earlier attempt is accepted. */
  async #applyIfValid(write: CodeWrite): Promise<MaskedWritten> {
    try {
      parseEach(write.steps, assertPatterns);
    } catch (violation) {
      return this.#call.apply({ ...write, mode: 'probe' }).catch((error: unknown) => {
        throw error instanceof KeyUnusedError ? violation : error;
      });
    }
    return this.#call.apply(write);
  }

  #toStep(space: Space, { id, expected = {}, ...changes }: RowUpdate): WriteStep {
    const path = this.#origin.name;
    const toStoredValues = (input: Input) => {
      const withCurrentNames = withPresentKeys(space, input, path);
      return parseGivenFields(space, withCurrentNames, (value, field) => toStoredFieldValue(field, value));
    };
    return {
      kind: 'update',
      space,
      path,
      id: typeof id === 'number' ? id : parseId(space, id, 'id'),
      changes: toStoredValues(changes),
      expected: toStoredValues(expected),
    };
  }
}

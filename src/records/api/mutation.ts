import type { GraphQLResolveInfo } from 'graphql';
import { parseBoth } from '../../errors.js';
import { asObject } from '../../json.js';
import type { RecordContext } from '../context.js';
import { writeOf } from '../model/permissions.js';
import type { Space, SpaceField } from '../model/space.js';
import { parseIdempotencyKey } from '../query/idempotency-keys.js';
import type { Input } from '../query/inputs.js';
import type { Step, Write, Written } from '../query/write.js';
import { fieldTypeOf } from '../values/field-types.js';
import { callCost, type Member } from './feature.js';

/* What all mutations have in common. */

export const keyField = `
  """
  Makes retries safe: a mutation with the same key and arguments is applied once, and returns the same result. 1 to
  128 visible ASCII characters. Overrides the \`Idempotency-Key\` header and \`extensions.idempotencyKey\` of the
  request. Without any key, a client's retry can be applied twice.
  """
  idempotencyKey: String`;

export const bookmarkField = `
  "Pass it as \`read.bookmark\`, and a later read from a replica includes this mutation."
  bookmark: String!`;

export const weaknessOf = ({ isSync }: Space): string | null =>
  isSync
    ? null
    : 'The space is asynchronous: a failover can lose the acknowledged writes of other programs, and all rows if it is not replicated.';

export const oneShardIn = ({ shardingKey }: Space): string | null =>
  shardingKey === null ? null : 'Fails with SEVERAL_SHARDS unless all of them are on one shard.';

export const limitsOf = (field: SpaceField): string | null =>
  fieldTypeOf(field).limits?.describe?.(field) ?? null;

/** One call of a mutation. */
export interface MutationCall {
  readonly idempotencyKey: string;
  /** Rejects like `Store.write`. */
  readonly apply: (write: Write) => Promise<Written>;
}

/** Call it before anything else in a resolver, so that a retried operation gets the same keys. @throws BadInputError */
export function beginMutation(
  { idempotencyKey: given }: { readonly idempotencyKey?: unknown },
  { idempotencyKeys, store }: RecordContext,
  { path, parentType, fieldName }: GraphQLResolveInfo,
): MutationCall {
  const isArgument = parentType.getFields()[fieldName]?.args.some(({ name }) => name === 'idempotencyKey');
  const own = typeof given === 'string' ? given : null;
  const key = idempotencyKeys.next(own, path.key, isArgument ? 'idempotencyKey' : undefined);
  return {
    idempotencyKey: key,
    async apply(write) {
      const written = await store.write(write, key);
      if (written.rows !== null) idempotencyKeys.applied.add(path.key);
      return written;
    },
  };
}

interface Generated {
  /** Whether the input and the payload have one row or a list. */
  readonly kind: 'row' | 'list';
  /** Beside the permission to write the space. */
  readonly requires?: readonly string[];
  /** @throws BadInputError */
  readonly parse: (input: Input) => readonly Step[];
}

/** A generated mutation of a space, with the argument `input`. */
export function mutationOf(space: Space, { kind, requires = [], parse }: Generated): Member {
  const { one, many } = space.names;
  const [origin, spaces] = [{ kind }, [space]];
  return {
    requires: [writeOf(space.name), ...requires],
    cost: { work: callCost },
    async resolve(_source, { input }: { input: Input }, context: RecordContext, info) {
      const [call, steps] = parseBoth(
        () => beginMutation(input, context, info),
        () => parse(input),
      );
      const { rows, bookmark } = await call.apply({ origin, spaces, steps });
      return kind === 'row' ? { [one]: rows?.[0], bookmark } : { [many]: rows, bookmark };
    },
    checkArguments: ({ input }) =>
      parseBoth(
        () => checkKey(asObject(input)),
        () => parse(asObject(input)),
      ),
  };
}

function checkKey({ idempotencyKey: given }: Input): void {
  if (given != null) parseIdempotencyKey(given, 'input.idempotencyKey');
}

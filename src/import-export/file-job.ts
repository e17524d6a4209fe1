import type { GraphQLInputType, GraphQLSchema } from 'graphql';
import { InputCoordinates } from '../graphql/authorization/input-coordinates.js';
import type { FieldPermissions } from '../graphql/authorization/permission-table.js';
import type { GatewayContext } from '../graphql/context.js';
import { GraphQLHttpError } from '../graphql/errors/http-error.js';
import { refusalOf } from '../records/model/permissions.js';
import type { Space } from '../records/model/space.js';
import type { Store } from '../records/store/store.js';

export const formats = ['csv', 'jsonl'] as const;
export type Format = (typeof formats)[number];

export interface TransferOptions {
  readonly space: Space;
  readonly api: { readonly schema: GraphQLSchema; readonly permissions: FieldPermissions };
  readonly context: Pick<GatewayContext, 'identity' | 'spaces' | 'store' | 'clock'>;
  /** The flags of the command without `--`, or the parameters of the URL. A switch has the empty text. */
  readonly parameters: ReadonlyMap<string, string>;
  readonly requestTimeoutMs: number;
  /** Aborted when the client has disconnected, or by Ctrl-C. */
  readonly signal: AbortSignal;
  /** Awaited before each batch. Rejects if the transfer must end. */
  readonly admitBatch?: () => Promise<void>;
}

/** One export or import of one caller, over HTTP or by a command. It has the permissions of the GraphQL members. */
export class Transfer {
  readonly space: Space;
  readonly schema: GraphQLSchema;
  readonly parameters: ReadonlyMap<string, string>;
  readonly signal: AbortSignal;
  /** Its store has the rules of the caller. Rows are read and written with that of `nextBatch`. */
  readonly context: TransferOptions['context'];
  readonly #options: TransferOptions;

  constructor(options: TransferOptions) {
    this.space = options.space;
    this.schema = options.api.schema;
    this.parameters = options.parameters;
    this.signal = options.signal;
    this.context = options.context;
    this.#options = options;
  }

  /** The store for one batch, with a deadline of its own. Rejects if the transfer must end. */
  async nextBatch(minTimeoutMs = 0): Promise<Store> {
    const { context, signal, requestTimeoutMs, admitBatch } = this.#options;
    await admitBatch?.();
    signal.throwIfAborted();
    const deadlineAt = context.clock.now() + Math.max(requestTimeoutMs, minTimeoutMs);
    return context.store.during({ deadlineAt, signal });
  }

  /** A coordinate is `Type.field`, `Input.field`, `Input.field: null` or `Enum.VALUE`. */
  allows(coordinate: string): boolean {
    return this.#missingFor(coordinate) === undefined;
  }

  /** @throws GraphQLHttpError with the code FORBIDDEN */
  require(coordinate: string): void {
    const permission = this.#missingFor(coordinate);
    if (permission === undefined) return;
    const { message, extensions } = refusalOf(coordinate, permission);
    throw new GraphQLHttpError(message, { ...extensions, code: 'FORBIDDEN' }, { status: 403, headers: {} });
  }

  /** Requires the input fields and enum values of a coerced value. */
  requireInput(value: unknown, type: GraphQLInputType): void {
    for (const coordinate of new InputCoordinates().inValue(value, type)) this.require(coordinate);
  }

  #missingFor(coordinate: string): string | undefined {
    const { api, context } = this.#options;
    return api.permissions.get(coordinate)?.find((each) => !context.identity.permissions.has(each));
  }
}

import type { GraphQLInputType, GraphQLSchema } from 'graphql';
import { InputCoordinates } from '../graphql/authorization/input-coordinates.js';
import type { FieldPermissions } from '../graphql/authorization/permission-table.js';
import type { GatewayContext } from '../graphql/context.js';
import { GraphQLHttpError } from '../graphql/errors/http-error.js';
import { describeMissingPermission } from '../records/model/permissions.js';
import type { Space } from '../records/model/space.js';
import type { Store } from '../records/store/store.js';

export const fileFormats = ['csv', 'jsonl', 'xlsx'] as const;
export type FileFormat = (typeof fileFormats)[number];

export interface FileJobOptions {
  readonly space: Space;
  readonly api: { readonly schema: GraphQLSchema; readonly permissions: FieldPermissions };
  readonly context: Pick<GatewayContext, 'identity' | 'spaces' | 'store' | 'clock'>;
  /** The flags of the command without `--`, or the parameters of the URL. A flag without a value has the empty string. */
  readonly parameters: ReadonlyMap<string, string>;
  readonly requestTimeoutMs: number;
  /** Aborted when the client has disconnected, or by Ctrl-C. */
  readonly signal: AbortSignal;
  /** Awaited before each batch. Rejects if the job must end, such as when the caller's token has expired. */
  readonly admitBatch?: () => Promise<void>;
  /** Returns the same job under the declaration that has replaced that of this job, or null if none has. */
  readonly createSuccessor?: () => FileJob | null;
}

/**
 * One export or import of one space, requested over HTTP or by a command. It provides the options and the access to rows. The caller
 * needs the same permissions as for the equivalent parts of the GraphQL schema. A "coordinate" names such a part: `Type.field`,
 * `Input.field`, `Input.field: null` or `Enum.VALUE`.
 */
export class FileJob {
  readonly space: Space;
  readonly schema: GraphQLSchema;
  readonly parameters: ReadonlyMap<string, string>;
  readonly signal: AbortSignal;
  /** `context.store` knows the caller's row-level rules. To read or write rows, use the store that `beginBatch` returns. */
  readonly context: FileJobOptions['context'];
  readonly #options: FileJobOptions;

  constructor(options: FileJobOptions) {
    this.space = options.space;
    this.schema = options.api.schema;
    this.parameters = options.parameters;
    this.signal = options.signal;
    this.context = options.context;
    this.#options = options;
  }

  /**
   * Resolves to a store for one batch of reads or writes. Its deadline is `requestTimeoutMs` from now, or `minTimeoutMs` if that is
   * longer. Rejects if the job must end.
   */
  async beginBatch(minTimeoutMs = 0): Promise<Store> {
    const { context, signal, requestTimeoutMs, admitBatch } = this.#options;
    await admitBatch?.();
    signal.throwIfAborted();

    const deadlineAt = context.clock.now() + Math.max(requestTimeoutMs, minTimeoutMs);
    return context.store.during({ deadlineAt, signal });
  }

  /** Like the option `createSuccessor`. Throws if the new declaration lacks the space. */
  createSuccessor(): FileJob | null {
    return this.#options.createSuccessor?.() ?? null;
  }

  /** True if the caller has all permissions that the coordinate needs. */
  allows(coordinate: string): boolean {
    return this.#findMissingPermission(coordinate) === undefined;
  }

  /** @throws GraphQLHttpError with the code FORBIDDEN, unless the caller has all permissions that the coordinate needs */
  require(coordinate: string): void {
    const permission = this.#findMissingPermission(coordinate);
    if (permission === undefined) return;

    const { message, extensions } = describeMissingPermission(
      coordinate,
      permission,
      this.#options.context.identity.permissions,
    );
    throw new GraphQLHttpError(message, { ...extensions, code: 'FORBIDDEN' }, { status: 403, headers: {} });
  }

  /** Requires the permissions for all input fields and enum values that a coerced GraphQL input uses. */
  requireInput(value: unknown, type: GraphQLInputType): void {
    const coordinates = new InputCoordinates().listUsed(value, type);
    for (const coordinate of coordinates) this.require(coordinate);
  }

  #findMissingPermission(coordinate: string): string | undefined {
    const { api, context } = this.#options;
    const neededPermissions = api.permissions.get(coordinate);
    return neededPermissions?.find((permission) => !context.identity.permissions.has(permission));
  }
}

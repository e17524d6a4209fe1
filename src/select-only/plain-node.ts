import { findSpace, type Space } from '../records/model/space.js';
import { NodeError } from '../tarantool/errors.js';
import type { BucketStatus, DeclarationProblem } from '../tarantool/node-status.js';
import { TarantoolNode, type TarantoolNodeOptions } from '../tarantool/node.js';
import type { Reply } from '../tarantool/reply.js';
import { Coverage } from './coverage.js';
import { answer, isReadCall } from './functions.js';
import { NodeCatalog, type Read } from './node-catalog.js';
import { addRole, type NodeInfo, Refusal, Session } from './session.js';
import { TableReader } from './table-reader.js';
import { missingIndexesOf } from './table.js';

/** Makes the function that creates the connections to one replica set. */
export function nodeOpenerOf({
  isPlain,
  spaces,
  bucketCount,
}: {
  isPlain: boolean;
  spaces: readonly Space[];
  bucketCount: number | null;
}): (options: TarantoolNodeOptions) => TarantoolNode {
  const master = new Master();
  return (options) =>
    isPlain ? new PlainNode(options, { spaces, bucketCount, master }) : new TarantoolNode(options);
}

/** Nodes tell only whether they are writable. The first that is counts as the leader while it stays so; each change is a term. */
class Master {
  name: string | null = null;
  term = 0;

  observe(name: string, { isWritable }: Pick<NodeInfo, 'isWritable'>): void {
    if (!isWritable && this.name === name) this.name = null;
    if (!isWritable || this.name !== null) return;
    this.name = name;
    this.term += 1;
  }
}

interface Shared {
  readonly spaces: readonly Space[];
  readonly bucketCount: number | null;
  readonly master: Master;
}

function orRefusal<T extends object>(subject: string, result: T | string): T {
  if (typeof result === 'string') throw new Refusal(`${subject} ${result}`);
  return result;
}

/** A node without the role. The functions that read are answered here, with plain requests; all others are rejected. */
class PlainNode extends TarantoolNode {
  readonly #options: TarantoolNodeOptions & Shared;
  readonly #catalog: NodeCatalog;

  constructor(options: TarantoolNodeOptions, shared: Shared) {
    super({
      ...options,
      onPhase: (phase) => {
        if (phase.phase !== 'ready') shared.master.observe(options.name, { isWritable: false });
        options.onPhase?.(phase);
      },
    });
    this.#options = { ...options, ...shared };
    this.#catalog = new NodeCatalog(this, this.#options);
  }

  override async call(fn: string, args: readonly unknown[], deadlineAt: number): Promise<Reply> {
    const session = new Session(this, deadlineAt);
    try {
      return {
        status: 'ok',
        ...(await (fn === 'replicaset.status' ? this.#status(session) : this.#read([fn, ...args], session))),
      };
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      const { code, message, details } = error;
      return { status: 'rejected', code, message, ...details };
    }
  }

  async #read(call: readonly unknown[], session: Session): Promise<object> {
    if (!isReadCall(call)) throw new Refusal(`The gateway can only read this cluster: ${addRole}`);
    const { consistency, bookmark } = call[2] ?? {};
    if (consistency === 'linearizable' || bookmark !== undefined)
      throw new Refusal(`The nodes serve neither LINEARIZABLE nor bookmarks: ${addRole}`);
    const node = await session.info();
    if (consistency === 'leader' && !node.isWritable)
      throw session.failure('READ_ONLY', 'The node is read-only');
    const coverage = new Coverage(async () =>
      orRefusal('A space', await this.#catalog.buckets({ session, node })),
    );
    const result = await answer(call, async ({ space: name, buckets: wanted }) => {
      const space = findSpace(name, this.#options.spaces);
      const table = orRefusal(`The space ${name}`, await this.#catalog.table(space, { session, node }));
      const buckets = wanted === undefined ? null : await coverage.add(wanted);
      return new TableReader(table, { session, node, buckets });
    });
    await coverage.confirm(session);
    return result;
  }

  async #status(session: Session): Promise<object> {
    const { name, master, spaces } = this.#options;
    const node = await session.info();
    const problems = await Promise.all(spaces.map((space) => this.#problemsOf(space, { session, node })));
    const buckets = await this.#bucketStatus({ session, node });
    master.observe(name, node);
    return {
      name,
      instance_uuid: node.uuid,
      boot_id: node.uuid,
      version: node.version,
      uptime: null,
      role: master.name === name ? 'leader' : 'follower',
      term: master.term,
      leader: master.name,
      writable: node.isWritable,
      lsn: -1,
      replication: [],
      declaration_problems: problems.flat(),
      buckets,
    };
  }

  async #problemsOf(space: Space, read: Read): Promise<readonly DeclarationProblem[]> {
    try {
      const table = await this.#catalog.table(space, read);
      const messages = typeof table === 'string' ? [table] : missingIndexesOf(table);
      return messages.map((message) => ({ space: space.name, path: `spaces.${space.name}`, message }));
    } catch (error) {
      // A node whose schema is being changed is reachable.
      if (error instanceof NodeError && (error.code === 'TRY_AGAIN' || error.code === 'NODE_FAILURE'))
        return [];
      throw error;
    }
  }

  /** Null without sharding, or if the buckets cannot be read: each space reports that. */
  async #bucketStatus(read: Read): Promise<BucketStatus | null> {
    const { bucketCount: count } = this.#options;
    if (count === null) return null;
    const buckets = await this.#catalog.buckets(read);
    if (typeof buckets === 'string') return null;
    const { readable, counts } = buckets;
    // Only the configuration of the nodes has the weights.
    return { readable: String(readable), count, ...counts, target: counts.active, preparing: null };
  }
}

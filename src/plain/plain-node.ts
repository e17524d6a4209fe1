import { findSpace, type Space } from '../records/space.js';
import { NodeError } from '../tarantool/errors.js';
import type { DeclarationProblem } from '../tarantool/node-status.js';
import { TarantoolNode, type TarantoolNodeOptions } from '../tarantool/node.js';
import type { Reply } from '../tarantool/reply.js';
import { readFunctions } from './functions.js';
import { addRole, type NodeInfo, Refusal, Session, TooLarge } from './session.js';
import { TableReader } from './table-reader.js';
import { missingIndexesOf, openTable, type Table } from './table.js';

/** Makes the function that creates the connections to one replica set. */
export function nodeOpenerOf({
  isPlain,
  spaces,
}: {
  isPlain: boolean;
  spaces: readonly Space[];
}): (options: TarantoolNodeOptions) => TarantoolNode {
  const master = new Master();
  return (options) => (isPlain ? new PlainNode(options, { spaces, master }) : new TarantoolNode(options));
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

/** A grant does not change the version of the schema, and is noticed after this time. */
const tableTtlMs = 5_000;

interface CachedTable {
  readonly table: Table | string;
  readonly version: string;
  readonly expiresAt: number;
}

interface Read {
  readonly session: Session;
  readonly node: NodeInfo;
}

interface Shared {
  readonly spaces: readonly Space[];
  readonly master: Master;
}

/** A node without the role. The functions that read are answered here, with plain requests; all others are rejected. */
class PlainNode extends TarantoolNode {
  readonly #options: TarantoolNodeOptions & Shared;
  readonly #tables = new Map<Space, CachedTable>();

  constructor(options: TarantoolNodeOptions, shared: Shared) {
    super({
      ...options,
      onPhase: (phase) => {
        if (phase.phase !== 'ready') shared.master.observe(options.name, { isWritable: false });
        options.onPhase?.(phase);
      },
    });
    this.#options = { ...options, ...shared };
  }

  override async call(fn: string, args: readonly unknown[], deadlineAt: number): Promise<Reply> {
    const session = new Session(this, deadlineAt);
    try {
      return {
        status: 'ok',
        ...(await (fn === 'replicaset.status' ? this.#status(session) : this.#read(fn, args, session))),
      };
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      const { code, message } = error;
      return { status: 'rejected', code, message, ...(error instanceof TooLarge && { max: error.max }) };
    }
  }

  async #read(fn: string, [request, freshness]: readonly unknown[], session: Session): Promise<object> {
    const read = readFunctions[fn];
    if (read === undefined) throw new Refusal(`The gateway can only read this cluster: ${addRole}`);
    const { consistency, bookmark }: { consistency?: string; bookmark?: object } = Object(freshness);
    if (consistency === 'linearizable' || bookmark !== undefined)
      throw new Refusal(`The nodes serve neither LINEARIZABLE nor bookmarks: ${addRole}`);
    const node = await session.info();
    if (consistency === 'leader' && !node.isWritable)
      throw session.failure('READ_ONLY', 'The node is read-only');
    return read(Object(request), async (name) => {
      const table = await this.#table(findSpace(name, this.#options.spaces), { session, node });
      if (typeof table === 'string') throw new Refusal(`The space ${name} ${table}`);
      return new TableReader(table, { session, node });
    });
  }

  async #status(session: Session): Promise<object> {
    const { name, master, spaces } = this.#options;
    const node = await session.info();
    const problems = await Promise.all(spaces.map((space) => this.#problemsOf(space, { session, node })));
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
    };
  }

  async #problemsOf(space: Space, read: Read): Promise<readonly DeclarationProblem[]> {
    try {
      const table = await this.#table(space, read);
      const messages = typeof table === 'string' ? [table] : missingIndexesOf(table);
      return messages.map((message) => ({ space: space.name, path: `spaces.${space.name}`, message }));
    } catch (error) {
      // A node whose schema is being changed is reachable.
      if (error instanceof NodeError && (error.code === 'TRY_AGAIN' || error.code === 'NODE_FAILURE'))
        return [];
      throw error;
    }
  }

  async #table(space: Space, { session, node }: Read): Promise<Table | string> {
    const { clock, user } = this.#options;
    // A restart resets the schema version.
    const version = JSON.stringify([this.phase, node.schemaVersion]);
    const cached = this.#tables.get(space);
    if (cached?.version === version && clock.now() < cached.expiresAt) return cached.table;
    const table = await openTable(space, { session, user });
    this.#tables.set(space, { table, version, expiresAt: clock.now() + tableTtlMs });
    return table;
  }
}

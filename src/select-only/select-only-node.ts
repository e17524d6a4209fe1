import { findSpace, type Space } from '../records/model/space.js';
import { NodeError } from '../tarantool/errors.js';
import type { BucketStatus, ReportedDeclarationProblem } from '../tarantool/node-status.js';
import { TarantoolNode, type TarantoolNodeOptions } from '../tarantool/node.js';
import { getFunctionName } from '../tarantool/operations.js';
import { protocolVersion } from '../tarantool/protocol-version.js';
import type { Reply } from '../tarantool/reply.js';
import { BucketCoverage } from './bucket-coverage.js';
import { NodeCatalog, type NodeSession } from './node-catalog.js';
import { answerReads, isBatchRequest, type OpenTableReader } from './read-functions.js';
import {
  addRoleAdvice,
  AvoidableRefusalError,
  CallRefusedError,
  SelectSession,
  type NodeInfo,
} from './session.js';
import { TableReader } from './table-reader.js';
import { describeMissingIndexes } from './table.js';

/*
 * The gateway normally calls stored functions that its Lua role provides on the nodes. In select-only mode, the nodes do not run
 * that role. The connection then emulates the status and the operation `read`, with SELECT requests, and rejects all other calls.
 */

interface NodeOpenerOptions {
  readonly isSelectOnly: boolean;
  readonly spaces: readonly Space[];
  /** The number of buckets into which vshard divides the rows. Null if the cluster is not sharded. */
  readonly bucketCount: number | null;
}

/** Creates the function that opens the connections to the nodes of one replica set. */
export function createNodeOpener({
  isSelectOnly,
  spaces,
  bucketCount,
}: NodeOpenerOptions): (options: TarantoolNodeOptions) => TarantoolNode {
  if (!isSelectOnly) return (options) => new TarantoolNode(options);
  const leader = new InferredLeader();
  return (options) => new SelectOnlyNode(options, { spaces, bucketCount, leader });
}

/**
 * Infers a leader from the one fact that the nodes report: whether they are writable. The first writable node counts as the leader
 * while it stays writable. Each new leader starts a new term.
 */
class InferredLeader {
  /** Null while there is no leader. */
  name: string | null = null;
  term = 0;

  update(nodeName: string, { isWritable }: Pick<NodeInfo, 'isWritable'>): void {
    if (isWritable && this.name === null) {
      this.name = nodeName;
      this.term += 1;
    } else if (!isWritable && this.name === nodeName) {
      this.name = null;
    }
  }
}

/** The state that the connections to one replica set share. */
interface ReplicaSetContext extends Pick<NodeOpenerOptions, 'spaces' | 'bucketCount'> {
  readonly leader: InferredLeader;
}

/** The log sequence number in a status, which select-only mode does not read. */
const unknownLsn = -1;

class SelectOnlyNode extends TarantoolNode {
  readonly #options: TarantoolNodeOptions & ReplicaSetContext;
  readonly #catalog: NodeCatalog;

  constructor(options: TarantoolNodeOptions, context: ReplicaSetContext) {
    super({
      ...options,
      onPhase: (phase) => {
        // A disconnected node no longer counts as the leader.
        if (phase.phase !== 'ready') context.leader.update(options.name, { isWritable: false });
        options.onPhase?.(phase);
      },
    });
    this.#options = { ...options, ...context };
    this.#catalog = new NodeCatalog(this, this.#options);
  }

  override async call(functionName: string, args: readonly unknown[], deadlineAt: number): Promise<Reply> {
    const session = new SelectSession(this, deadlineAt);
    try {
      const result =
        functionName === getFunctionName({ op: 'status' })
          ? await this.#emulateStatus(session)
          : await this.#emulateRead(functionName, args[0], session);
      return { status: 'ok', ...result };
    } catch (error) {
      if (!(error instanceof CallRefusedError)) throw error;
      const { code, message, details } = error;
      return { status: 'rejected', code, message, ...details };
    }
  }

  async #emulateRead(functionName: string, request: unknown, session: SelectSession): Promise<object> {
    if (functionName === getFunctionName({ op: 'read_changes' }))
      throw new AvoidableRefusalError('The nodes do not record changes: query the rows instead', {
        advice: addRoleAdvice,
      });
    if (!isBatchRequest(request))
      throw new AvoidableRefusalError('The gateway can only read this cluster: send only queries', {
        advice: addRoleAdvice,
      });
    const { reads, consistency, bookmark } = request;
    // A bookmark names an earlier write that the read must see.
    if (consistency === 'linearizable' || bookmark !== undefined)
      throw new AvoidableRefusalError(
        'The nodes serve neither LINEARIZABLE nor bookmarks: read with LEADER',
        { advice: addRoleAdvice },
      );

    const node = await session.readNodeInfo();
    if (consistency === 'leader' && !node.isWritable)
      throw session.createRetryableError('READ_ONLY', 'The node is read-only');

    // The coverage detects buckets that move to another shard during the read.
    const coverage = new BucketCoverage(async () => {
      const bucketsOrProblem = await this.#catalog.readBuckets({ session, node });
      if (typeof bucketsOrProblem === 'string')
        throw new CallRefusedError(`A sharded space ${bucketsOrProblem}`);
      return bucketsOrProblem;
    });
    const openReader: OpenTableReader = async (target) => {
      const space = findSpace(target.space, this.#options.spaces);
      const tableOrProblem = await this.#catalog.loadTable(space, { session, node });
      if (typeof tableOrProblem === 'string')
        throw new CallRefusedError(`The space ${target.space} ${tableOrProblem}`);

      const buckets = target.buckets === undefined ? null : await coverage.cover(target.buckets);
      return new TableReader(tableOrProblem, { session, node, buckets });
    };

    const answers = await answerReads(reads, openReader);
    await coverage.assertStillIntact(session);
    return { answers };
  }

  /** Builds the reply of `replicaset.status`, and updates the inferred leader. */
  async #emulateStatus(session: SelectSession): Promise<object> {
    const { name, leader, spaces } = this.#options;
    const node = await session.readNodeInfo();
    const problems = await Promise.all(spaces.map((space) => this.#findProblems(space, { session, node })));
    const buckets = await this.#readBucketStatus({ session, node });
    leader.update(name, node);

    return {
      name,
      instance_uuid: node.uuid,
      // In select-only mode, a node has no id that changes with each start, so its permanent UUID stands in.
      boot_id: node.uuid,
      version: node.version,
      // The gateway itself answers the calls of a select-only node.
      protocol: protocolVersion,
      uptime: null,
      role: leader.name === name ? 'leader' : 'follower',
      term: leader.term,
      leader: leader.name,
      writable: node.isWritable,
      lsn: unknownLsn,
      replication: [],
      declaration_problems: problems.flat(),
      buckets,
    };
  }

  /** Returns the reason why a declared space cannot be read on this node, or else the declared indexes that it lacks. */
  async #findProblems(
    space: Space,
    nodeSession: NodeSession,
  ): Promise<readonly ReportedDeclarationProblem[]> {
    try {
      const tableOrProblem = await this.#catalog.loadTable(space, nodeSession);
      const messages =
        typeof tableOrProblem === 'string' ? [tableOrProblem] : describeMissingIndexes(tableOrProblem);
      return messages.map((message) => ({ space: space.name, path: `spaces.${space.name}`, message }));
    } catch (error) {
      // These errors occur while the schema is being changed. Failing the status would make the node look unreachable.
      if (error instanceof NodeError && (error.code === 'TRY_AGAIN' || error.code === 'NODE_FAILURE'))
        return [];
      throw error;
    }
  }

  /** Resolves to null without sharding, or if the buckets cannot be read, which `#findProblems` reports for each space. */
  async #readBucketStatus(nodeSession: NodeSession): Promise<BucketStatus | null> {
    const { bucketCount } = this.#options;
    if (bucketCount === null) return null;
    const bucketsOrProblem = await this.#catalog.readBuckets(nodeSession);
    if (typeof bucketsOrProblem === 'string') return null;

    const { readable, counts } = bucketsOrProblem;
    // The number of buckets that a shard should have depends on weights that only the nodes know, so the present number stands in.
    return {
      readable: String(readable),
      count: bucketCount,
      ...counts,
      target: counts.active,
      preparing: null,
    };
  }
}

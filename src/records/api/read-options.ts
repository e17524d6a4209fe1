import type { GraphQLResolveInfo } from 'graphql';
import type { RecordContext } from '../context.js';
import { leaderMode, parseReadMode, type ReadMode, type ReadModeArgument } from '../query/read-mode.js';
import type { WrittenAddition } from './feature.js';

/*
 * The argument `read` of a root query field selects the node and the consistency of a read. The parsed value, the read mode, also applies
 * to the relations below that field.
 */

export interface ReadArgs {
  readonly read?: ReadModeArgument | null;
}

const typeDefs = /* GraphQL */ `
  "Which node serves a read, and how fresh it must be."
  enum Consistency {
    """
    Reads from the leader. Includes every acknowledged write, if the clocks of the nodes run at the same rate. Can
    include a write that a failover rolls back: in an asynchronous space, in select-only mode, or if another program
    writes while a release changes the space.
    """
    LEADER
    """
    Like LEADER, but independent of clocks: a majority of the nodes confirms the leader for each read, which costs a
    round trip. Fails with LIMIT_EXCEEDED if more than 10,000 rows must be examined.
    """
    LINEARIZABLE
    "Reads from a healthy follower, or from the leader if there is none. Can miss recent writes: see \`bookmark\`."
    REPLICA
  }

  "Selects the node that serves a read."
  input ReadOptions {
    consistency: Consistency = LEADER
    "The name of the node to read from. The result can miss recent writes. Cannot be combined with LINEARIZABLE."
    node: String
    """
    The \`bookmark\` of a mutation that the result must include. The read waits until a node has applied this mutation. Not
    needed for LEADER and LINEARIZABLE.
    """
    bookmark: String
  }
`;

export const readOptions: WrittenAddition = { typeDefs };

/** Parses the read mode of a root field, and stores it for the relations below that field. */
export function recordRootReadMode(
  { read }: ReadArgs,
  { readModes }: RecordContext,
  info: GraphQLResolveInfo,
): ReadMode {
  const mode = parseReadMode(read);
  if (mode !== leaderMode) readModes.set(info.path.key, mode);
  return mode;
}

/**
 * Returns the read mode of the root field above the current field. The default, also below a mutation, is to read from
 * the leader.
 */
export function getRootReadMode({ readModes }: RecordContext, info: GraphQLResolveInfo): ReadMode {
  if (readModes.size === 0) return leaderMode;

  let root = info.path;
  while (root.prev !== undefined) root = root.prev;
  return readModes.get(root.key) ?? leaderMode;
}

import { isObject } from '../base/json.js';
import { NodeError, isNodeErrorCode } from './errors.js';

/**
 * The result of a Lua function of this application: always a table with a status. `ok` and `rejected` are returned to the caller;
 * the other two become a {@link NodeError}.
 *
 * | status | meaning |
 * | --- | --- |
 * | `ok` | done; the other fields are the result |
 * | `rejected` | the data does not allow the request, for the reason in `code`; nothing was changed |
 * | `not_applied` | this node cannot serve the request now; nothing was changed, and nothing will be |
 * | `unknown` | the write is in the write-ahead log, but no quorum has confirmed it |
 */
export type Reply =
  | { readonly status: 'ok'; readonly [field: string]: unknown }
  | { readonly status: 'rejected'; readonly code: string; readonly [field: string]: unknown };

/**
 * Returns the result of a Lua function if its status is `ok` or `rejected`. Otherwise throws a {@link NodeError}: the error that
 * the function reports, or `BAD_REPLY` for a malformed result. `node` is the name of the node that has replied.
 */
export function parseReply(value: unknown, node: string): Reply {
  if (!isObject(value)) throw createBadReplyError(node, `${describeType(value)} instead of a map`);
  if (isOkOrRejected(value)) return value;
  switch (value['status']) {
    case 'rejected':
      throw createBadReplyError(node, 'a rejection without a code');
    case 'not_applied':
      throw createReportedError(value, { node, outcome: 'not-applied' });
    case 'unknown':
      throw createReportedError(value, { node, outcome: 'unknown' });
    default:
      throw createBadReplyError(node, `status ${describeValue(value['status'])}`);
  }
}

const maxTextLength = 500;

type LuaMap = Readonly<Record<string, unknown>>;

function isOkOrRejected(value: LuaMap): value is Reply {
  const { status, code } = value;
  return status === 'ok' || (status === 'rejected' && typeof code === 'string');
}

/** Creates the error that a Lua function has reported. An unknown code, from a newer node, becomes a part of the message. */
function createReportedError(
  value: LuaMap,
  options: { node: string; outcome: 'not-applied' | 'unknown' },
): NodeError {
  const { code, message } = value;
  const text = typeof message === 'string' ? message.slice(0, maxTextLength) : 'No message';
  // Two kinds of TRY_AGAIN say what the write waits for.
  if (value['pending_turn'] === true) return new NodeError('TURN_PENDING', { ...options, message: text });
  if (value['pending_constraint'] !== undefined)
    return new NodeError('CONSTRAINT_PENDING', { ...options, message: text });
  return isNodeErrorCode(code)
    ? new NodeError(code, { ...options, message: text })
    : new NodeError('NODE_FAILURE', { ...options, message: `${text} (code ${describeValue(code)})` });
}

function createBadReplyError(node: string, description: string): NodeError {
  return new NodeError('BAD_REPLY', {
    outcome: 'unknown',
    node,
    message: `The node replied with ${description}`,
  });
}

/** Describes a value for an error message: a string or a number literally, any other value by its type. */
function describeValue(value: unknown): string {
  if (typeof value === 'number' || value === undefined) return String(value);
  return typeof value === 'string' ? JSON.stringify(value.slice(0, maxTextLength)) : describeType(value);
}

function describeType(value: unknown): string {
  if (value === null || value === undefined) return 'nothing';
  return Array.isArray(value) ? 'an array' : `a ${typeof value}`;
}

/** True if the reply is a rejection with this code. */
export const isRejected = (reply: Reply, code: string): boolean =>
  reply.status === 'rejected' && reply.code === code;

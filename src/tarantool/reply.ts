import { isObject } from '../base/json.js';
import { NodeError, isNodeErrorCode } from './errors.js';

/**
 * The result of a Lua function of this application: always a table with a status. `ok` and `rejected` are returned to the caller;
 * the other two become a {@link NodeError}.
 *
 * | status | meaning |
 * | --- | --- |
 * | `ok` | done; the other fields are the result |
 * | `rejected` | the data does not allow it, for the reason in `code`; nothing was changed |
 * | `not_applied` | this node cannot do it now; nothing was changed, and nothing will be |
 * | `unknown` | it is in the log, but no quorum has confirmed it |
 */
export type Reply =
  | { readonly status: 'ok'; readonly [field: string]: unknown }
  | { readonly status: 'rejected'; readonly code: string; readonly [field: string]: unknown };

/** Throws the {@link NodeError} that the function reports, or one with `BAD_REPLY` and an unknown outcome for any other value. */
export function parseReply(value: unknown, node: string): Reply {
  if (!isObject(value)) throw badReply(node, `${kindOf(value)} instead of a map`);
  if (isFinal(value)) return value;
  switch (value['status']) {
    case 'rejected':
      throw badReply(node, 'a rejection without a code');
    case 'not_applied':
      throw failure(value, { node, outcome: 'not-applied' });
    case 'unknown':
      throw failure(value, { node, outcome: 'unknown' });
    default:
      throw badReply(node, `status ${describeValue(value['status'])}`);
  }
}

const maxTextLength = 500;

type LuaMap = Readonly<Record<string, unknown>>;

function isFinal(value: LuaMap): value is Reply {
  const { status, code } = value;
  return status === 'ok' || (status === 'rejected' && typeof code === 'string');
}

/** An unknown code of a newer node becomes a part of the message. */
function failure(value: LuaMap, options: { node: string; outcome: 'not-applied' | 'unknown' }): NodeError {
  const { code, message } = value;
  const text = typeof message === 'string' ? message.slice(0, maxTextLength) : 'No message';
  return isNodeErrorCode(code)
    ? new NodeError(code, { ...options, message: text })
    : new NodeError('NODE_FAILURE', { ...options, message: `${text} (code ${describeValue(code)})` });
}

function badReply(node: string, what: string): NodeError {
  return new NodeError('BAD_REPLY', { outcome: 'unknown', node, message: `The node replied with ${what}` });
}

/** Strings and numbers as they are, any other value by its type. */
function describeValue(value: unknown): string {
  if (typeof value === 'number' || value === undefined) return String(value);
  return typeof value === 'string' ? JSON.stringify(value.slice(0, maxTextLength)) : kindOf(value);
}

function kindOf(value: unknown): string {
  if (value === null || value === undefined) return 'nothing';
  return Array.isArray(value) ? 'an array' : `a ${typeof value}`;
}

export const isRejected = (reply: Reply, code: string): boolean =>
  reply.status === 'rejected' && reply.code === code;

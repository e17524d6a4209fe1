import type { Reply } from './reply.js';

/*
 * A call has one argument: a request, whose key `op` names the operation. A stored function is only the unit of privileges.
 * records/operations.lua also has those that only older gateways send, and docs/protocol.md describes the operations.
 */

const functionsByOperation = {
  status: 'replicaset.status',
  tunnel: 'replicaset.status',
  transfer_leadership: 'replicaset.transfer_leadership',
  read: 'records.pages',
  read_changes: 'records.get',
  search_changes: 'records.get',
  test_texts: 'records.get',
  measure_log_reach: 'records.get',
  write: 'records.write',
  install: 'records.write',
  announce: 'records.write',
  tasks: 'records.write',
  failed_keys: 'records.write',
  shift: 'records.write',
  diagnose: 'records.diagnosis',
  compare: 'records.diagnosis',
} as const;

export type NodeOperation = keyof typeof functionsByOperation;

/** Any object with an `op`. The first form takes a value of an interface, and the second a literal with further keys. */
export type NodeRequest =
  { readonly op: NodeOperation } | { readonly op: NodeOperation; readonly [key: string]: unknown };

/** Returns the name of the stored function that serves a request. Metrics and traces name a call by it. */
export const getFunctionName = ({ op }: NodeRequest): string => functionsByOperation[op];

/** The part of a `TarantoolNode` that sends requests. The pages import this file for its types, and cannot have those of the driver. */
interface Caller {
  call(functionName: string, args: readonly unknown[], deadlineAt: number): Promise<Reply>;
}

/** Sends a request to one node. Settles like `TarantoolNode.call`. */
export const sendRequest = (node: Caller, request: NodeRequest, deadlineAt: number): Promise<Reply> =>
  node.call(getFunctionName(request), [request], deadlineAt);

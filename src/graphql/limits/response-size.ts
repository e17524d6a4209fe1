import { GraphQLError, OperationTypeNode, type ExecutionResult } from 'graphql';
import { maxResponseBytes } from '../../records/store/operation.js';
import type { PreparedOperation } from '../prepare-operation.js';

/** Shorter texts are not counted: the cost of an operation limits their number. */
const longText = 1_000;

/** Replaces a result that is too large for a response. */
export function limitResponse(
  result: ExecutionResult,
  { plan, contextValue }: Pick<PreparedOperation, 'plan' | 'contextValue'>,
): ExecutionResult {
  const isQuery = plan?.operation.operation === OperationTypeNode.QUERY;
  if (isQuery && !contextValue.store.hasReadMuch) return result;
  return exceedsResponse(result.data) ? { errors: [responseTooLarge()], data: null } : result;
}

/**
 * The rows that an operation reads are limited already, but aliases repeat them. Must be called before the data becomes JSON, for
 * which there may be no memory.
 */
export const exceedsResponse = (data: unknown): boolean => bytesLeftAfter(data, maxResponseBytes) < 0;

/** Stops below 0. */
function bytesLeftAfter(value: unknown, bytes: number): number {
  if (typeof value === 'string') return value.length < longText ? bytes : bytes - Buffer.byteLength(value);
  if (typeof value !== 'object' || value === null) return bytes;
  let left = bytes;
  for (const item of Array.isArray(value) ? value : Object.values(value)) {
    left = bytesLeftAfter(item, left);
    if (left < 0) break;
  }
  return left;
}

export function responseTooLarge(): GraphQLError {
  const message = `A response may have ${maxResponseBytes / 2 ** 20} MiB at most. Mutations were applied; queries can select less`;
  const extensions = { code: 'LIMIT_EXCEEDED', limit: 'responseBytes', max: maxResponseBytes };
  return new GraphQLError(message, { extensions });
}

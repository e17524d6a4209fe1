import { BadInputError } from '../errors.js';
import { NotAvailableError } from '../replicaset/errors.js';
import { replyTooLarge } from '../tarantool/connection.js';
import type { Reply } from '../tarantool/reply.js';
import {
  BytesExceededError,
  IdempotencyKeyReusedError,
  IdsExhaustedError,
  RecordError,
  recordErrorMessages,
} from './errors.js';
import { formatId } from './ids.js';
import { avoiding, camelCase, pascalCase } from './names.js';

type Rejection = Extract<Reply, { status: 'rejected' }>;

interface RejectedWrite {
  readonly idempotencyKey: string;
  /** Names the rejected input. */
  readonly path: string;
  /** The field of that input that has the id, or its first part. */
  readonly idField: string;
  readonly maxUpdates: number;
}

/** The error of a write that a node has rejected. */
export function errorOf(rejection: Rejection, write: RejectedWrite): Error {
  const { code, id, max, message } = rejection;
  const { idempotencyKey, path, maxUpdates } = write;
  if (code === 'IDEMPOTENCY_KEY_REUSED') return new IdempotencyKeyReusedError(idempotencyKey);
  if (code === 'IDS_EXHAUSTED') return new IdsExhaustedError();
  if (code === 'ROW_TOO_LARGE') return new BytesExceededError('rowBytes', Number(max));
  if (code === replyTooLarge) return new BytesExceededError('mutationBytes', Number(max));
  if (code === 'TOO_MANY_WRITES') return new BadInputError(path, `would change more than ${maxUpdates} rows`);
  if (code === 'NOT_AVAILABLE') return new NotAvailableError(rejection);
  if (code !== 'INVALID_WRITE') return recordErrorOf(rejection, write);
  return typeof message === 'string'
    ? new BadInputError(path, `was refused by the database: ${message}`)
    : new BadInputError(path, `would store an invalid value in row ${formatId(id)}`);
}

function recordErrorOf({ code, id, field }: Rejection, { path, idField }: RejectedWrite): Error {
  const [end, message] = Object.entries(recordErrorMessages).find(([each]) => code.endsWith(each)) ?? [];
  if (end === undefined) return new Error(`records.write rejected a write: ${code}`);
  // For a reference to a missing row, the code names the other space.
  const type = pascalCase(code.slice(0, -end.length));
  const given = [field]
    .flat()
    .flatMap((name) => (typeof name === 'string' ? avoiding(camelCase(name), ['id']) : []));
  const text = end === '_EXISTS' && given.length > 0 ? `has the same ${given.join(' and ')}` : message;
  const row = id == null ? null : formatId(id);
  return new RecordError(row === null ? `Another ${type} ${text}` : `${type} ${row} ${text}`, {
    code,
    id: row,
    field: `${path}.${given[0] ?? (end === '_CHANGED' ? 'expected' : idField)}`,
  });
}

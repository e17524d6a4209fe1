import { BadInputError, type InputError } from '../errors.js';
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
  /** Names the input of a row, by its place in the write. */
  readonly pathAt: (place: number) => string;
  /** The field of that input that has the id, or its first part. */
  readonly idField: string;
  readonly maxUpdates: number;
}

/** The error of a write that a node has rejected. */
export function errorOf(rejection: Rejection, write: RejectedWrite): Error {
  const { code, max } = rejection;
  const { idempotencyKey, maxUpdates } = write;
  const path = write.pathAt(Number(rejection['place']));
  if (code === 'IDEMPOTENCY_KEY_REUSED') return new IdempotencyKeyReusedError(idempotencyKey);
  if (code === 'IDS_EXHAUSTED') return new IdsExhaustedError();
  if (code === 'ROW_TOO_LARGE') return new BytesExceededError('rowBytes', Number(max));
  if (code === replyTooLarge) return new BytesExceededError('mutationBytes', Number(max));
  if (code === 'TOO_MANY_WRITES') return new BadInputError(path, `would change more than ${maxUpdates} rows`);
  if (code === 'NOT_AVAILABLE') return new NotAvailableError(rejection);
  if (code !== 'INVALID_WRITE') return recordErrorOf(rejection, write);
  return new BadInputError(path, refusalOf(rejection), inputErrorsOf(rejection, write));
}

const refusalOf = ({ message, id }: Rejection): string =>
  typeof message === 'string'
    ? `was refused by the database: ${message}`
    : `would store an invalid value in row ${formatId(id)}`;

const conflicts = [
  { code: 'EXISTS', reason: 'is already taken' },
  { code: 'NOT_FOUND', reason: 'does not exist' },
  { code: 'CHANGED', reason: 'has changed in the meantime' },
  { code: 'IN_USE', reason: 'is still in use' },
] as const;

const fieldsOf = ({ field }: Rejection): readonly string[] =>
  [field].flat().flatMap((name) => (typeof name === 'string' ? avoiding(camelCase(name), ['id']) : []));

function inputErrorOf(rejection: Rejection, { pathAt, idField }: RejectedWrite): InputError {
  const path = pathAt(Number(rejection['place']));
  const conflict = conflicts.find(({ code }) => rejection.code.endsWith(code));
  if (conflict === undefined) return { field: path, code: 'INVALID', reason: refusalOf(rejection) };
  const { code, reason } = conflict;
  const [name = code === 'CHANGED' ? 'expected' : idField, ...others] = fieldsOf(rejection);
  return {
    field: `${path}.${name}`,
    code,
    reason: others.length > 0 ? `${reason} for this ${others.join(' and ')}` : reason,
  };
}

/** Older nodes send no `others`. */
function inputErrorsOf(rejection: Rejection, write: RejectedWrite): readonly InputError[] {
  const { others } = rejection;
  return [rejection, ...(Array.isArray(others) ? others : [])].map((each) => inputErrorOf(each, write));
}

function recordErrorOf(rejection: Rejection, write: RejectedWrite): Error {
  const { code, id } = rejection;
  const [end, message] = Object.entries(recordErrorMessages).find(([each]) => code.endsWith(each)) ?? [];
  if (end === undefined) return new Error(`records.write rejected a write: ${code}`);
  // For a reference to a missing row, the code names the other space.
  const type = pascalCase(code.slice(0, -end.length));
  const given = fieldsOf(rejection);
  const text = end === '_EXISTS' && given.length > 0 ? `has the same ${given.join(' and ')}` : message;
  const row = id == null ? null : formatId(id);
  return new RecordError(row === null ? `Another ${type} ${text}` : `${type} ${row} ${text}`, {
    code,
    id: row,
    field: inputErrorOf(rejection, write).field,
    errors: inputErrorsOf(rejection, write),
  });
}

import { BadInputError, type InputError } from '../../errors.js';
import { NotAvailableError } from '../../replicaset/errors.js';
import { replyTooLarge } from '../../tarantool/connection.js';
import type { Reply } from '../../tarantool/reply.js';
import {
  BytesExceededError,
  IdempotencyKeyReusedError,
  IdsExhaustedError,
  RecordError,
  recordErrorCodesOf,
  recordErrorMessages,
} from '../model/errors.js';
import { formatId } from '../model/ids.js';
import { avoiding, camelCase, pascalCase } from '../model/names.js';
import { privatePermissionsOf } from '../model/permissions.js';
import type { Space } from '../model/space.js';

type Rejection = Extract<Reply, { status: 'rejected' }>;

/** Names the input of a field, or with null that of the whole row, by the place of the row in the write. */
export type InputAt = (place: number, field: string | null) => string;

interface RejectedWrite {
  /** A `batch` is computed by a mutation. The client has given the rows of all others. */
  readonly operation: string;
  /** Those that any attempt can change. */
  readonly spaces: readonly Space[];
  readonly writes: readonly { readonly space: Space; readonly operation: string }[];
  readonly idempotencyKey: string;
  readonly inputAt: InputAt;
  readonly maxUpdates: number;
  readonly permissions: Pick<ReadonlySet<string>, 'has'> | undefined;
}

/** The error of a write that a node has rejected. */
export function errorOf(rejection: Rejection, write: RejectedWrite): Error {
  const { code, max } = rejection;
  const { idempotencyKey, maxUpdates } = write;
  const path = write.inputAt(Number(rejection['place'] ?? 0), null);
  if (code === 'IDEMPOTENCY_KEY_REUSED') return new IdempotencyKeyReusedError(idempotencyKey);
  if (code === 'IDS_EXHAUSTED') return new IdsExhaustedError();
  if (code === 'ROW_TOO_LARGE') return new BytesExceededError('rowBytes', Number(max));
  if (code === replyTooLarge) return new BytesExceededError('mutationBytes', Number(max));
  if (code === 'TOO_MANY_WRITES') return new BadInputError(path, `would change more than ${maxUpdates} rows`);
  if (code === 'NOT_AVAILABLE') return new NotAvailableError(rejection);
  if (code !== 'INVALID_WRITE') return recordErrorOf(rejection, write);
  return new BadInputError(path, refusalOf(rejection, write), inputErrorsOf(rejection, write));
}

/** The permissions to learn the id or the message of a rejection. A stored one can be about other rows than `writes`. */
function permissionsFor(
  { code, field, message }: Rejection,
  { operation, spaces }: RejectedWrite,
): readonly string[] {
  const names = [field ?? []].flat();
  const isComputed = operation === 'batch';
  // The id of another row, which has the values that were written.
  if (code.endsWith('_EXISTS') && names.length > 0)
    return spaces
      .filter((space) => code === `${space.names.code}_EXISTS`)
      .flatMap((space) => [
        `${space.name}:read`,
        ...privatePermissionsOf(space.fields.filter(({ name }) => names.includes(name))),
      ]);
  // The message of a trigger can have any value of the row. Other errors repeat the input.
  if (!isComputed)
    return code === 'INVALID_WRITE' ? spaces.flatMap(({ fields }) => privatePermissionsOf(fields)) : [];
  if (code === 'INVALID_WRITE' && message == null) return spaces.map(({ name }) => `${name}:read`);
  // The function can have found the row by any field. A missing reference has the code of another space.
  const isAbout = (space: Space): boolean =>
    names.length > 0
      ? space.fields.some(({ name }) => names.includes(name))
      : code === 'INVALID_WRITE' || recordErrorCodesOf(space).includes(code);
  return spaces
    .filter(isAbout)
    .flatMap(({ name, fields, referrers }) => [
      `${name}:read`,
      ...privatePermissionsOf([...fields, ...referrers.map((each) => each.field)]),
    ]);
}

const isReadable = (rejection: Rejection, write: RejectedWrite): boolean =>
  permissionsFor(rejection, write).every((each) => write.permissions?.has(each) ?? true);

function refusalOf(rejection: Rejection, write: RejectedWrite): string {
  const { message, id } = rejection;
  if (!isReadable(rejection, write)) return 'was refused by the database';
  return typeof message === 'string'
    ? `was refused by the database: ${message}`
    : `would store an invalid value in row ${formatId(id)}`;
}

const conflicts = [
  { code: 'EXISTS', reason: 'is already taken' },
  { code: 'NOT_FOUND', reason: 'does not exist' },
  { code: 'CHANGED', reason: 'has changed in the meantime' },
  { code: 'IN_USE', reason: 'is still in use' },
] as const;

const fieldsOf = ({ field }: Rejection): readonly string[] =>
  [field].flat().flatMap((name) => (typeof name === 'string' ? avoiding(camelCase(name), ['id']) : []));

function inputErrorOf(rejection: Rejection, write: RejectedWrite): InputError {
  const place = Number(rejection['place'] ?? 0);
  const conflict = conflicts.find(({ code }) => rejection.code.endsWith(code));
  if (conflict === undefined)
    return { field: write.inputAt(place, null), code: 'INVALID', reason: refusalOf(rejection, write) };
  const { code, reason } = conflict;
  const row = write.writes[place];
  const idField = row?.operation === 'add' ? row.space.key[0].graphqlName : 'id';
  const [name = code === 'CHANGED' ? 'expected' : idField, ...others] = fieldsOf(rejection);
  return {
    field: write.inputAt(place, name),
    code,
    reason: others.length > 0 ? `${reason} for this ${others.join(' and ')}` : reason,
  };
}

/** Older nodes send no `others`. A batch ends at its first rejected write, whose place only the first has. */
function inputErrorsOf(rejection: Rejection, write: RejectedWrite): readonly InputError[] {
  const { others, place } = rejection;
  return [rejection, ...(Array.isArray(others) ? others : [])].map((each) =>
    inputErrorOf(write.operation === 'batch' ? { ...each, place } : each, write),
  );
}

function recordErrorOf(rejection: Rejection, write: RejectedWrite): Error {
  const { code, id } = rejection;
  const [end, message] = Object.entries(recordErrorMessages).find(([each]) => code.endsWith(each)) ?? [];
  if (end === undefined) return new Error(`records.write rejected a write: ${code}`);
  // For a reference to a missing row, the code names the other space.
  const type = pascalCase(code.slice(0, -end.length));
  const given = fieldsOf(rejection);
  const text = end === '_EXISTS' && given.length > 0 ? `has the same ${given.join(' and ')}` : message;
  const row = id == null || !isReadable(rejection, write) ? null : formatId(id);
  const unnamed = `${end === '_EXISTS' ? 'Another' : 'The'} ${type}`;
  return new RecordError(`${row === null ? unnamed : `${type} ${row}`} ${text}`, {
    code,
    id: row,
    field: inputErrorOf(rejection, write).field,
    errors: inputErrorsOf(rejection, write),
  });
}

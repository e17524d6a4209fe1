import {
  Kind,
  valueFromASTUntyped,
  type FieldNode,
  type GraphQLError,
  type OperationDefinitionNode,
} from 'graphql';
import { BadInputError, type InputError } from '../../base/errors.js';
import { isObject } from '../../base/json.js';
import { RecordError } from '../../records/model/errors.js';
import { getFormerNameMap } from '../../records/model/former-names.js';
import type { Space } from '../../records/model/space.js';

/*
 * An error names only an input that the client has sent, or must send. The code that refuses a write knows the row, and not the request:
 * a value can come from a default, a token, a parent row or custom code, and a renamed field has two names. So each path is compared with
 * the request here. If its input was not sent, the error names the nearest enclosing input, or else the operation.
 */

type Values = Readonly<Record<string, unknown>>;

/** What a client has sent to a field or a route. */
export interface SentInputs {
  /** The name of the field or the route, which stands for no input. */
  readonly name: string;
  /** The arguments before their coercion. */
  readonly args: Values;
  readonly spaces: readonly Space[];
}

/** Returns the arguments of a field as the client has written them. */
export function readSentArguments(
  node: FieldNode,
  { variableDefinitions = [] }: OperationDefinitionNode,
  variables: Values,
): Values {
  const defaults = variableDefinitions.map(({ variable, defaultValue }) => [
    variable.name.value,
    defaultValue && valueFromASTUntyped(defaultValue),
  ]);
  const allVariables = { ...Object.fromEntries(defaults), ...variables };
  const entries = (node.arguments ?? []).map(({ name, value }) => [
    name.value,
    valueFromASTUntyped(value, allVariables),
  ]);
  return Object.fromEntries(entries);
}

/** Matches the paths of inputs that are no arguments. */
const requestInputPattern = /^(extensions\.|Idempotency-Key$)/;
/** Matches each step of a path such as `input.cards[0].id`, and captures its name or its index. */
const stepPattern = /([^.[]+)|\[(\d+)]/g;

/** Returns the key under which an object has the value of a field: its name, or its former name. */
function findSentKey(input: unknown, name: string, spaces: readonly Space[]): string | undefined {
  if (!isObject(input)) return undefined;
  const isSent = (key: string) => Object.hasOwn(input, key) && input[key] !== undefined;
  if (isSent(name)) return name;
  return Object.keys(input).find(
    (key) => isSent(key) && spaces.some((space) => getFormerNameMap(space).get(key) === name),
  );
}

/** Splits a path into the part that was sent, in the client's spelling, and the rest. */
function splitPath(path: string, { args, spaces }: SentInputs): { sent: string; rest: string } {
  let sent = '';
  let value: unknown = args;
  for (const { 1: name, 2: index, index: offset } of path.matchAll(stepPattern)) {
    // GraphQL accepts a single value in place of a list.
    const container = name === undefined && !Array.isArray(value) ? [value] : value;
    const key = name === undefined ? index : findSentKey(container, name, spaces);
    value = key === undefined ? undefined : Reflect.get(container ?? {}, key);
    if (value === undefined) return { sent, rest: path.slice(offset) };
    sent = name === undefined ? `${sent}[${index}]` : joinPath(sent, key ?? name);
  }
  return { sent, rest: '' };
}

const joinPath = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`);

/** Returns an error that names a sent input, a missing one that is required, or else the operation. */
export function toSentInputError(error: InputError, inputs: SentInputs): InputError {
  const { field, code, reason } = error;
  if (field === inputs.name || requestInputPattern.test(field)) return error;

  const { sent, rest } = splitPath(field, inputs);
  if (rest === '') return { ...error, field: sent };
  const isMissingInput = code === 'REQUIRED' && !rest.includes('.');
  if (isMissingInput) return { ...error, field: joinPath(sent, rest) };
  return { ...error, field: sent || inputs.name, reason: `was refused: ${rest} ${reason}` };
}

/** Returns a copy of the error of a write that names only sent inputs. */
function copyWithSentInputs(cause: BadInputError | RecordError, inputs: SentInputs): Error {
  const { field, errors } = cause instanceof BadInputError ? cause : cause.details;
  const sentErrors = errors.map((error) => toSentInputError(error, inputs));

  // A message can begin with the path, and is then reworded like a reason.
  const beginsWithPath = cause.message.startsWith(`${field} `);
  const code = errors.find((error) => error.field === field)?.code ?? 'INVALID';
  const locate = (reason: string) => toSentInputError({ field, code, reason }, inputs);
  const sentence = locate(cause.message.slice(field.length + 1));
  const message = beginsWithPath ? `${sentence.field} ${sentence.reason}` : cause.message;

  if (cause instanceof BadInputError) {
    const copy = new BadInputError(sentence.field, locate(cause.reason).reason, sentErrors);
    return Object.assign(copy, { message });
  }
  const guardedFields = (cause.details.guardedFields ?? [])
    .map((path) => splitPath(path, inputs))
    .filter(({ rest }) => rest === '')
    .map(({ sent }) => sent);
  const { guardedFields: _allGuardedFields, ...details } = cause.details;
  return new RecordError(message, {
    ...details,
    code: cause.code,
    field: sentence.field,
    errors: sentErrors,
    ...(guardedFields.length > 0 && { guardedFields }),
  });
}

interface FailedRequest {
  /** Null for a route. */
  readonly definition: OperationDefinitionNode | null;
  readonly variables: Values;
  readonly spaces: readonly Space[];
}

/** Makes the error of a root field or a route name only inputs that were sent. Leaves other errors unchanged. */
export function nameSentInputs(error: GraphQLError, { definition, variables, spaces }: FailedRequest): void {
  const { originalError: cause, path, nodes } = error;
  if (path?.length !== 1 || !(cause instanceof BadInputError || cause instanceof RecordError)) return;

  const node = nodes?.[0];
  const inputs =
    definition !== null && node?.kind === Kind.FIELD
      ? { name: node.name.value, args: readSentArguments(node, definition, variables), spaces }
      : { name: String(path[0]), args: {}, spaces };
  // The cause itself stays unchanged, because other operations can share it.
  const copy = copyWithSentInputs(cause, inputs);
  Object.assign(error, { originalError: copy, message: copy.message });
}

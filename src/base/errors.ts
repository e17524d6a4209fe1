/** Returns a thrown value as an Error, because JavaScript can throw any value. */
export const asError = (value: unknown): Error =>
  value instanceof Error ? value : new Error(getErrorMessage(value));

/** Returns the message of any thrown value. An object without a message is described by its keys, because its values can be secret. */
export function getErrorMessage(error: unknown): string {
  if (typeof error !== 'object' || error === null) return String(error);
  try {
    if (error instanceof AggregateError) return describeAggregate(error);
    const message: unknown = Reflect.get(error, 'message');
    if (typeof message === 'string') return message;
    if (message instanceof Error) return getErrorMessage(message);
    if (message != null) return JSON.stringify(message) ?? unreadableMessage;

    const text: unknown = Reflect.get(error, 'toString')?.call(error);
    if (typeof text === 'string' && text !== '[object Object]') return text;
    return `An object without a message was thrown: { ${Object.keys(error).join(', ')} }`;
  } catch {
    // A getter has thrown, or the message has a cycle.
    return unreadableMessage;
  }
}

/**
 * Returns the failures that a thrown value stands for, in the order in which they occurred. If a disposal fails after another
 * failure, JavaScript throws a SuppressedError, whose own message names neither of them.
 */
export function listFailures(error: unknown): readonly unknown[] {
  if (!(error instanceof SuppressedError)) return [error];
  return [...listFailures(error.suppressed), ...listFailures(error.error)];
}

/** Enough for the addresses of one host, and short enough for a line of the log. */
const maxListedReasons = 3;

/** The message of an AggregateError is often empty, as when Node.js could connect to no address of a host. */
function describeAggregate(aggregate: AggregateError): string {
  const reasons = new Set<string>();
  // The loop also visits the errors that it adds, each only once.
  const errors = new Set<unknown>(aggregate.errors);
  for (const error of errors) {
    if (error instanceof AggregateError) for (const nested of error.errors) errors.add(nested);
    else reasons.add(getErrorMessage(error));
  }

  const listed = [...reasons].slice(0, maxListedReasons);
  if (reasons.size > listed.length) listed.push(`and ${reasons.size - listed.length} more`);
  const parts = [aggregate.message, listed.join('; ')].filter((part) => part !== '');
  return parts.length === 0 ? aggregate.name : parts.join(': ');
}

const unreadableMessage = 'An error was thrown whose message cannot be read';

/**
 * An error whose `message` has advice that no client can follow: Lua, a command, or a change of config.yaml or of custom code. That
 * message goes to the log. Commands print it, and a failed task stores it.
 */
export interface AdvisingError extends Error {
  /** What a client gets instead. It says what the client can do. */
  readonly clientMessage: string;
}

/** Makes the present message of an error advice for the log, and returns that error. */
export const withClientMessage = (error: Error, clientMessage: string): AdvisingError =>
  Object.assign(error, { clientMessage });

export const hasOperatorAdvice = (error: unknown): error is AdvisingError =>
  error instanceof Error && 'clientMessage' in error && error.clientMessage !== error.message;

/** The remedy for a client that can do nothing itself. */
export const askOperator = "ask the operator, who finds the cause in the gateway's log";

/** The meaning of each code of an `InputError`. */
export const inputErrorCodes = {
  REQUIRED: 'The value is missing or null.',
  INVALID:
    'The value has the wrong type, is outside the limits of its field, or occurs twice in a list. Or the input has no such field.',
  EXISTS: 'Another row has this id or this unique value.',
  NOT_FOUND: 'No row has this id.',
  CHANGED: 'The row does not have the `expected` values.',
  IN_USE: 'Other rows refer to the row.',
  FORBIDDEN: 'A row-level rule does not allow this row.',
  OUT_OF_RANGE: 'The result of an `increment` does not fit the field.',
  VIOLATED:
    'The value violates the constraint that `constraint` names, such as `ends_after_start` or `email.pattern`.',
};

/**
 * The problem with one input field. Clients get a list of these in `extensions.errors`:
 * docs/errors.md#errors-of-a-form.
 */
export interface InputError {
  readonly field: string;
  readonly code: keyof typeof inputErrorCodes;
  /** For people: completes a sentence that begins with the label of the field. */
  readonly reason: string;
  /** The name of the violated constraint, such as `ends_after_start` or `email.pattern`. Only with the code VIOLATED, and for an overlap. */
  readonly constraint?: string;
}

/** The most input errors that are reported together: one for each row of the largest mutation. */
export const maxInputErrors = 100;

export const createRequiredInputError = (field: string): InputError => ({
  field,
  code: 'REQUIRED',
  reason: 'is required',
});

/** A request that is invalid regardless of the stored data. Thrown before anything is sent to a node. */
export class BadInputError extends Error {
  override readonly name = 'BadInputError';
  /** A path that begins with the argument, such as `input.employees[3].salary`. */
  readonly field: string;
  /** Completes a sentence that begins with the field. */
  readonly reason: string;
  /** All problems that were found in the same input, including the problem in `field` and `reason`. */
  readonly errors: readonly InputError[];

  constructor(
    field: string,
    reason: string,
    errors: readonly InputError[] = [{ field, code: 'INVALID', reason }],
  ) {
    super(`${field} ${reason}`);
    this.field = field;
    this.reason = reason;
    this.errors = errors;
  }
}

/**
 * Like `map`, but continues after an invalid item, so that the client learns of all problems at once.
 * @throws BadInputError with the message of the first invalid item, and the `errors` of all items
 */
export function parseEach<Item, T>(items: readonly Item[], parse: (item: Item, index: number) => T): T[] {
  const parsed: T[] = [];
  let failure: BadInputError | null = null;
  let index = 0;
  for (const item of items) {
    try {
      parsed.push(parse(item, index));
    } catch (error) {
      failure = joinErrors(failure, error);
      if (failure.errors.length === maxInputErrors) break;
    }
    index += 1;
  }
  if (failure !== null) throw failure;
  return parsed;
}

/**
 * Parses two parts of an input and returns both results. The second part is checked even if the first is invalid.
 * @throws BadInputError with the `errors` of both parts
 */
export function parseBoth<A, B>(parseFirst: () => A, parseSecond: () => B): [A, B] {
  let first: A;
  try {
    first = parseFirst();
  } catch (error) {
    const failure = joinErrors(null, error);
    try {
      parseSecond();
    } catch (secondError) {
      throw joinErrors(failure, secondError);
    }
    throw failure;
  }
  return [first, parseSecond()];
}

/** Merges two BadInputErrors, keeping the first problem of each field. Rethrows `next` if it is any other error. */
function joinErrors(first: BadInputError | null, next: unknown): BadInputError {
  if (!(next instanceof BadInputError)) throw next;
  if (first === null) return next;

  const added = next.errors.filter(({ field }) => !first.errors.some((known) => known.field === field));
  const errors = [...first.errors, ...added].slice(0, maxInputErrors);
  return new BadInputError(first.field, first.reason, errors);
}

/**
 * A problem that the operator has to fix. Commands print its message without a stack and exit with an error code, so it
 * lists all problems at once and says what to do.
 */
export class OperatorError extends Error {
  override readonly name: string = 'OperatorError';
  readonly problems: readonly string[];

  /** One problem is joined to the title, several are listed below it. */
  constructor(title: string, problems: readonly string[], options: { cause?: unknown } = {}) {
    super(joinProblems(title, problems), options);
    this.problems = problems;
  }
}

/** Invalid settings or an invalid cluster configuration. */
export class ConfigError extends OperatorError {
  override readonly name = 'ConfigError';
}

function joinProblems(title: string, problems: readonly string[]): string {
  const [first, ...others] = problems;
  if (first === undefined) return title;
  if (others.length === 0) return `${title}: ${first}`;
  return [`${title}:`, ...problems.map((problem) => `  - ${problem}`)].join('\n');
}

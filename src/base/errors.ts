/** Anything can be thrown; this is it as an Error. */
export const asError = (value: unknown): Error => (value instanceof Error ? value : new Error(String(value)));

export const messageOf = (error: unknown): string => asError(error).message;

/** An entry of `extensions.errors`: docs/errors.md#errors-of-a-form. */
export interface InputError {
  readonly field: string;
  readonly code:
    'REQUIRED' | 'INVALID' | 'EXISTS' | 'NOT_FOUND' | 'CHANGED' | 'IN_USE' | 'FORBIDDEN' | 'OUT_OF_RANGE';
  /** For people: completes a sentence that begins with the label of the field. */
  readonly reason: string;
}

/** One for each row of the largest mutation. */
export const maxInputErrors = 100;

export const requiredInput = (field: string): InputError => ({
  field,
  code: 'REQUIRED',
  reason: 'is required',
});

/** A request that no state of the data allows. Thrown before anything is sent to a node. */
export class BadInputError extends Error {
  override readonly name = 'BadInputError';
  /** A path that begins with the argument, such as `input.employees[3].salary`. */
  readonly field: string;
  /** Completes a sentence that begins with the field. */
  readonly reason: string;
  /** This error, and the others of the same input. */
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

/** Like `map`, but continues after an invalid item. @throws BadInputError of the first one, with the `errors` of all */
export function parseEach<Item, T>(items: readonly Item[], parse: (item: Item, index: number) => T): T[] {
  const parsed: T[] = [];
  let failure: BadInputError | null = null;
  let index = 0;
  for (const item of items) {
    try {
      parsed.push(parse(item, index++));
    } catch (error) {
      failure = joinErrors(failure, error);
      if (failure.errors.length === maxInputErrors) break;
    }
  }
  if (failure !== null) throw failure;
  return parsed;
}

/** The same for two parts of an input. */
export function parseBoth<A, B>(parseFirst: () => A, parseSecond: () => B): [A, B] {
  let first: A;
  try {
    first = parseFirst();
  } catch (error) {
    const failure = joinErrors(null, error);
    try {
      parseSecond();
    } catch (other) {
      throw joinErrors(failure, other);
    }
    throw failure;
  }
  return [first, parseSecond()];
}

/** Keeps the first error of each field. */
function joinErrors(first: BadInputError | null, next: unknown): BadInputError {
  if (!(next instanceof BadInputError)) throw next;
  if (first === null) return next;
  const added = next.errors.filter(({ field }) => !first.errors.some((known) => known.field === field));
  return new BadInputError(first.field, first.reason, [...first.errors, ...added].slice(0, maxInputErrors));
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

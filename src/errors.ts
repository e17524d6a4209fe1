/** Anything can be thrown; this is it as an Error. */
export const asError = (value: unknown): Error => (value instanceof Error ? value : new Error(String(value)));

export const messageOf = (error: unknown): string => asError(error).message;

/** A request that no state of the data allows. Thrown before anything is sent to a node. */
export class BadInputError extends Error {
  override readonly name = 'BadInputError';
  /** A path that begins with the argument, such as `input.employees[3].salary`. */
  readonly field: string;
  /** Completes a sentence that begins with the field. */
  readonly reason: string;

  constructor(field: string, reason: string) {
    super(`${field} ${reason}`);
    this.field = field;
    this.reason = reason;
  }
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

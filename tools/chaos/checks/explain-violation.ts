import type { RegisterOperation, RegisterResult } from './linearizability.js';

/** Number of preceding operations in the description. */
const shown = 8;

/** The response that no order explains, after the operations before it. */
export function describeViolation(
  name: string,
  operations: readonly RegisterOperation[],
  { firstViolation, state }: Extract<RegisterResult, { kind: 'violated' }>,
): string {
  const end = firstViolation.completedAt ?? 0;
  const around = operations
    .filter(
      (operation) =>
        operation !== firstViolation && operation.invokedAt <= end && operation.outcome.kind !== 'failed',
    )
    .toSorted((a, b) => (a.completedAt ?? Infinity) - (b.completedAt ?? Infinity));
  const pending = around.filter(({ outcome }) => outcome.kind === 'unknown').slice(-shown);
  const before = around.filter(({ outcome }) => outcome.kind !== 'unknown').slice(-shown);
  return [
    `${name}: no order explains the last of these responses; the value before it could be ${state}`,
    ...[...pending, ...before, firstViolation].map((operation) => `    ${describeOperation(operation)}`),
  ].join('\n');
}

function describeOperation({ client, action, invokedAt, completedAt, outcome }: RegisterOperation): string {
  const when = `${invokedAt.toFixed(1)} to ${completedAt === null ? '?' : completedAt.toFixed(1)} ms`;
  const what =
    action.kind === 'read'
      ? 'read'
      : action.kind === 'write'
        ? `write ${action.value}`
        : `set ${action.value} if it is ${action.expected}`;
  const result = outcome.kind === 'ok' ? `ok ${action.kind === 'read' ? outcome.value : ''}` : outcome.code;
  return `${when}  ${client}  ${what}: ${result.trimEnd()}`;
}

import type { StoredReferences } from '../../testkit/employees-api.js';
import type { Operation } from '../../testkit/history.js';

export type DepartmentStep =
  /** `ok` has the id. */
  | { readonly kind: 'add' }
  | { readonly kind: 'remove'; readonly department: number }
  | { readonly kind: 'move'; readonly employee: string; readonly department: number | null };

export interface DepartmentOperation extends Omit<Operation<unknown>, 'client' | 'action'> {
  readonly step: DepartmentStep;
}

/** The time that an employee certainly spent in a department, which ends when the next move begins. */
interface Stay {
  readonly employee: string;
  readonly department: number | null;
  readonly endedAt: number;
}

/** What the responses say for certain. */
interface Facts {
  readonly stays: readonly Stay[];
  readonly added: readonly number[];
  /** When removals were acknowledged, by department. */
  readonly removedAt: ReadonlyMap<number | null, number>;
  /** Includes removals of unknown outcome. */
  readonly perhapsRemoved: ReadonlySet<number | null>;
}

/**
 * No employee ever refers to a department that is gone, every rejection has a reason, and each node has the acknowledged
 * writes. Operations are sorted by their start. The moves of one employee do not overlap, and only the last may be of unknown
 * outcome. Returns the violations.
 */
export function checkReferences(
  operations: readonly DepartmentOperation[],
  found: ReadonlyMap<string, StoredReferences>,
): readonly string[] {
  const removedAt = findRemovals(operations, 'ok');
  const perhapsRemoved = new Set([...removedAt.keys(), ...findRemovals(operations, 'unknown').keys()]);
  const stays = findStays(operations);
  const added = operations.flatMap(({ step, outcome }) =>
    step.kind === 'add' && outcome.kind === 'ok' && outcome.value !== null ? [outcome.value] : [],
  );
  return [
    // Covers the whole run. A read would cover only its own moment.
    ...stays
      .filter(({ department, endedAt }) => endedAt > (removedAt.get(department) ?? Infinity))
      .map(({ employee, department }) => `department ${department} was removed while ${employee} was in it`),
    ...operations.flatMap(({ step, outcome }) =>
      outcome.kind !== 'refused' || isJustified(step, outcome.code, perhapsRemoved)
        ? []
        : [`${outcome.code} for ${JSON.stringify(step)}`],
    ),
    ...[...found].flatMap(([node, stored]) =>
      checkStored(stored, { stays, added, removedAt, perhapsRemoved }).map(
        (problem) => `${node}: ${problem}`,
      ),
    ),
  ];
}

function checkStored({ departments, members }: StoredReferences, facts: Facts): readonly string[] {
  const { stays, added, removedAt, perhapsRemoved } = facts;
  const departmentOf = (name: string) =>
    members.find(({ employee }) => employee === name)?.department ?? null;
  return [
    ...members
      .filter(({ department }) => !departments.includes(department))
      .map(({ employee, department }) => `${employee} refers to department ${department}, which is missing`),
    ...stays
      .filter(
        ({ employee, department, endedAt }) => endedAt === Infinity && departmentOf(employee) !== department,
      )
      .map(
        ({ employee, department }) =>
          `${employee} is in department ${departmentOf(employee)} after a move to ${department}`,
      ),
    ...added
      .filter((department) => !perhapsRemoved.has(department) && !departments.includes(department))
      .map((department) => `department ${department} is lost`),
    ...departments
      .filter((department) => removedAt.has(department))
      .map((department) => `department ${department} is present after its removal`),
  ];
}

/** From the end, so that the next move of each employee is known. Moves that were not applied do not count. */
function findStays(operations: readonly DepartmentOperation[]): readonly Stay[] {
  const nextMoveAt = new Map<string, number>();
  return operations.toReversed().flatMap(({ step, outcome, invokedAt }) => {
    if (step.kind !== 'move' || outcome.kind === 'refused' || outcome.kind === 'failed') return [];
    const { employee, department } = step;
    const endedAt = nextMoveAt.get(employee) ?? Infinity;
    nextMoveAt.set(employee, invokedAt);
    return outcome.kind === 'ok' ? [{ employee, department, endedAt }] : [];
  });
}

/** When the removals with this outcome ended, by department. */
function findRemovals(
  operations: readonly DepartmentOperation[],
  kind: 'ok' | 'unknown',
): ReadonlyMap<number | null, number> {
  return new Map(
    operations.flatMap(({ step, outcome, completedAt }) =>
      step.kind === 'remove' && outcome.kind === kind ? [[step.department, completedAt ?? Infinity]] : [],
    ),
  );
}

function isJustified(
  step: DepartmentStep,
  code: string,
  perhapsRemoved: ReadonlySet<number | null>,
): boolean {
  if (code === 'DEPARTMENT_IN_USE') return step.kind === 'remove';
  return code === 'DEPARTMENT_NOT_FOUND' && step.kind !== 'add' && perhapsRemoved.has(step.department);
}

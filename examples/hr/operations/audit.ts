import { isDeepStrictEqual } from 'node:util';
import { task, type Row } from 'employee-gateway';

function pickDifferences(row: Row<'employees'>, other: Row<'employees'> | null) {
  const otherValues = new Map(Object.entries(other ?? {}));
  const entries = Object.entries(row).filter(
    ([name, value]) => !isDeepStrictEqual(value, otherValues.get(name)),
  );
  return Object.fromEntries(entries);
}

export const auditEmployee = task(
  { on: { space: 'employees', kinds: ['ADDED', 'UPDATED'] }, writes: ['audits'] },
  ({ at, before, after }, db, { subject, operation }) => {
    void db.audits.add({
      employeeId: after.id,
      changedAt: at,
      author: subject,
      operation,
      oldValues: before && pickDifferences(before, after),
      newValues: pickDifferences(after, before),
    });
  },
);

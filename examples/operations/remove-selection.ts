// The operations of examples/react/bulk-removal.tsx. Copy this file to the folder operations/ of a project.
import { mutation, t, task } from 'employee-gateway';

const args = { filter: t.filter('employees') };

export const removeEachEmployee = task(
  {
    args,
    as: 'caller',
    tracked: true,
    each: { space: 'employees', filter: ({ filter }) => filter },
    writes: ['employees'],
  },
  ({ row }, db) => db.employees.remove(row.id),
);

export const removeSelection = mutation(
  { args, returns: t.id, writes: [], permission: 'employees:write' },
  (selection, db) => removeEachEmployee.enqueue(db, selection),
);

import { mutation, OperationError, query, t } from 'employee-gateway';

export const topEarners = query(
  { returns: t.list(t.row('employees'), { max: 3 }), permission: ['employees:read', 'salaries:read'] },
  (_args, db) => db.employees.find({ orderBy: 'salary', descending: true, first: 3 }),
);

export const raiseSalaries = mutation(
  {
    description: 'Raises the salaries of all employees with a position, up to 100, or none.',
    args: { position: t.string, percent: t.int },
    returns: t.list(t.row('employees'), { max: 100 }),
    writes: ['employees'],
    permission: ['employees:write', 'salaries:read'],
  },
  async ({ position, percent }, db) => {
    const employees = await db.employees.find({ filter: { position: { eq: position } } });
    if (employees.length === 0) throw new OperationError('UNKNOWN_POSITION', 'No employee has this position');
    for (const { id, salary } of employees) {
      // If another client has changed a salary meanwhile, nothing is changed: EMPLOYEE_CHANGED.
      db.employees.update(id, { salary: Math.round(salary * (1 + percent / 100)) }, { expected: { salary } });
    }
  },
  (written) => written.employees,
);

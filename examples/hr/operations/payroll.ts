import { mutation, OperationError, t, task } from 'employee-gateway';

export const payroll = task(
  {
    args: { month: t.string },
    as: 'task',
    each: {
      space: 'employees',
      // A second run for a month pays only the employees that the first run has not paid.
      filter: ({ month }) => ({ status: { eq: 'ACTIVE' }, not: { payslips: { month: { eq: month } } } }),
      derived: ['grossPay'],
    },
    writes: ['payslips'],
  },
  ({ row, args }, db) => {
    // The type allows null because a rule can hide the salary. No rule applies to a task.
    if (row.grossPay === null) throw new OperationError('NO_SALARY', 'The employee has no salary');
    void db.payslips.add({ employeeId: row.id, month: args.month, gross: row.grossPay });
  },
);

export const runPayroll = mutation(
  { args: { month: t.string }, returns: t.boolean, writes: [], permission: 'staff:manage' },
  ({ month }, db) => {
    if (!/^\d{4}-(0[1-9]|1[0-2])$/.test(month))
      throw new OperationError('INVALID_MONTH', 'month must have the form 2027-01');
    payroll.enqueue(db, { month });
    return true;
  },
);

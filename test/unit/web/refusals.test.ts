import { expect, test } from 'vitest';
import { describeMissingPermission } from '../../../src/records/model/permissions.js';
import { ApiError } from '../../../web/console/graphql/response.js';
import { describeError, describeFailure } from '../../../web/console/state/messages.js';

const describeCode = (code: string, message: string) =>
  describeError(new ApiError(message, { code, field: null, reason: null, retryable: false }));

test.each([
  ['salaries:read', 'Your administrator can give you the permission “salaries:read”.'],
  ['all of spaces.employees.fields.salary.read', 'Ask your administrator if you need this.'],
  ['some of spaces.employees.write', 'Ask your administrator if you need this.'],
])('the lack of %s is explained without the names of the API and of rules', (permission, advice) => {
  const { message } = describeMissingPermission('Employee.salary', permission);
  expect(describeCode('FORBIDDEN', message)).toBe(`You are not allowed to do this. ${advice}`);
  expect(describeFailure(message)).toBe(`You are not allowed to do this. ${advice}`);
});

test.each([
  ['spaces.pay_slips.read (employee: own) and spaces.pay_slips.add', 'You may add only certain pay slips.'],
  ['spaces.pay_slips.read (employee: own)', 'You may see only certain pay slips.'],
  ['spaces.pay_slips.fields.paid_on.write', 'You may set “paid on” only in certain pay slips.'],
])('a refusal by %s is explained without that path', (rules, limit) => {
  expect(
    describeCode('PAY_SLIP_FORBIDDEN', `PaySlip violates a row-level rule: it must match ${rules}`),
  ).toBe(`You are not allowed to make this change. Nothing was changed. ${limit}`);
});

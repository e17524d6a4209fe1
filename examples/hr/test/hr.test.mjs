// Run it with `node --test`.
import assert from 'node:assert/strict';
import { after, beforeEach, test } from 'node:test';
import { startTestGateway } from 'employee-gateway/testing';

const gateway = await startTestGateway();
beforeEach(() => gateway.reset());
after(() => gateway.stop());

// Bob and Eve report to Ann. Ida reports to Bob, and Max to Ida.
const [bob, eve, max] = ['bob', 'eve', 'max'].map((sub) => gateway.as({ sub }));
const hr = gateway.as({ sub: 'pat', roles: ['hr'] });
const write = (user, mutation) => user.request(`mutation { ${mutation} { bookmark } }`);
const readRows = async (user, list, fields) =>
  (await user.request(`{ list: ${list} { nodes { ${fields} } } }`)).list.nodes;
const readColumn = async (user, list, field) => (await readRows(user, list, field)).map((row) => row[field]);

void test('the directory is sorted by department, and filtered by a custom field', async () => {
  const sorted = await readColumn(max, 'employees(orderBy: { field: DEPARTMENT_TITLE })', 'login');
  assert.deepEqual(sorted, ['ann', 'eve', 'bob', 'ida', 'max']);
  await write(hr, 'updateEmployee(input: { id: 3, custom: { shirt: "M" } })');
  assert.deepEqual(await readColumn(max, 'employees(filter: { shirtSize: { eq: "M" } })', 'login'), ['eve']);
});

void test('a profile is private, even from a manager', async () => {
  const addProfile = 'addProfile(input: { employeeId: 5, phone: "555" })';
  await assert.rejects(write(bob, addProfile), { code: 'PROFILE_FORBIDDEN' });
  await write(max, addProfile);
  for (const user of [max, hr, bob]) {
    const { employee } = await user.request('{ employee(id: 5) { profile { phone } } }');
    assert.deepEqual(employee.profile, user === bob ? null : { phone: '555' });
  }
});

void test('access to pay follows a move at once, and only HR moves a team', async () => {
  const move = 'updateEmployee(input: { id: 4, managerId: 3 })';
  await assert.rejects(write(eve, move), { code: 'FORBIDDEN' });
  assert.deepEqual(await readColumn(bob, 'employees', 'grossPay'), [
    null,
    '6000.00',
    null,
    '5000.00',
    '4150.50',
  ]);
  await write(hr, move);
  assert.deepEqual(await readColumn(bob, 'employees', 'grossPay'), [null, '6000.00', null, null, null]);
  assert.deepEqual(await readColumn(eve, 'employees', 'salary'), [
    null,
    null,
    '7000.00',
    '5000.00',
    '4000.00',
  ]);
});

void test('a manager who has left sees no other salaries', async () => {
  await write(hr, 'updateEmployee(input: { id: 2, status: LEFT })');
  assert.deepEqual(await readColumn(bob, 'employees', 'salary'), [null, '6000.00', null, null, null]);
});

void test('the payroll pays each active employee once a month', async () => {
  await write(hr, 'updateEmployee(input: { id: 3, status: LEFT })');
  for (let run = 0; run < 2; run += 1) {
    await hr.request('mutation { runPayroll(month: "2027-01") }');
    await gateway.runTasks();
  }
  assert.deepEqual(await readColumn(hr, 'payslips', 'gross'), ['9000.00', '6000.00', '5000.00', '4150.50']);
  assert.deepEqual(await readColumn(bob, 'payslips', 'gross'), ['6000.00']);
});

void test('the audit trail has the author of a raise, and only HR reads it', async () => {
  await write(hr, 'updateEmployee(input: { id: 5, salary: "4200" })');
  await gateway.runTasks();
  assert.deepEqual(await readRows(hr, 'audits', 'author oldValues newValues'), [
    { author: 'pat', oldValues: { salary: '4000.00' }, newValues: { salary: '4200.00' } },
  ]);
  assert.deepEqual(await readRows(max, 'audits', 'author'), []);
});

// An example: run it with `node --test`, and delete it with operations/salaries.ts.
import assert from 'node:assert/strict';
import { after, beforeEach, test } from 'node:test';
import { startTestGateway } from 'employee-gateway/testing';

const gateway = await startTestGateway();
beforeEach(() => gateway.reset());
after(() => gateway.stop());

const raise = 'mutation { raiseSalaries(position: "Manager", percent: 10) { salary } }';

void test('a user with the permissions raises salaries', async () => {
  const ann = gateway.as({ sub: 'ann', permissions: ['employees:read', 'employees:write', 'salaries:read'] });
  assert.deepEqual(await ann.request(raise), { raiseSalaries: [{ salary: 5500 }] });
});

void test('a user without them does not', async () => {
  const bob = gateway.as({ sub: 'bob', permissions: ['employees:read'] });
  await assert.rejects(bob.request(raise), { code: 'FORBIDDEN' });
});

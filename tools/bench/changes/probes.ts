import { randomUUID } from 'node:crypto';
import { EmployeesApi } from '../../testkit/employees-api.js';
import { GraphQLClient } from '../../testkit/graphql-client.js';

/** The row whose events subscribers time. */
export const probe = { name: 'Probe', position: 'Probe', salary: 9_000 };

/** Each matches probes, and no other row. */
export const probeFilters = [
  '{position: {eq: "Probe"}}',
  '{name: {startsWith: "Pro"}}',
  '{salary: {gte: 9000}}',
  '{position: {in: ["Probe", "Trainee"]}, salary: {gt: 0}}',
];

const timeoutMs = 10_000;

export const subscriptionTo = (filter: string, after: string | undefined) => ({
  query: `subscription ($after: String) {
    employeeChanged(after: $after, filter: ${filter}) { cursor kind id employee { name position salary } }
  }`,
  variables: { after },
});

/** Resolves to the id of the row. */
export async function addProbe(url: string): Promise<number> {
  const outcome = await new EmployeesApi(new GraphQLClient(url), timeoutMs).add(probe, randomUUID());
  if (outcome.kind !== 'ok') throw new Error(`A probe was not added: ${outcome.code}`);
  return Number(outcome.value);
}

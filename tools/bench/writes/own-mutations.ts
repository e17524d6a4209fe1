import { metricPrefix } from '../../../src/observability/prometheus.js';
import type { CheckedRequest } from '../harness/check-response.js';

export const ownOperations = `
import { mutation, t } from 'employee-gateway';
const own = (isolation, write) =>
  mutation({ args: { id: t.id, value: t.int }, returns: t.int, writes: ['accounts'], isolation }, write, () => 1);
const write = ({ id, value }, db) => void db.accounts.update(id, { balance: value });
const readAndWrite = async ({ id }, db) => write({ id, value: (await db.accounts.get(id)).balance + 1 }, db);

export const writeNone = own('none', write);
export const writeSerializable = own('serializable', write);
export const readAndWriteNone = own('none', readAndWrite);
export const readAndWriteSerializable = own('serializable', readAndWrite);

const returnsRow = { args: { id: t.id, value: t.int }, returns: t.row('accounts'), writes: ['accounts'], isolation: 'serializable' };
export const rowFromTwoFunctions = mutation(returnsRow, readAndWrite, (written) => written.accounts[0]);
export const rowFromOneFunction = mutation(returnsRow, async (args, db) => {
  await readAndWrite(args, db);
  return db.accounts.get(args.id);
});`;

function createRequestBuilder(name: string, returns: 'number' | 'row') {
  const query = `mutation ($id: ID!, $value: Int!) { m: ${name}(id: $id, value: $value) ${returns === 'row' ? '{ id }' : ''} }`;
  return (id: number, value: number): CheckedRequest => ({
    body: JSON.stringify({ query, variables: { id, value } }),
    expected: JSON.stringify({ data: { m: returns === 'row' ? { id: String(id) } : 1 } }),
  });
}

const resultsByMutation = {
  writeNone: 'number',
  writeSerializable: 'number',
  readAndWriteNone: 'number',
  readAndWriteSerializable: 'number',
  rowFromTwoFunctions: 'row',
  rowFromOneFunction: 'row',
} as const;

/** The requests, by the name of their mutation. */
export const ownMutations = Object.fromEntries(
  Object.entries(resultsByMutation).map(([name, returns]) => [name, createRequestBuilder(name, returns)]),
);

/** Resolves to a function that returns the repetitions of a mutation so far. */
export async function readRepetitions(metricsAddress: string): Promise<(mutation: string) => number> {
  const lines = (await (await fetch(`http://${metricsAddress}/metrics`)).text()).split('\n');
  return (mutation) => {
    const series = `${metricPrefix}mutation_repetitions_total{operation="${mutation}"} `;
    return Number(lines.find((line) => line.startsWith(series))?.slice(series.length) ?? 0);
  };
}

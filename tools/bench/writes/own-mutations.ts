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
export const readAndWriteSerializable = own('serializable', readAndWrite);`;

/** The requests, by the name of their mutation. */
export const ownMutations = Object.fromEntries(
  ['writeNone', 'writeSerializable', 'readAndWriteNone', 'readAndWriteSerializable'].map((name) => {
    const query = `mutation ($id: ID!, $value: Int!) { m: ${name}(id: $id, value: $value) }`;
    const requestOf = (id: number, value: number): CheckedRequest => ({
      body: JSON.stringify({ query, variables: { id, value } }),
      expected: '{"data":{"m":1}}',
    });
    return [name, requestOf];
  }),
);

/** Resolves to a function that returns the repetitions of a mutation so far. */
export async function readRepetitions(metricsAddress: string): Promise<(mutation: string) => number> {
  const lines = (await (await fetch(`http://${metricsAddress}/metrics`)).text()).split('\n');
  return (mutation) => {
    const series = `${metricPrefix}mutation_repetitions_total{operation="${mutation}"} `;
    return Number(lines.find((line) => line.startsWith(series))?.slice(series.length) ?? 0);
  };
}

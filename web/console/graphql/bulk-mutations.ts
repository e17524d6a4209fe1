import type { SpaceDescription } from '../../spaces.js';
import type { MutationOperation, MutationRequest, WritePayload } from './records.js';

/* Builds the GraphQL operations that write several rows at once. */

/** Builds the mutation that updates several rows atomically. */
export const buildUpdateManyMutation = ({
  types,
  updateMany,
}: SpaceDescription): MutationOperation<WritePayload> => ({
  name: `Update${types}`,
  text: `mutation Update${types}($input: ${updateMany.input}!) { written: ${updateMany.name}(input: $input) { bookmark } }`,
});

/** Builds the mutation that removes several rows atomically. */
export const buildRemoveManyMutation = ({
  types,
  removeMany,
}: SpaceDescription): MutationOperation<WritePayload> => ({
  name: `Remove${types}`,
  text: `mutation Remove${types}($input: ${removeMany.input}!) { written: ${removeMany.name}(input: $input) { bookmark } }`,
});

export interface TransactionStep {
  /** The names of the mutation and of its input type. */
  readonly mutation: { readonly name: string; readonly input: string };
  readonly input: object;
}

/** Builds the request that applies all steps in their order, or none. */
export function buildTransaction(steps: readonly TransactionStep[]): MutationRequest<WritePayload> {
  const definitions: string[] = [];
  const fields: string[] = [];
  const inputs: Record<string, object> = {};
  for (const [index, { mutation, input }] of steps.entries()) {
    const suffix = index === 0 ? '' : index;
    definitions.push(`$input${suffix}: ${mutation.input}!`);
    fields.push(`written${suffix}: ${mutation.name}(input: $input${suffix}) { bookmark }`);
    inputs[`input${suffix}`] = input;
  }

  const text = `mutation Save(${definitions.join(', ')}) @transaction { ${fields.join(' ')} }`;
  const { input = {}, ...laterInputs } = inputs;
  return { operation: { name: 'Save', text }, input, laterInputs };
}

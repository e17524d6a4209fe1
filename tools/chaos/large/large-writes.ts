/* The largest writes that docs/limits.md allows. Each transaction also adds a receipt, which stays when its rows are replaced or removed. */

const key = { name: 'id', type: 'unsigned' };

/** Just below the limit of a row. Two such rows are just below the limit of a mutation. */
const blobLength = 1_040_000;
/** The rows that the writes of one burst replace. With their change log and stored results, they exceed each queue of Tarantool. */
export const blobCount = 12;
/** With its receipt, a transaction has the most rows that it may. */
export const partsOfTransaction = 999;
/** The most rows that a removal may cascade to. */
export const partsOfImport = 12_000;
const rowsOfBatch = 100;

export const largeSpaces = {
  large_receipts: { fields: [key, { name: 'name', type: 'string' }] },
  blobs: {
    fields: [key, { name: 'text', type: 'text', max: blobLength }],
    rows: Array.from({ length: blobCount }, (_, index) => [index + 1, '']),
  },
  crates: { fields: [key, { name: 'title', type: 'string' }] },
  parts: {
    fields: [
      key,
      { name: 'title', type: 'string' },
      { name: 'crate_id', type: 'unsigned', references: 'crates', on_remove: 'cascade' },
    ],
  },
};

/** One mutation of a transaction. */
export interface Step {
  readonly mutation: string;
  readonly input: object;
}

export const replaceBlob = (id: number, receipt: string): Step => ({
  mutation: 'updateBlob',
  input: { id, text: receipt.padEnd(blobLength, '.') },
});

export const addCrate = (id: number): Step => ({ mutation: 'addCrate', input: { id, title: 'Crate' } });

export const removeCrate = (id: number): Step => ({ mutation: 'removeCrate', input: { id } });

export function addParts(crateId: number): readonly Step[] {
  const steps: Step[] = [];
  for (let left = partsOfTransaction; left > 0; left -= rowsOfBatch) {
    const parts = Array.from({ length: Math.min(left, rowsOfBatch) }, () => ({ title: 'Part', crateId }));
    steps.push({ mutation: 'addParts', input: { parts } });
  }
  return steps;
}

export const buildPartsFile = (crateId: number): string =>
  `title,crate_id\n${`Part,${crateId}\n`.repeat(partsOfImport)}`;

const toInputType = (mutation: string) => `${mutation.charAt(0).toUpperCase()}${mutation.slice(1)}Input!`;

/** The name of the receipt is also the idempotency key. */
export function buildTransaction(receipt: string, given: readonly Step[]) {
  const steps = [...given, { mutation: 'addLargeReceipt', input: { name: receipt } }];
  const parameters = steps.map(({ mutation }, index) => `$input${index}: ${toInputType(mutation)}`);
  const fields = steps.map(
    ({ mutation }, index) => `step${index}: ${mutation}(input: $input${index}) { bookmark }`,
  );
  const inputs = steps.map(
    ({ input }, index) => [`input${index}`, { ...input, idempotencyKey: receipt }] as const,
  );
  return {
    query: `mutation (${parameters.join(', ')}) @transaction { ${fields.join(' ')} }`,
    variables: Object.fromEntries(inputs),
  };
}

import type { Outcome } from '../../testkit/history.js';

/** Several employees that were added by one request. */
export interface Batch {
  readonly name: string;
  readonly size: number;
  readonly completedAt: number | null;
  readonly outcome: Outcome;
}

export const namesInBatch = ({ name, size }: Pick<Batch, 'name' | 'size'>): readonly string[] =>
  Array.from({ length: size }, (_, index) => `${name}, ${index + 1} of ${size}`);

/** The number of employees of a batch that one read returned. */
export interface BatchRead {
  readonly name: string;
  readonly found: number;
  readonly invokedAt: number;
  readonly source: 'leader' | 'final state';
}

/** Every read returns all of a batch or none, and all of it once it was acknowledged. Returns the violations. */
export function checkBatches(batches: readonly Batch[], reads: readonly BatchRead[]): readonly string[] {
  const byName = new Map(batches.map((batch) => [batch.name, batch]));
  return reads.flatMap(({ name, found, invokedAt, source }) => {
    const batch = byName.get(name);
    if (batch === undefined) return [`${name} was read, but never requested`];
    const { size, outcome, completedAt } = batch;
    const read = `${found} of ${size} employees of ${name} were read (${source})`;
    if (found !== 0 && found !== size) return [read];
    const isDue = outcome.kind === 'ok' && completedAt !== null && completedAt <= invokedAt;
    if (isDue && found === 0) return [`${read}, although it had been acknowledged`];
    const isRejected = outcome.kind === 'failed' || outcome.kind === 'refused';
    return isRejected && found > 0 ? [`${read}, although its client got ${outcome.code}`] : [];
  });
}

import type { Address } from '../address.js';
import { readStoredSpaces, type StoredSpace } from '../plain/catalog.js';
import { type NodeInfo, type Session, TooLarge } from '../plain/session.js';
import { Extension } from '../tarantool/extensions.js';
import { decodeValue, type Tuple, type Value } from '../tarantool/msgpack.js';

export interface SurveyedNode extends NodeInfo, Address {
  readonly name: string;
}

export interface SurveyedSpace extends StoredSpace {
  /** The types of the values in its first rows; null for null. */
  readonly sample: readonly (readonly (string | null)[])[];
}

export const sampleSize = 100;

/** Reads the spaces that the user can see. Rejects like the session. */
export async function surveySpaces(session: Session): Promise<readonly SurveyedSpace[]> {
  const spaces: SurveyedSpace[] = [];
  for (const space of await readStoredSpaces(session)) {
    const tuples = space.isReadable && space.indexes.length > 0 ? await readSample(space, session) : [];
    spaces.push({ ...space, sample: tuples.map((tuple) => tuple.map(typeOfField)) });
  }
  return spaces;
}

/** Fewer rows if they are large. */
async function readSample({ id }: StoredSpace, session: Session): Promise<readonly Tuple[]> {
  let found: readonly Tuple[] = [];
  try {
    for (const limit of [1, 10, sampleSize])
      found = (await session.select({ space: id, index: 0, iterator: 'ALL', key: [], limit })).tuples;
  } catch (error) {
    if (!(error instanceof TooLarge)) throw error;
  }
  return found;
}

function typeOfField(field: Buffer | undefined): string | null {
  try {
    return typeOf(decodeValue(field));
  } catch {
    return 'any';
  }
}

function typeOf(value: Value): string | null {
  if (value === null) return null;
  if (value instanceof Extension) return value.type;
  if (value instanceof Map) return 'map';
  if (Array.isArray(value)) return 'array';
  if (Buffer.isBuffer(value)) return 'varbinary';
  return typeof value === 'bigint' || Number.isSafeInteger(value) ? 'integer' : typeof value;
}

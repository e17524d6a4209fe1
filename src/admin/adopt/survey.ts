import type { Address } from '../../base/address.js';
import { readStoredSpace, readStoredSpaces, type StoredSpace } from '../../select-only/catalog.js';
import { type NodeInfo, type Session, TooLarge } from '../../select-only/session.js';
import { bucketFieldOf } from '../../select-only/sharded-table.js';
import type { BucketSet } from '../../shards/bucket-set.js';
import { Extension } from '../../tarantool/extensions.js';
import { decodeValue, type Tuple, type Value } from '../../tarantool/msgpack.js';

export interface SurveyedNode extends NodeInfo, Address {
  readonly name: string;
  readonly storage: Storage | null;
}

/** The replica set of a storage of vshard. */
export interface Storage {
  /** Null if the user cannot read it. */
  readonly uuid: string | null;
  /** Null before Tarantool 3. */
  readonly name: string | null;
  readonly buckets: BucketSet;
  /** True if no vshard 0.1.41 or later has upgraded its schema. */
  readonly isOutdated: boolean;
}

export interface SurveyedSpace extends StoredSpace {
  /** What the module tarantool/ddl has recorded about its sharding. */
  readonly ddl: { readonly key: readonly Value[] | null; readonly hasOtherFunction: boolean };
  /** Its first rows. */
  readonly tuples: readonly Tuple[];
  /** The types of their values; null for null. */
  readonly sample: readonly (readonly (string | null)[])[];
}

export const sampleSize = 100;
/** Of a space with one row for each other space. */
const maxSettings = 5_000;
const strcrc32 = 'vshard.router.bucket_id_strcrc32';

/** Reads the spaces that the user can see. Rejects like the session. */
export async function surveySpaces(session: Session): Promise<readonly SurveyedSpace[]> {
  const spaces: SurveyedSpace[] = [];
  const keys = await readSettings('_ddl_sharding_key', session);
  const functions = await readSettings('_ddl_sharding_func', session);
  for (const space of await readStoredSpaces(session)) {
    const tuples = space.isReadable && space.indexes.length > 0 ? await readSample(space, session) : [];
    const [[key] = [], [name = strcrc32] = []] = [keys.get(space.name), functions.get(space.name)];
    const ddl = { key: Array.isArray(key) ? key : null, hasOtherFunction: name !== strcrc32 };
    spaces.push({ ...space, ddl, tuples, sample: tuples.map((tuple) => tuple.map(typeOfField)) });
  }
  return spaces;
}

/** The spaces of the first replica set. Sharded ones get the rows of all. */
export function mergeSurveys(surveys: readonly (readonly SurveyedSpace[])[]): readonly SurveyedSpace[] {
  const withAllRows = (space: SurveyedSpace): SurveyedSpace => {
    const parts = surveys.flat().filter(({ name }) => name === space.name);
    const [tuples, sample] = [parts.flatMap((part) => part.tuples), parts.flatMap((part) => part.sample)];
    return {
      ...space,
      tuples,
      sample,
      isSync: parts.every(({ isSync }) => isSync),
      isReadable: parts.length === surveys.length && parts.every(({ isReadable }) => isReadable),
    };
  };
  return (surveys[0] ?? []).map((space) => (bucketFieldOf(space) === null ? space : withAllRows(space)));
}

/** The rows of a small space by their first field. Empty if the user cannot read it. Rejects like the session. */
export async function readSettings(name: string, session: Session): Promise<ReadonlyMap<Value, Value[]>> {
  const stored = await readStoredSpace(name, session);
  if (stored?.isReadable !== true) return new Map();
  const all = { space: stored.id, index: 0, iterator: 'ALL', key: [], limit: maxSettings } as const;
  const { tuples } = await session.select(all);
  return new Map(tuples.map(([key, ...rest]) => [decodeValue(key), rest.map((field) => decodeValue(field))]));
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

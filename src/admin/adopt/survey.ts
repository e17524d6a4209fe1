/*
 * Reads the spaces of a running Tarantool cluster with a sample of their rows, from which the command `adopt`
 * proposes a config.yaml. The functions that take a session reject if one of its requests fails.
 */
import type { Address } from '../../base/address.js';
import { readStoredSpace, readStoredSpaces, type StoredSpace } from '../../select-only/catalog.js';
import { type NodeInfo, type SelectSession, SelectTooLargeError } from '../../select-only/session.js';
import { findBucketFieldPosition } from '../../select-only/sharded-table.js';
import type { BucketSet } from '../../shards/bucket-set.js';
import { MsgpackExtension } from '../../tarantool/msgpack-extensions.js';
import { decodeValue, type EncodedTuple, type MsgpackValue } from '../../tarantool/msgpack.js';

export interface SurveyedNode extends NodeInfo, Address {
  readonly name: string;
  /** Null unless the node stores buckets of vshard, Tarantool's sharding module, and the user can read them. */
  readonly storage: VshardStorage | null;
}

/** The replica set and the buckets of a node in a sharded cluster. */
export interface VshardStorage {
  /** The UUID of the replica set; null if the user cannot read it. */
  readonly uuid: string | null;
  /** The name of the replica set; null before Tarantool 3. */
  readonly name: string | null;
  readonly buckets: BucketSet;
  /** True if the schema of vshard on the node is older than version 0.1.41. */
  readonly isOutdated: boolean;
}

export interface SurveyedSpace extends StoredSpace {
  /** What the optional module tarantool/ddl has recorded about the sharding of the space. */
  readonly ddl: {
    /** The field names of the sharding key; null if no key is recorded. */
    readonly key: readonly MsgpackValue[] | null;
    /** True if a hash function other than vshard's strcrc32 is recorded. */
    readonly hasOtherFunction: boolean;
  };
  /** The sample: the first rows of the space, with each field still encoded as MessagePack. */
  readonly tuples: readonly EncodedTuple[];
  /** For each row of the sample, the type name of each field; null for a null value. */
  readonly sampleTypes: readonly (readonly (string | null)[])[];
}

export const sampleSize = 100;
/** The number of rows read from a space of metadata, which can have a row for every other space. */
const maxMetadataRows = 5_000;
const strcrc32 = 'vshard.router.bucket_id_strcrc32';

/** Reads the spaces that the user can see. */
export async function surveySpaces(session: SelectSession): Promise<readonly SurveyedSpace[]> {
  const shardingKeys = await readKeyValueSpace('_ddl_sharding_key', session);
  const shardingFunctions = await readKeyValueSpace('_ddl_sharding_func', session);

  const spaces: SurveyedSpace[] = [];
  for (const space of await readStoredSpaces(session)) {
    const canSelect = space.isReadable && space.indexes.length > 0;
    const tuples = canSelect ? await readSample(space, session) : [];
    const sampleTypes = tuples.map((tuple) => tuple.map(detectFieldType));

    // The rows of tarantool/ddl are ['orders', ['customer_id']] for a key, and ['orders', function name, …] for a function.
    const key = shardingKeys.get(space.name)?.[0];
    const functionName = shardingFunctions.get(space.name)?.[0];
    const ddl = {
      key: Array.isArray(key) ? key : null,
      hasOtherFunction: functionName !== undefined && functionName !== strcrc32,
    };
    spaces.push({ ...space, ddl, tuples, sampleTypes });
  }
  return spaces;
}

/**
 * Merges the surveys of all replica sets. Returns the spaces of the first replica set, where each sharded space has
 * the samples of all replica sets.
 */
export function mergeSurveys(surveys: readonly (readonly SurveyedSpace[])[]): readonly SurveyedSpace[] {
  const firstSurvey = surveys[0] ?? [];
  return firstSurvey.map((space) => {
    const isSharded = findBucketFieldPosition(space) !== null;
    if (!isSharded) return space;

    const parts = surveys.flat().filter(({ name }) => name === space.name);
    const isOnEveryShard = parts.length === surveys.length;
    return {
      ...space,
      tuples: parts.flatMap((part) => part.tuples),
      sampleTypes: parts.flatMap((part) => part.sampleTypes),
      isSync: parts.every(({ isSync }) => isSync),
      isReadable: isOnEveryShard && parts.every(({ isReadable }) => isReadable),
    };
  });
}

/**
 * Reads a small space as a map from the first field of each row to its other fields. Empty if the space is
 * unreadable.
 */
export async function readKeyValueSpace(
  name: string,
  session: SelectSession,
): Promise<ReadonlyMap<MsgpackValue, MsgpackValue[]>> {
  const rows = new Map<MsgpackValue, MsgpackValue[]>();
  const space = await readStoredSpace(name, session);
  if (space?.isReadable !== true) return rows;

  const { tuples } = await session.select({
    space: space.id,
    index: 0,
    iterator: 'ALL',
    key: [],
    limit: maxMetadataRows,
  });
  for (const [key, ...fields] of tuples) {
    const values = fields.map((field) => decodeValue(field));
    rows.set(decodeValue(key), values);
  }
  return rows;
}

/** Reads the first rows of a space with growing limits, and keeps the last reply that was not too large. */
async function readSample({ id }: StoredSpace, session: SelectSession): Promise<readonly EncodedTuple[]> {
  let sample: readonly EncodedTuple[] = [];
  try {
    for (const limit of [1, 10, sampleSize]) {
      const reply = await session.select({ space: id, index: 0, iterator: 'ALL', key: [], limit });
      sample = reply.tuples;
    }
  } catch (error) {
    if (!(error instanceof SelectTooLargeError)) throw error;
  }
  return sample;
}

/** Returns Tarantool's name for the type of an encoded value; `any` if it cannot be decoded, and null for null. */
function detectFieldType(field: Buffer | undefined): string | null {
  try {
    return detectValueType(decodeValue(field));
  } catch {
    return 'any';
  }
}

function detectValueType(value: MsgpackValue): string | null {
  if (value === null) return null;
  if (value instanceof MsgpackExtension) return value.type;
  if (value instanceof Map) return 'map';
  if (Array.isArray(value)) return 'array';
  if (Buffer.isBuffer(value)) return 'varbinary';
  if (typeof value === 'bigint' || Number.isSafeInteger(value)) return 'integer';
  // `string`, `number` and `boolean` have the same names in Tarantool.
  return typeof value;
}

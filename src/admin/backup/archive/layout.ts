import { existsSync } from 'node:fs';
import { readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { OperatorError } from '../../../base/errors.js';
import { asObject, parseJson } from '../../../base/json.js';
import { dataFileSchema, flushToDisk, shardNameSchema } from '../manifest.js';

/*
 * The files of an archive:
 *
 *   archive.json                            identifies the cluster
 *   archive.id                              a name that no other archive has, for the folder of a copy
 *   shards-TIME.json                        lists the shards that a restore needs from TIME on
 *   SHARD/generation-1/base-7/              a base: a snapshot, and base.json. Its log begins with segment 7
 *   SHARD/generation-1/7-TIME-SHA256.xlog   a segment: a piece of the log. With the earlier ones, it has all writes until TIME
 *   .work/SHARD/generation-1/               the files of the anonymous replica, with the newest part of the log
 *
 * A generation is an unbroken log with its bases. Only the files in .work ever change.
 */

const archiveSchema = z.object({
  format: z.literal(1),
  /** Other shards can come and go, so the shard with the first bucket stands for the cluster. */
  homeShard: z.object({ name: shardNameSchema, dataId: z.string() }),
});
/** The content of archive.json. */
export type ArchiveManifest = z.infer<typeof archiveSchema>;

const baseSchema = z.object({
  /** The version of Tarantool that has written the files. */
  tarantool: z.string(),
  /** The time of a mark after the snapshot: the earliest moment that can be restored from this base. */
  timeMs: z.number(),
  /** The UUID of a member of the replica set. Tarantool writes to the data only as a member, which the archive is not. */
  member: z.string(),
  files: z.array(dataFileSchema).min(1),
});
/** The content of base.json. */
export type BaseManifest = z.infer<typeof baseSchema>;

export interface Base extends BaseManifest {
  readonly folder: string;
  readonly firstSegment: number;
}

export interface Segment {
  readonly path: string;
  readonly number: number;
  /** The time of the last mark that is known to be in this segment, or in an earlier one. */
  readonly untilMs: number;
  /** The beginning of its SHA-256. */
  readonly checksum: string;
}

export interface Generation {
  readonly number: number;
  readonly folder: string;
  /** Oldest first, like the segments. A base whose base.json is missing or damaged is left out. */
  readonly bases: readonly Base[];
  readonly segments: readonly Segment[];
}

/** The folder of an archive, and the name of a replica set in it. */
export interface ShardLocation {
  readonly folder: string;
  readonly shard: string;
}

export const getManifestPath = (folder: string): string => join(folder, 'archive.json');
export const isArchive = (folder: string): boolean => existsSync(getManifestPath(folder));

export const getWorkRoot = (folder: string): string => join(folder, '.work');
export const getWorkFolder = ({ folder, shard }: ShardLocation): string => join(getWorkRoot(folder), shard);
export const getShardFolder = ({ folder, shard }: ShardLocation): string => join(folder, shard);
export const getReplicaFolder = (location: ShardLocation, generation: number): string =>
  join(getWorkFolder(location), `generation-${generation}`);
export const getGenerationFolder = (location: ShardLocation, generation: number): string =>
  join(getShardFolder(location), `generation-${generation}`);

/** Numbers are padded, so that a listing shows the files in their order. */
const padNumber = (number: number): string => String(number).padStart(8, '0');
export const formatBaseName = (firstSegment: number): string => `base-${padNumber(firstSegment)}`;

/** A checksum of 64 bits finds any accidental damage. */
export const checksumLength = 16;

/** The time has no colons, which some file systems and services refuse. */
export const formatFileTime = (timeMs: number): string => new Date(timeMs).toISOString().replaceAll(':', '.');

export function formatSegmentName({ number, untilMs, checksum }: Omit<Segment, 'path'>): string {
  return `${padNumber(number)}-${formatFileTime(untilMs)}-${checksum}.xlog`;
}

const segmentNamePattern = /^(\d+)-([\d-]{10}T\d\d)\.(\d\d)\.(\d\d\.\d{3}Z)-([\da-f]+)\.xlog$/;

/** Returns null for the name of any other file. */
export function parseSegmentName(name: string): Omit<Segment, 'path'> | null {
  const [, number, dateAndHour, minutes, seconds, checksum] = segmentNamePattern.exec(name) ?? [];
  const untilMs = Date.parse(`${dateAndHour}:${minutes}:${seconds}`);
  if (checksum === undefined || Number.isNaN(untilMs)) return null;
  return { number: Number(number), untilMs, checksum };
}

/** Reads archive.json. Rejects with OperatorError if it is invalid. */
export const readArchiveManifest = (folder: string): Promise<ArchiveManifest> =>
  readJsonFile(getManifestPath(folder), archiveSchema);

/** Rejects with OperatorError if the content does not match the schema. */
export async function readJsonFile<Content>(path: string, schema: z.ZodType<Content>): Promise<Content> {
  const { data } = schema.safeParse(parseJson(await readFile(path, 'utf8')));
  if (data !== undefined) return data;
  throw new OperatorError(`${path} is damaged, or from a later version`, [
    'use another copy, or that version',
  ]);
}

/** Adds a file to the folder of an archive. The file appears complete. */
export async function publishFile(path: string, text: string): Promise<void> {
  const folder = dirname(path);
  const draftPath = join(getWorkRoot(folder), '.draft.json');
  await writeFile(draftPath, `${text}\n`, { flush: true });
  await rename(draftPath, path);
  await flushToDisk(folder);
}

export const publishJsonFile = (path: string, content: object): Promise<void> =>
  publishFile(path, JSON.stringify(content, null, 2));

/** Lists the generations, oldest first. */
export async function listGenerations(location: ShardLocation): Promise<readonly Generation[]> {
  const names = await listFolder(getShardFolder(location));
  const numbers = findNumbers(names, /^generation-(\d+)$/);
  return Promise.all(numbers.map((number) => readGeneration(location, number)));
}

export async function readGeneration(location: ShardLocation, number: number): Promise<Generation> {
  const folder = getGenerationFolder(location, number);
  const names = await listFolder(folder);

  const segments = names.flatMap((name) => {
    const segment = parseSegmentName(name);
    return segment === null ? [] : [{ ...segment, path: join(folder, name) }];
  });
  const firstSegments = findNumbers(names, /^base-(\d+)$/);
  const bases = await Promise.all(firstSegments.map((firstSegment) => readBase(folder, firstSegment)));
  return {
    number,
    folder,
    bases: bases.filter((base) => base !== null),
    segments: segments.toSorted((a, b) => a.number - b.number),
  };
}

async function readBase(generationFolder: string, firstSegment: number): Promise<Base | null> {
  const folder = join(generationFolder, formatBaseName(firstSegment));
  if (!(await listFolder(folder)).includes('base.json')) return null;

  const { data } = baseSchema.safeParse(parseJson(await readFile(join(folder, 'base.json'), 'utf8')));
  return data === undefined ? null : { ...data, folder, firstSegment };
}

/** Returns the numbers that `pattern` captures in the names, in ascending order. */
function findNumbers(names: readonly string[], pattern: RegExp): number[] {
  const numbers = names.flatMap((name) => pattern.exec(name)?.[1] ?? []);
  return numbers.map(Number).toSorted((a, b) => a - b);
}

/** Lists the names in a folder. A missing folder is empty. */
export function listFolder(folder: string): Promise<string[]> {
  return readdir(folder).catch((error: unknown) => {
    if (asObject(error)['code'] === 'ENOENT') return [];
    throw error;
  });
}

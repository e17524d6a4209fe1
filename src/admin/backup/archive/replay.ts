import { rm } from 'node:fs/promises';
import { join, normalize, resolve } from 'node:path';
import { z } from 'zod';
import { parseJson } from '../../../base/json.js';
import type { Terminal } from '../../../base/terminal.js';
import { selectSnapshotFiles } from '../manifest.js';
import { copyDataFile, type OpenBackupOptions } from '../scratch-copy.js';
import { getMemoryLimit, runScript } from '../tarantool-script.js';
import type { Settlement } from './bucket-owners.js';
import type { Base } from './layout.js';
import { findShardPosition, type Moment } from './moment.js';
import { stretchSchema } from './timeline.js';

const filesSchema = z.array(z.string().transform((path) => normalize(path))).transform(selectSnapshotFiles);

const bucketCopySchema = z.object({
  id: z.number(),
  status: z.string(),
  generation: z.number(),
  destination: z.string().nullish(),
});

/** What archive/replay.lua prints now and then. */
const progressSchema = z.object({ logs: z.number(), transactions: z.number() });

/** The last line that archive/replay.lua prints. */
const outputSchema = z.object({
  result: z.object({
    /** False if the log has ended before the moment. */
    hasMetStop: z.boolean(),
    /** The number of applied transactions. */
    count: z.number(),
    /** The time of the last one that has a time, in microseconds. */
    time: z.number().optional(),
    /** Empty unless the moment is a time. */
    stretches: z.array(stretchSchema).default([]),
    /** Why the logs could not be read to their end. */
    damage: z.string().optional(),
    /** The hash of the spaces that the leader served at the last mark. */
    declaration: z.string().optional(),
    /** Absent if the replica set was no shard at that moment. */
    bucketCount: z.number().optional(),
    bucketCopies: z.array(bucketCopySchema),
    files: filesSchema,
  }),
});
export type ReplayResult = z.infer<typeof outputSchema>['result'];

interface ReplayRequest {
  readonly shard: string;
  readonly base: Base;
  /** The paths of the segments to apply. */
  readonly logs: readonly string[];
  readonly moment: Moment;
  /** So many transactions are applied even if they are later than the moment. */
  readonly afterCount: number;
  /** The folder that receives the resulting snapshot. */
  readonly target: string;
}

/** Applies logs to a copy of a base, until a moment. Rejects with OperatorError. */
export async function replayLogs(
  { shard, base, logs, moment, afterCount, target }: ReplayRequest,
  options: OpenBackupOptions & { readonly terminal: Terminal },
): Promise<ReplayResult> {
  let progress = { logs: 0, transactions: 0 };
  const onOutputLine = (line: string) => {
    progress = progressSchema.safeParse(parseJson(line)).data ?? progress;
  };
  const describeProgress = () =>
    progress.transactions === 0
      ? `Replaying the logs of ${shard}`
      : `Replaying ${shard}: ${progress.logs} of ${logs.length} files, ${progress.transactions.toLocaleString('en')} transactions`;

  // The script runs in another folder.
  const absoluteLogs = logs.map((path) => resolve(path));
  const request = {
    memory: getMemoryLimit(),
    logs: absoluteLogs,
    stop: { ...toStop(moment, shard), afterCount },
  };
  const script = {
    name: 'archive/replay.lua',
    folder: target,
    request,
    subject: 'the archive',
    onOutputLine,
  };
  async function copyAndReplay(): Promise<string> {
    await rm(target, { recursive: true, force: true });
    for (const { name } of base.files)
      await copyDataFile(join(base.folder, name), { to: join(target, name), uuid: base.member });
    return runScript(script, options);
  }
  const text = await options.terminal.showProgress(describeProgress, copyAndReplay());

  const lastLine = text.trimEnd().split('\n').at(-1) ?? '';
  return outputSchema.parse(parseJson(lastLine)).result;
}

/** Changes the states of buckets in the result of a replay. Resolves to the files of the new snapshot. Rejects with OperatorError. */
export async function settleBuckets(
  target: string,
  { activate, discard }: Settlement,
  options: OpenBackupOptions,
): Promise<string[]> {
  const request = { memory: getMemoryLimit(), activate, discard };
  const script = { name: 'archive/settle_buckets.lua', folder: target, request, subject: 'the archive' };
  return filesSchema.parse(parseJson(await runScript(script, options)));
}

/** Converts a moment to the `Stop` of archive/replay.lua. */
function toStop(moment: Moment, shard: string): object {
  if (moment.kind === 'time') return { time: 1000 * moment.timeMs + 999 };
  if (moment.kind === 'before') return { transaction: { at: moment.at, number: moment.number } };
  if (moment.kind === 'position') return { count: findShardPosition(moment, shard)?.count };
  return {};
}

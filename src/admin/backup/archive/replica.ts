import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { join, normalize, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { OperatorError } from '../../../base/errors.js';
import { parseJson } from '../../../base/json.js';
import { bundledApplicationDir } from '../../../node-setup/node-command.js';
import type { TarantoolBinary } from '../../../node-setup/tarantool-binary.js';
import { measureLocalLoad } from '../../load-progress.js';
import { describeTimeout, runWhileProgressing } from '../../waits.js';
import { selectSnapshotFiles } from '../manifest.js';
import { buildScriptEnvironment, getMemoryLimit, takeLastLines } from '../tarantool-script.js';

/** The limit for a start or a snapshot, which can also wait for the nodes. Much data extends all limits. */
const loadTimeoutMs = 3_600_000;
/** The status is read from memory. But the replica replies to nothing while it builds an index for a release. */
const statusTimeoutMs = 300_000;
/** Enough for the last lines, which an error shows. */
const keptOutputLength = 8_192;

const replySchema = z.object({
  id: z.number(),
  result: z.unknown().optional(),
  error: z.string().optional(),
});

const statusSchema = z.object({
  /** The time of the newest confirmed mark, in microseconds. */
  markAt: z.number().optional(),
  /** How much of the log of each node has arrived, by the id of the node. */
  positions: z.record(z.string(), z.number()),
  upstreams: z.array(z.object({ status: z.string(), message: z.string().default('') })),
});
export type ReplicaStatus = z.infer<typeof statusSchema>;

const snapshotSchema = z.object({
  files: z.array(z.string().transform((path) => normalize(path))).transform(selectSnapshotFiles),
  member: z.string(),
});

export interface ReplicaSettings {
  readonly nodes: readonly { readonly uri: string; readonly login: string; readonly password: string }[];
  /** False if the replica must first copy the data. */
  readonly hasData: boolean;
  /** `replication.timeout` of the nodes, in seconds. */
  readonly replicationTimeout: number;
}

const createError = (reason: string) => new OperatorError('The replica of the archive has failed', [reason]);

/** A Tarantool process that runs archive/replica.lua in a folder. All requests reject with OperatorError. */
export class ArchiveReplica {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #exited: Promise<void>;
  /** What settles each open request, by its id. */
  readonly #requests = new Map<number, (reply: Omit<z.infer<typeof replySchema>, 'id'>) => void>();
  #sources: ReplicaSettings['nodes'] = [];
  #lastId = 0;
  #errorOutput = '';
  #exitReason: string | undefined;

  static spawn(
    tarantool: TarantoolBinary,
    { folder, project }: { folder: string; project: string },
  ): ArchiveReplica {
    const script = join(bundledApplicationDir, 'archive/replica.lua');
    // In a process group of its own, it does not get the Ctrl-C of the terminal. The command stops it.
    const options = { cwd: folder, env: buildScriptEnvironment(project), detached: true };
    return new ArchiveReplica(spawn(resolve(tarantool.path), [script], options));
  }

  private constructor(child: ChildProcessWithoutNullStreams) {
    this.#child = child;
    // A write fails if the process has exited. The exit is reported instead.
    child.stdin.on('error', () => {});
    child.on('error', (error) => this.#keepOutput(error.message));
    child.stderr.setEncoding('utf8').on('data', (text: string) => this.#keepOutput(text));
    createInterface({ input: child.stdout }).on('line', (line) => this.#receive(line));
    this.#exited = new Promise((settle) => child.on('close', () => settle(this.#failRequests())));
  }

  /** Loads or copies the data, and begins to follow the nodes. Resolves to the UUID of the replica set. */
  async start(settings: ReplicaSettings): Promise<string> {
    this.#sources = settings.nodes;
    const argument = { ...settings, memory: getMemoryLimit() };
    return z.string().parse(await this.#request({ name: 'start', argument }, loadTimeoutMs));
  }

  /** Replicates from these nodes of the same replica set. Does nothing if they have not changed. */
  async useSources(nodes: ReplicaSettings['nodes']): Promise<void> {
    if (isDeepStrictEqual(nodes, this.#sources)) return;
    this.#sources = nodes;
    await this.#request({ name: 'change_sources', argument: { nodes } }, statusTimeoutMs);
  }

  async readStatus(): Promise<ReplicaStatus> {
    return statusSchema.parse(await this.#request({ name: 'status' }, statusTimeoutMs));
  }

  /** Resolves to the files of a new snapshot, which stay until the next one, and to the UUID of a member of the replica set. */
  async writeSnapshot(): Promise<z.infer<typeof snapshotSchema>> {
    return snapshotSchema.parse(await this.#request({ name: 'snapshot' }, loadTimeoutMs));
  }

  /** Kills the process, which loses nothing: its log is on the disk. Idempotent. */
  async stop(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#exited;
  }

  async #request(request: { name: string; argument?: object }, timeoutMs: number): Promise<unknown> {
    if (this.#exitReason !== undefined) throw createError(this.#exitReason);

    this.#lastId += 1;
    const id = this.#lastId;
    const reply = new Promise<unknown>((succeed, fail) => {
      this.#requests.set(id, ({ result, error }) =>
        error === undefined ? succeed(result) : fail(createError(error)),
      );
    });
    this.#child.stdin.write(`${JSON.stringify({ id, ...request })}\n`);
    try {
      return await runWhileProgressing(() => reply, {
        measure: async () => {
          const wait = await measureLocalLoad([this.#child.pid], { timeoutMs });
          // After its start, the replica keeps receiving rows even if a request hangs.
          return request.name === 'start' ? wait : { timeoutMs: wait.timeoutMs };
        },
        createError: (wait) => createError(`no reply to "${request.name}" after ${describeTimeout(wait)}`),
      });
    } finally {
      this.#requests.delete(id);
    }
  }

  #receive(line: string): void {
    const { data: reply } = replySchema.safeParse(parseJson(line));
    if (reply !== undefined) this.#requests.get(reply.id)?.(reply);
  }

  #keepOutput(text: string): void {
    this.#errorOutput = (this.#errorOutput + text).slice(-keptOutputLength);
  }

  #failRequests(): void {
    const error = ['it has exited', ...takeLastLines(this.#errorOutput)].join('\n  ').trimEnd();
    this.#exitReason = error;
    for (const settle of this.#requests.values()) settle({ error });
  }
}

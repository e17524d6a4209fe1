import { copyFile, mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { flushToDisk, measureFile } from '../manifest.js';
import {
  type BaseManifest,
  formatBaseName,
  formatSegmentName,
  getGenerationFolder,
  getReplicaFolder,
  getWorkFolder,
  readGeneration,
  type Segment,
  type ShardLocation,
} from './layout.js';
import { computeChecksum, readEndPosition, readNewPieces } from './segments.js';

/** A snapshot in the folder of the replica. */
interface NewBase extends Omit<BaseManifest, 'files'> {
  /** Relative to that folder. */
  readonly files: readonly string[];
}

/** Adds segments and bases to a generation. Each is written in .work, and then renamed, so it appears complete and never changes. */
export class GenerationWriter {
  readonly number: number;
  readonly replicaFolder: string;
  readonly #location: ShardLocation;
  readonly #folder: string;
  readonly #draftPath: string;

  constructor(location: ShardLocation, number: number) {
    this.number = number;
    this.replicaFolder = getReplicaFolder(location, number);
    this.#location = location;
    this.#folder = getGenerationFolder(location, number);
    this.#draftPath = join(getWorkFolder(location), 'draft');
  }

  read() {
    return readGeneration(this.#location, this.number);
  }

  /**
   * Copies the new part of the replica's log into segments. `untilMs` is the time of a mark that was in that log before this call.
   * Rejects with BrokenLogError.
   */
  async closeSegments(untilMs: number): Promise<void> {
    const { segments } = await this.read();
    const last = segments.at(-1);
    let number = last?.number ?? 0;

    // The mark can be in any piece. So only the last piece gets its time, and a piece is written when the next is known.
    let previous: Buffer | undefined;
    for await (const { content } of readNewPieces(this.replicaFolder, last)) {
      if (previous !== undefined) {
        number += 1;
        await this.#writeSegment(previous, { number, untilMs: last?.untilMs ?? 0 });
      }
      previous = content;
    }
    if (previous !== undefined) await this.#writeSegment(previous, { number: number + 1, untilMs });
  }

  /** Adds a base. The segments must already reach the mark at `timeMs`. */
  async addBase({ files, ...description }: NewBase): Promise<void> {
    await this.#clearDraft();
    const measuredFiles = [];
    for (const name of files) {
      const path = join(this.#draftPath, name);
      await mkdir(dirname(path), { recursive: true });
      await copyFile(join(this.replicaFolder, name), path);
      await flushToDisk(path);
      measuredFiles.push({ name, ...(await measureFile(path)) });
    }

    const manifest: BaseManifest = { ...description, files: measuredFiles };
    await writeFile(join(this.#draftPath, 'base.json'), JSON.stringify(manifest), { flush: true });
    await flushToDisk(this.#draftPath);
    await this.#publishDraft(formatBaseName(await this.#findFirstSegmentAfter(files)));
  }

  /** Tarantool begins a new log with each snapshot, and gives both the same number. */
  async #findFirstSegmentAfter(files: readonly string[]): Promise<number> {
    const snapshot = files.find((name) => name.endsWith('.snap')) ?? '';
    const firstSource = `${basename(snapshot, '.snap')}.xlog`;

    const { segments } = await this.read();
    for (const segment of segments.toReversed()) {
      const { source } = await readEndPosition(segment);
      if (source < firstSource) return segment.number + 1;
    }
    return segments[0]?.number ?? 1;
  }

  async #writeSegment(content: Buffer, name: Pick<Segment, 'number' | 'untilMs'>): Promise<void> {
    await this.#clearDraft();
    await writeFile(this.#draftPath, content, { mode: 0o600, flush: true });
    await this.#publishDraft(formatSegmentName({ ...name, checksum: computeChecksum(content) }));
  }

  #clearDraft(): Promise<void> {
    return rm(this.#draftPath, { recursive: true, force: true });
  }

  async #publishDraft(name: string): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 });
    await rename(this.#draftPath, join(this.#folder, name));
    await flushToDisk(this.#folder);
  }
}

import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { packageRoot } from '../../src/base/package-root.js';
import type { PrivateCluster } from './private-cluster.js';
import { type Adjust, sectionOf } from './private-config.js';
import { waitFor } from './wait-for.js';

/**
 * The copy has no batch, some rows, or all rows. In these phases, clients can write, and the next leader is held too. In `swapping`, the
 * leader hangs in the commit that replaces the space, and must be killed.
 */
export const rebuildPhases = ['created', 'copying', 'complete', 'swapping'] as const;
export type RebuildPhase = (typeof rebuildPhases)[number];

const phaseTimeoutMs = 60_000;

const getLatchFolder = (clusterDirectory: string): string => join(clusterDirectory, 'rebuild');

/** Makes nodes of Tarantool 3 rebuild any space that has a row, and lets `holdEachPhase` control them, also after a restart. */
export const withHeldRebuilds =
  (clusterDirectory: string): Adjust =>
  (config) => {
    sectionOf(config, 'roles_cfg', 'roles.records')['rebuild_min_rows'] = 1;
    const file = join(packageRoot, 'tools/testkit/hold-rebuild.lua');
    config['app'] = { file, cfg: { directory: getLatchFolder(clusterDirectory) } };
  };

interface HeldRebuild {
  /** Causes one rebuild, and resolves when that has ended. */
  readonly rebuild: () => Promise<void>;
  /** The phase lasts until this resolves. */
  readonly during: (phase: RebuildPhase, leader: string) => Promise<void>;
  /** Default: all. */
  readonly phases?: readonly RebuildPhase[];
}

/** Takes a rebuild through its phases. Rejects if a phase is not reached. */
export async function holdEachPhase(
  cluster: PrivateCluster,
  { rebuild, during, phases = rebuildPhases }: HeldRebuild,
): Promise<void> {
  const folder = getLatchFolder(cluster.directory);
  const latch = join(folder, 'latch');

  async function holdAt(phase: RebuildPhase): Promise<void> {
    // A node must not find an empty file.
    await writeFile(`${latch}~`, phase);
    await rename(`${latch}~`, latch);
  }

  async function visitPhases(): Promise<void> {
    for (const phase of phases) {
      await holdAt(phase);
      const readLeader = async () => (await readFile(join(folder, phase), 'utf8')) || null;
      const leader = await waitFor(`the rebuild is in the phase "${phase}"`, readLeader, {
        timeoutMs: phaseTimeoutMs,
      });
      await during(phase, leader);
    }
    await rm(latch, { force: true });
  }

  await rm(folder, { recursive: true, force: true });
  await mkdir(folder);
  await holdAt('created');
  try {
    await Promise.all([rebuild(), visitPhases()]);
  } finally {
    await rm(latch, { force: true });
  }
}

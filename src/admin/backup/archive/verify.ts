import type { BackupWorkspace } from '../create-backup.js';
import { describeMissingSegments, findAllDamage } from './damage.js';
import { extractBackup } from './extract.js';
import { listGenerations, readArchiveManifest } from './layout.js';
import { listPeriods, listRoutes, type Period } from './routes.js';

export interface ArchiveVerdict {
  readonly periods: readonly Period[];
  readonly problems: readonly string[];
}

/** Compares all files with their checksums, and proves that the newest state can be restored. Rejects with OperatorError. */
export async function verifyArchive(workspace: BackupWorkspace): Promise<ArchiveVerdict> {
  const { folder, terminal } = workspace;
  const { shard } = await readArchiveManifest(folder);
  const generations = await listGenerations({ folder, shard: shard.name });
  const damage = await terminal.showProgress('Checking the archive', findAllDamage(generations));

  const routes = listRoutes(generations, new Set(damage.keys()));
  const periods = listPeriods(routes);
  const problems = [...damage.values(), ...generations.flatMap(describeMissingSegments)];
  const newestPeriod = periods.at(-1);
  if (newestPeriod === undefined || !routes.some(({ isOpen }) => isOpen))
    return { periods, problems: [...problems, 'The newest state cannot be restored'] };

  // The log of a running archive goes on after its last segment.
  const { timeMs } = await extractBackup({ ...workspace, moment: { kind: 'newest' } });
  return { periods: [...periods.slice(0, -1), { ...newestPeriod, untilMs: timeMs }], problems };
}

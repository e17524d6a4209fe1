import type { BackupWorkspace } from '../create-backup.js';
import {
  listAllGenerations,
  listProblems,
  listRestorablePeriods,
  listShardRoutes,
  readContents,
} from './contents.js';
import { findAllDamage } from './damage.js';
import { extractBackup } from './extract.js';
import type { Period } from './routes.js';

export interface ArchiveVerdict {
  readonly periods: readonly Period[];
  readonly problems: readonly string[];
}

/** Compares all files with their checksums, and proves that the newest state can be restored. Rejects with OperatorError. */
export async function verifyArchive(workspace: BackupWorkspace): Promise<ArchiveVerdict> {
  const { folder, terminal } = workspace;
  const files = await readContents(folder);
  const damage = await terminal.showProgress(
    'Comparing the checksums',
    findAllDamage(listAllGenerations(files)),
  );
  const contents = { ...files, damage };
  const problems = listProblems(contents);

  const hasWholeLog = (shard: string) => listShardRoutes(contents, shard).some(({ isOpen }) => isOpen);
  const hasNewestState = contents.lists.at(-1)?.shards.every(hasWholeLog) ?? false;
  if (!hasNewestState) {
    const periods = listRestorablePeriods(contents);
    return { periods, problems: [...problems, 'The newest state cannot be restored'] };
  }

  // The logs of a running archive go on after their last segments.
  const { timeMs } = await extractBackup({ ...workspace, moment: { kind: 'newest' } });
  return { periods: listRestorablePeriods(contents, timeMs), problems };
}

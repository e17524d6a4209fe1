import { isArchive } from '../../admin/backup/archive/layout.js';
import { planRestoration } from '../../admin/backup/restore-nodes.js';
import { OperatorError } from '../../base/errors.js';
import { readClusterConfig, type ClusterDefinition } from '../../config/cluster-config.js';
import { lockDirectory } from '../../local/locks.js';
import { createNodeDirectories } from '../../node-setup/data-directory.js';
import type { CommandArguments } from '../command-arguments.js';
import { exitCodes } from '../exit-codes.js';
import { readOrReport, type Shutdown } from '../run-command.js';
import { mentionPauseOfRestore } from '../tasks/restore-notice.js';
import { runOnLocalBackup } from './local-files.js';
import { parseRestoreChoices } from './restore-choices.js';

/** `employee-gateway restore`: writes the data directories of nodes on this host from a backup. */
export function runRestoreCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  return runOnLocalBackup(args, signal, async (backup) => {
    const choices = await readOrReport(() => parseRestoreChoices(args));
    if (choices === null) return exitCodes.invalidUsage;

    const { terminal } = backup;
    const { clusterConfig, dataDir } = backup.settings;
    const cluster = await readClusterConfig(clusterConfig);
    const nodeNames = selectNodes(args.operands.slice(1), cluster);
    const writeNodeData = await planRestoration(nodeNames, { ...backup, ...choices, cluster, dataDir });
    await createNodeDirectories(dataDir, nodeNames);

    const locks = new AsyncDisposableStack();
    try {
      await lockDirectory(dataDir, { cluster, releases: locks });
      const restoredNodes = await writeNodeData();
      if (restoredNodes.length > 0)
        terminal.say(`Restored ${restoredNodes.join(', ')} of ${cluster.path} in ${dataDir}`);
    } finally {
      await locks.disposeAsync();
    }

    terminal.say('When every host has its data, start the nodes, and run check');
    if (isArchive(backup.folder)) terminal.say('The restored cluster needs a new archive, in a new folder');
    await mentionPauseOfRestore(cluster, terminal);
    return exitCodes.success;
  });
}

/**
 * Returns the given names, or the names of all nodes if none is given.
 * @throws OperatorError for an unknown name
 */
function selectNodes(givenNames: readonly string[], cluster: ClusterDefinition): readonly string[] {
  const allNames = cluster.nodes.map(({ name }) => name);
  const unknownName = givenNames.find((name) => !allNames.includes(name));
  if (unknownName !== undefined)
    throw new OperatorError(`${cluster.path} has no node ${JSON.stringify(unknownName)}`, [
      `use ${allNames.join(', ')}`,
    ]);
  return givenNames.length > 0 ? givenNames : allNames;
}

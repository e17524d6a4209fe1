import { readClusterConfig } from '../../config/cluster-config.js';
import { DisposeStack } from '../../base/dispose-stack.js';
import { OperatorError } from '../../base/errors.js';
import { planRestoration } from '../../admin/backup/restore-nodes.js';
import { createNodeDirectories } from '../../node-setup/data-directory.js';
import { lockDirectory } from '../../local/locks.js';
import type { Arguments } from '../command.js';
import { readOrReport } from '../run-command.js';
import { withLocalFiles } from './local-files.js';
import { parseRestoreChoices } from './restore-options.js';

/** `employee-gateway restore`. Resolves to the exit code. */
export const restore = (signal: AbortSignal, args: Arguments): Promise<number> =>
  withLocalFiles(signal, args, async (local) => {
    const choices = await readOrReport(async () => parseRestoreChoices(args));
    if (choices === null) return 2;
    const { clusterConfig, dataDir } = local.settings;
    const cluster = await readClusterConfig(clusterConfig);
    const all = cluster.nodes.map(({ name }) => name);
    const names = args.operands.length > 1 ? args.operands.slice(1) : all;
    const unknown = names.find((name) => !all.includes(name));
    if (unknown !== undefined)
      throw new OperatorError(`${cluster.path} has no node ${JSON.stringify(unknown)}`, [
        `use ${all.join(', ')}`,
      ]);
    const write = await planRestoration(names, { ...local, ...choices, cluster, dataDir });
    await createNodeDirectories(dataDir, names);
    const releases = new DisposeStack();
    try {
      await lockDirectory(dataDir, { cluster, releases });
      const restored = await write();
      if (restored.length > 0)
        local.terminal.say(`Restored ${restored.join(', ')} of ${cluster.path} in ${dataDir}`);
    } finally {
      await releases.releaseAll();
    }
    local.terminal.say('When every host has its data, start the nodes, and run check');
    return 0;
  });

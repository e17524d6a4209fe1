import { upgradeStoredDeclarations } from '../admin/release/upgrade.js';
import { runAsOperator } from './cluster-command.js';
import type { CommandArguments } from './command-arguments.js';
import { exitCodes } from './exit-codes.js';
import type { Shutdown } from './run-command.js';

/** `employee-gateway upgrade`: stores the declaration in the form that the nodes of this version need. */
export function runUpgradeCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  return runAsOperator(args, { signal }, async ({ nodes, connection, terminal }) => {
    const hasStored = await upgradeStoredDeclarations(nodes, connection.configuration.cluster);
    terminal.say(
      hasStored ? 'Stored the compiled declaration' : 'The cluster has no declaration that needs an upgrade',
    );
    return exitCodes.success;
  });
}

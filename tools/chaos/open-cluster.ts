import { relative } from 'node:path';
import { type Configuration, readConfiguration } from '../../src/config/configuration.js';
import { installTarantoolPackage } from '../../src/node-setup/debian-package.js';
import { type TarantoolBinary, findTarantool } from '../../src/node-setup/tarantool-binary.js';
import { OperatorError } from '../../src/base/errors.js';
import type { Terminal } from '../../src/base/terminal.js';
import { withHeldRebuilds } from '../testkit/held-rebuild.js';
import { PrivateCluster, type PrivateClusterOptions, accepts } from '../testkit/private-cluster.js';
import { sectionOf, type Adjust, writeOperations } from '../testkit/private-config.js';
import { waitFor } from '../testkit/wait-for.js';
import { ledgerSpaces } from './clients/ledger.js';
import { shopOperations, shopSpaces } from './clients/shop.js';
import { holdSpaces } from './clocks/holds.js';
import { RunningCluster, type TargetCluster } from './faults/running-cluster.js';
import { largeSpaces } from './large/large-writes.js';
import { basketSpaces } from './sums/basket-trial.js';
import { jarSpaces } from './sums/sum-trial.js';
import { paymentSpaces } from './tasks/payments.js';
import { tillSpaces } from './tasks/undo-trial.js';

/** A cluster, and the configuration of the gateway in front of it. */
export interface Target<Cluster extends TargetCluster = TargetCluster> {
  readonly cluster: Cluster;
  /** The variables of a gateway, and what they result in. */
  readonly environment: NodeJS.ProcessEnv;
  readonly configuration: Configuration;
}

/** By default, one burst of large writes would displace the changes that a reconnecting subscriber needs. */
const changeLogBytes = 64 * 2 ** 20;
/** The large rows shrink a thousandfold in the log. With this size, automatic snapshots still come about every minute. */
const logBytes = 2 ** 20;

/** An indexed field of `employees` that no client uses. */
export const spareField = 'badge';

/** Declares `departments`, to which employees refer, the spaces and operations of the shop, and the spaces of the other trials. */
export async function startPrivateCluster(
  options: Omit<PrivateClusterOptions, 'adjust'> & {
    readonly directory: string;
    readonly hasRebuild?: boolean;
    /** Replaces the settings for faults, whose frequent snapshots would disturb the times of a drill. */
    readonly settings?: Adjust;
  },
): Promise<Target<PrivateCluster>> {
  const adjust: Adjust = (config) => {
    declareSpaces(config);
    (options.settings ?? withSettingsForFaults)(config);
    if (options.hasRebuild === true) withHeldRebuilds(options.directory)(config);
  };
  const cluster = await PrivateCluster.start({ ...options, adjust });
  await writeOperations(cluster.gatewayDefinition.path, shopOperations);
  // Default settings, whatever the environment of this command says.
  const environment = { PORT: '0', CLUSTER_CONFIG: cluster.gatewayDefinition.path };
  return { cluster, environment, configuration: await readConfiguration(environment) };
}

const withSettingsForFaults: Adjust = (config) => {
  sectionOf(config, 'roles_cfg', 'roles.records')['changes'] = { max_bytes: changeLogBytes };
  sectionOf(config, 'snapshot', 'by')['wal_size'] = logBytes;
};

function declareSpaces(config: Parameters<Adjust>[0]): void {
  const spaces = sectionOf(config, 'roles_cfg', 'roles.records', 'spaces');
  const workloads = [
    shopSpaces,
    ledgerSpaces,
    paymentSpaces,
    tillSpaces,
    holdSpaces,
    largeSpaces,
    jarSpaces,
    basketSpaces,
  ];
  for (const [name, space] of workloads.flatMap((each) => Object.entries<object>(each))) {
    if (name in spaces) throw new Error(`Two workloads declare the space ${name}`);
    spaces[name] = space;
  }
  spaces['departments'] = {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'title', type: 'string', unique: true },
    ],
  };
  const employees = sectionOf(spaces, 'employees');
  const reference = { name: 'department_id', type: 'unsigned', is_nullable: true, references: 'departments' };
  const spare = { name: spareField, type: 'string', is_nullable: true, index: true };
  employees['fields'] = [employees['fields'], reference, spare].flat();
}

export function findBinary(terminal: Terminal, signal: AbortSignal): Promise<TarantoolBinary> {
  return findTarantool({
    wanted: process.env['TARANTOOL'] || null,
    searchPath: process.env['PATH'] ?? '',
    install: () => installTarantoolPackage(terminal, signal),
  });
}

/** The cluster of CLUSTER_CONFIG; null if none of its nodes is reachable. */
export async function findRunningCluster(
  terminal: Terminal,
  signal: AbortSignal,
): Promise<Target<RunningCluster> | null> {
  // Of the environment, only what leads to the nodes: the clients of the drill need a gateway with default settings.
  const { CLUSTER_CONFIG, TARANTOOL_USER, TARANTOOL_PASSWORD, TARANTOOL_PASSWORD_FILE } = process.env;
  const login = { TARANTOOL_USER, TARANTOOL_PASSWORD, TARANTOOL_PASSWORD_FILE };
  const environment = { PORT: '0', CLUSTER_CONFIG, ...login };
  const configuration = await readConfiguration(environment);
  const path = relative(process.cwd(), configuration.cluster.path);
  const cluster = new RunningCluster(configuration, (name) =>
    terminal.say(`Start ${name} again with the command that had started it`),
  );
  const { nodes } = configuration.cluster;
  const areOpen = await terminal.showProgress(
    `Connecting to the nodes of ${path}`,
    Promise.all(nodes.map(accepts)),
  );
  if (!areOpen.includes(true)) {
    await cluster.stop();
    terminal.say(`No node of ${path} is reachable: using a private cluster`);
    return null;
  }
  const electing = waitFor('there is a leader', async () => signal.aborted || (await cluster.leader()));
  await terminal.showProgress('Waiting for a leader', electing).catch(async (cause: unknown) => {
    await cluster.stop();
    throw new OperatorError('Nothing was killed', ['there is no leader: see npm run topology'], { cause });
  });
  signal.throwIfAborted();
  terminal.say(`Using the ${nodes.length} nodes of ${path}`);
  return { cluster, environment, configuration };
}

import { renderConfig } from '../admin/adopt/config-text.js';
import { proposeDeclaration } from '../admin/adopt/proposal.js';
import { renderAdoptionReport } from '../admin/adopt/report.js';
import {
  assertNoShardMissing,
  type ClusterLayout,
  inferClusterLayout,
  surveyStorage,
} from '../admin/adopt/shards.js';
import { mergeSurveys, type SurveyedNode, type SurveyedSpace, surveySpaces } from '../admin/adopt/survey.js';
import { renderWriteSteps } from '../admin/adopt/write-steps.js';
import { withNodeConnection } from '../admin/cluster-connection.js';
import { type Address, formatAddress, isWildcard, parseAddress } from '../base/address.js';
import { systemClock } from '../base/clock.js';
import { ConfigError, getErrorMessage, OperatorError } from '../base/errors.js';
import { packageRoot } from '../base/package-root.js';
import type { Login } from '../config/cluster-config.js';
import { readPasswordFile } from '../config/setting-files.js';
import { parseSettings } from '../config/settings.js';
import { SelectSession } from '../select-only/session.js';
import { homeBucket } from '../shards/bucket-router.js';
import { adoptFiles, createNoTableError } from './adopt-files.js';
import type { CommandArguments } from './command-arguments.js';
import { readEnvironment } from './environment-file.js';
import { exitCodes } from './exit-codes.js';
import { readOrReport, type Shutdown } from './run-command.js';

/** The time to survey one node: five requests for each of hundreds of spaces, over a slow network. */
const surveyTimeoutMs = 60_000;

/**
 * `employee-gateway adopt`: surveys a Tarantool cluster that was set up without the gateway, and prints a config.yaml that serves
 * its spaces. A report of what works, and of the steps that would allow writes, goes to the standard error.
 */
export async function runAdoptCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  const folder = args.getValue('--files');
  if (folder !== undefined) return printConfigForFiles(folder, args, signal);

  const addresses = await readOrReport(() => parseAddresses(args.operands));
  if (addresses === null) return exitCodes.invalidUsage;
  const login = await readOrReport(() => readLogin(args));
  if (login === null) return exitCodes.invalidUsage;

  const { user } = login;
  const surveyedNodes = await surveyNodes(addresses, login);
  const layout = inferClusterLayout(surveyedNodes, user);
  const spaces = await surveyReplicaSets(layout, login);
  assertNoShardMissing(layout, { spaces, user });

  const nodes = layout.replicaSets.flatMap((replicaSet) => replicaSet.nodes);
  const proposal = proposeDeclaration(spaces, { user, ...layout });
  const adoption = { user, nodes, ...layout, ...proposal };
  process.stderr.write(`${renderAdoptionReport(adoption, spaces)}\n`);
  // `entries` has the proposed entry of config.yaml for each space that can be served.
  if (adoption.entries.size === 0) throw new OperatorError('No space can be served', []);

  process.stderr.write(`${renderWriteSteps(adoption, spaces)}\n\n`);
  process.stdout.write(renderConfig(adoption));
  return exitCodes.success;
}

/** `adopt --files`: prints a config.yaml with a space for each file of the folder. */
async function printConfigForFiles(
  folder: string,
  args: CommandArguments,
  signal: AbortSignal,
): Promise<number> {
  if (args.operands.length > 0) {
    process.stderr.write('error: give either the addresses of nodes, or --files with one folder\n');
    return exitCodes.invalidUsage;
  }

  const { configText, report, importAdvice } = await adoptFiles(folder, args, signal);
  process.stderr.write(`${report}\n\n`);
  if (configText === null) throw createNoTableError(folder);

  process.stderr.write(`When these spaces are served, import the files with:\n${importAdvice}\n\n`);
  process.stdout.write(configText);
  return exitCodes.success;
}

/** Returns each node once, even if several addresses lead to it. A node without a unique name gets a generated name. */
async function surveyNodes(addresses: readonly Address[], login: Login): Promise<readonly SurveyedNode[]> {
  const nodes: SurveyedNode[] = [];
  for (const address of addresses) {
    const info = await queryNode(address, login, readNodeInfo);
    const isDuplicate = nodes.some(({ uuid }) => uuid === info.uuid);
    if (isDuplicate) continue;

    const isNameTaken = nodes.some(({ name }) => name === info.name);
    const uniqueName = isNameTaken ? null : info.name;
    nodes.push({ ...info, ...address, name: uniqueName ?? `node-${nodes.length + 1}` });
  }
  return nodes;
}

async function readNodeInfo(session: SelectSession) {
  const info = await session.readNodeInfo();
  const storage = await surveyStorage(session);
  return { ...info, storage };
}

/**
 * Reads the spaces from one node of each replica set, preferably a writable node, and merges the results. The first result is from the
 * home shard.
 */
async function surveyReplicaSets(
  { replicaSets }: ClusterLayout,
  login: Login,
): Promise<readonly SurveyedSpace[]> {
  const representatives = replicaSets
    .map(({ nodes }) => nodes.find(({ isWritable }) => isWritable) ?? nodes[0])
    .filter((node) => node !== undefined);
  const homeFirst = representatives.toSorted((a, b) => Number(isInHomeShard(b)) - Number(isInHomeShard(a)));
  const surveys = await Promise.all(homeFirst.map((node) => queryNode(node, login, surveySpaces)));
  return mergeSurveys(surveys);
}

function isInHomeShard({ storage }: SurveyedNode): boolean {
  return storage?.buckets.has(homeBucket) ?? false;
}

/** @throws ConfigError */
function parseAddresses(operands: readonly string[]): readonly Address[] {
  if (operands.length === 0)
    throw new ConfigError('Missing address', ['give HOST:PORT of each node, or --files FOLDER']);

  return operands.map((operand, index) => {
    // The message has the position of the operand, because its text can contain a password.
    const title = `Invalid address ${index + 1}`;
    const addressOrProblem = parseAddress(operand);
    if (typeof addressOrProblem === 'string') throw new ConfigError(title, [addressOrProblem]);
    if (isWildcard(addressOrProblem)) throw new ConfigError(title, ['it has no host: give HOST:PORT']);
    return addressOrProblem;
  });
}

/** Takes the login from the options, or else from the settings. Rejects with ConfigError. */
async function readLogin(args: CommandArguments): Promise<Login> {
  const environment = await readEnvironment(args.environmentFile);
  const settings = parseSettings(environment, { cwd: process.cwd(), packageRoot });

  const user = args.getValue('--user') ?? settings.tarantoolUser;
  const passwordFile = args.getValue('--password-file') ?? settings.tarantoolPasswordFile;
  const password = passwordFile === null ? settings.tarantoolPassword : await readPasswordFile(passwordFile);
  if (password !== null) return { user, password };
  // `guest` is Tarantool's user for connections without a login, and has no password.
  if (user === 'guest') return { user, password: '' };

  throw new ConfigError(`No password for user ${JSON.stringify(user)}`, [
    'give --user and --password-file, or set TARANTOOL_USER and TARANTOOL_PASSWORD; without a login, give --user guest',
  ]);
}

/** Runs `query` over a new connection to one node. Rejects with OperatorError. */
async function queryNode<T>(
  address: Address,
  login: Login,
  query: (session: SelectSession) => Promise<T>,
): Promise<T> {
  const name = formatAddress(address);
  try {
    return await withNodeConnection({ ...address, name }, login, (node) => {
      const deadlineAt = systemClock.now() + surveyTimeoutMs;
      return query(new SelectSession(node, deadlineAt));
    });
  } catch (cause) {
    const title = `Cannot read ${name} as user ${JSON.stringify(login.user)}`;
    throw new OperatorError(title, [getErrorMessage(cause)], { cause });
  }
}

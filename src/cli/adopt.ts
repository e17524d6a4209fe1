import { type Address, formatAddress, isWildcard, parseAddress } from '../base/address.js';
import { renderConfig } from '../admin/adopt/config-text.js';
import { propose } from '../admin/adopt/proposal.js';
import { renderReport } from '../admin/adopt/report.js';
import { assertComplete, type Layout, layoutOf, surveyStorage } from '../admin/adopt/shards.js';
import { mergeSurveys, type SurveyedNode, type SurveyedSpace, surveySpaces } from '../admin/adopt/survey.js';
import { renderWriteSteps } from '../admin/adopt/write-steps.js';
import { systemClock } from '../base/clock.js';
import type { Login } from '../config/cluster-config.js';
import { readPasswordFile } from '../config/setting-files.js';
import { parseSettings } from '../config/settings.js';
import { ConfigError, messageOf, OperatorError } from '../base/errors.js';
import { packageRoot } from '../base/package-root.js';
import { Session } from '../select-only/session.js';
import { homeBucket } from '../shards/bucket-router.js';
import { connect } from '../admin/checks/cluster-facts.js';
import { readEnvironment } from './environment-file.js';
import { readOrReport } from './run-command.js';
import { environmentFileOf, valueOf, type Arguments } from './command.js';

/** For one node: five requests for each of hundreds of spaces, over a slow network. */
const timeoutMs = 60_000;

/** `employee-gateway adopt`: prints a config.yaml, and a report on the standard error. Resolves to the exit code. */
export async function adopt(args: Arguments): Promise<number> {
  const given = await readOrReport(async () => ({
    addresses: parseAddresses(args),
    login: await readLogin(args),
  }));
  if (given === null) return 2;
  const { addresses, login } = given;
  const { user } = login;
  const layout = layoutOf(await surveyNodes(addresses, login), user);
  const spaces = await surveyReplicaSets(layout, login);
  assertComplete(layout, { spaces, user });
  const nodes = layout.replicaSets.flatMap((each) => each.nodes);
  const findings = { user, nodes, ...layout, ...propose(spaces, { user, ...layout }) };
  process.stderr.write(`${renderReport(findings, spaces)}\n`);
  if (findings.entries.size === 0) throw new OperatorError('No space can be served', []);
  process.stderr.write(`${await renderWriteSteps(findings, spaces)}\n\n`);
  process.stdout.write(renderConfig(findings));
  return 0;
}

async function surveyNodes(addresses: readonly Address[], login: Login): Promise<readonly SurveyedNode[]> {
  const nodes: SurveyedNode[] = [];
  for (const address of addresses) {
    const info = await ask(address, login, async (session) => ({
      ...(await session.info()),
      storage: await surveyStorage(session),
    }));
    if (nodes.some(({ uuid }) => uuid === info.uuid)) continue;
    const own = nodes.some(({ name }) => name === info.name) ? null : info.name;
    nodes.push({ ...info, ...address, name: own ?? `node-${nodes.length + 1}` });
  }
  return nodes;
}

const isHome = ({ storage }: SurveyedNode): number => Number(storage?.buckets.has(homeBucket));

async function surveyReplicaSets({ replicaSets }: Layout, login: Login): Promise<readonly SurveyedSpace[]> {
  const masters = replicaSets.flatMap(
    ({ nodes }) => nodes.find(({ isWritable }) => isWritable) ?? nodes.slice(0, 1),
  );
  const homeFirst = masters.toSorted((a, b) => isHome(b) - isHome(a));
  return mergeSurveys(await Promise.all(homeFirst.map((node) => ask(node, login, surveySpaces))));
}

function parseAddresses({ operands }: Arguments): readonly [Address, ...Address[]] {
  const [first, ...others] = operands.map((text, at) => {
    const address = parseAddress(text);
    if (typeof address !== 'string' && !isWildcard(address)) return address;
    // The text can contain a password.
    throw new ConfigError(`Invalid address ${at + 1}`, [
      typeof address === 'string' ? address : 'it has no host: give HOST:PORT',
    ]);
  });
  if (first === undefined) throw new ConfigError('Missing address', ['give HOST:PORT of each node']);
  return [first, ...others];
}

async function readLogin(args: Arguments): Promise<Login> {
  const settings = parseSettings(await readEnvironment(environmentFileOf(args)), {
    cwd: process.cwd(),
    packageRoot,
  });
  const user = valueOf(args, '--user') ?? settings.tarantoolUser;
  const passwordFile = valueOf(args, '--password-file') ?? settings.tarantoolPasswordFile;
  const password = passwordFile === null ? settings.tarantoolPassword : await readPasswordFile(passwordFile);
  if (password !== null || user === 'guest') return { user, password: password ?? '' };
  throw new ConfigError(`No password for user ${JSON.stringify(user)}`, [
    'give --user and --password-file, or set TARANTOOL_USER and TARANTOOL_PASSWORD; without a login, give --user guest',
  ]);
}

/** Rejects with OperatorError. */
async function ask<T>(
  address: Address,
  login: Login,
  question: (session: Session) => Promise<T>,
): Promise<T> {
  const name = formatAddress(address);
  const { node, failure } = await connect({ ...address, name }, { login, clock: systemClock });
  try {
    if (failure !== null) throw failure;
    return await question(new Session(node, systemClock.now() + timeoutMs));
  } catch (cause) {
    throw new OperatorError(`Cannot read ${name} as user ${JSON.stringify(login.user)}`, [messageOf(cause)], {
      cause,
    });
  } finally {
    node.stop();
  }
}

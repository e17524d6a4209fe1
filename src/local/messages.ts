/* The messages that `npm start` prints about the Tarantool nodes that it runs on this machine. */
import { formatAddress, type Address } from '../base/address.js';
import { OperatorError } from '../base/errors.js';
import { pageNames, type PageName } from '../http/pages/page-names.js';
import { isElection } from '../leadership/elections.js';
import type { ErrorLine } from '../observability/log.js';
import { describeLossCause, type LeadershipEvent, type ReplicaSetView } from '../replicaset/view.js';
import { describeSicknessReason } from '../tarantool/health-text.js';
import { type ReportedDeclarationProblem, describeDeclarationProblem } from '../tarantool/node-status.js';
import { needsRelease, stoppedBuildAdvice } from '../tarantool/rebuild-progress.js';
import { type Paint, alignColumns } from '../base/terminal.js';
import type { ExitedNode } from './local-nodes.js';
import type { NodeExit } from './node-process.js';
import type { TarantoolBinary } from '../node-setup/tarantool-binary.js';

/** The last known state of a replica set, with the name under which the output shows it. */
export interface NamedShardView extends ReplicaSetView {
  /** The name of the shard; null unless the cluster is sharded. */
  readonly shard: string | null;
}

/** The state of a cluster that has just started. */
export interface StartupSummary {
  /** The URL of the gateway; null if the nodes run alone. */
  readonly url: string | null;
  /** The pages that the gateway serves. Default: all. */
  readonly pages?: readonly PageName[];
  readonly metricsAddress?: Address | null;
  readonly views: readonly NamedShardView[];
  /** Process ids by node. */
  readonly pids: ReadonlyMap<string, number>;
  readonly tarantool: TarantoolBinary;
  readonly dataDir: string;
  /** The time from entering the command until the cluster was ready. */
  readonly seconds: number;
}

const pageLinks: Readonly<Record<PageName, { readonly title: string; readonly path: string }>> = {
  console: { title: 'Console', path: '/' },
  graphiql: { title: 'GraphiQL', path: '/graphiql' },
  playground: { title: 'Playground', path: '/playground' },
};

/** One line of the summary. A row with an empty heading continues the row above it. */
interface SummaryRow {
  readonly heading: string;
  readonly text: string;
}

/** Returns the output of `npm start` when the cluster is ready. `paint` adds terminal colors. */
export function renderStartupSummary(summary: StartupSummary, paint: Paint): string {
  const { url, pages = pageNames, metricsAddress = null, views, pids, tarantool, dataDir, seconds } = summary;
  const gatewayRows =
    url === null ? [] : [...describeGateway(url, pages), ...describeMetrics(metricsAddress)];
  const rows = [
    ...gatewayRows,
    ...describeNodes(views, pids),
    describeLeaders(views),
    { heading: 'Tarantool', text: describeTarantool(tarantool) },
    { heading: 'Data', text: dataDir },
  ];

  return [
    paint('green', `Ready after ${seconds.toFixed(1)} s`),
    '',
    ...renderRows(rows, paint),
    '',
    `Ctrl-C stops everything; the data stays in ${dataDir}`,
  ].join('\n');
}

/** Makes the headings bold only after the alignment, because escape codes would count as width. */
function renderRows(rows: readonly SummaryRow[], paint: Paint): string[] {
  const lines = alignColumns(rows.map(({ heading, text }) => [heading, text]));
  return lines.map((line, index) => {
    const heading = rows[index]?.heading ?? '';
    const boldHeading = heading === '' ? '' : paint('bold', heading);
    return `  ${boldHeading}${line.slice(heading.length)}`;
  });
}

function describeGateway(url: string, servedPages: readonly PageName[]): SummaryRow[] {
  return [
    ...describePages(url, servedPages),
    { heading: 'GraphQL', text: `${url}/graphql` },
    { heading: 'WebSocket', text: `${url.replace('http', 'ws')}/graphql` },
    { heading: 'Readiness', text: `${url}/readyz` },
  ];
}

const describeMetrics = (address: Address | null): SummaryRow[] =>
  address === null ? [] : [{ heading: 'Metrics', text: `http://${formatAddress(address)}/metrics` }];

/** Returns a row for each web page: its URL, or the settings that turn it on. */
function describePages(url: string, servedPages: readonly PageName[]): SummaryRow[] {
  if (servedPages.length === 0) {
    const text = 'off: for the console, GraphiQL and Playground, set WEB_UIS=on and INTROSPECTION=on';
    return [{ heading: 'Pages', text }];
  }
  return pageNames.map((name) => {
    const { title, path } = pageLinks[name];
    const text = servedPages.includes(name) ? url + path : `off: add ${name} to WEB_UIS`;
    return { heading: title, text };
  });
}

/** Returns a row for each node. Only the first node of each shard has a heading. */
function describeNodes(views: readonly NamedShardView[], pids: StartupSummary['pids']): SummaryRow[] {
  const headings: string[] = [];
  const table: string[][] = [];
  for (const { shard, nodes, leader } of views) {
    const shardHeading = shard ?? 'Nodes';
    for (const [index, { name, uri, status }] of nodes.entries()) {
      const reportedRole = status?.role ?? 'starting';
      const role = name === leader ? 'leader' : reportedRole;
      const processText = pids.has(name) ? `process ${pids.get(name)}` : 'not running';
      headings.push(index === 0 ? shardHeading : '');
      table.push([name, uri, role, processText]);
    }
  }
  return alignColumns(table).map((text, index) => ({ heading: headings[index] ?? '', text }));
}

function describeLeaders(views: readonly NamedShardView[]): SummaryRow {
  const leaders = views.map(({ leader, term }) => (leader === null ? 'none' : `${leader}, term ${term}`));
  return { heading: views.length === 1 ? 'Leader' : 'Leaders', text: leaders.join('; ') };
}

function describeTarantool({ engine, version, path }: TarantoolBinary): string {
  const warning = engine === 'tarantool3' ? '' : ', for development only: use Tarantool 3 in production';
  return `${version} (${path})${warning}`;
}

/** Lists the problems that keep the spaces from matching config.yaml. For an empty list, says that the problems are solved. */
export function describeDeclarationProblems(
  problems: readonly ReportedDeclarationProblem[],
  configPath: string,
): string {
  if (problems.length === 0) return `The spaces in ${configPath} have no problems any more`;
  const hasStoppedBuild = problems.some(({ message }) => needsRelease(message));
  return [
    `The spaces in ${configPath} have problems. Everything else works.`,
    ...problems.map((problem) => `  - ${describeDeclarationProblem(problem)}`),
    hasStoppedBuild
      ? `Change the declaration, or ${stoppedBuildAdvice}`
      : 'Change the declaration, or correct any rows that are named: the leader then continues by itself',
  ].join('\n');
}

/**
 * True if a node ended by an error, as Tarantool 3 does when its disk is full: such a node is restarted. A killed node stays
 * down, so that the user can try out a failover.
 */
export const hasExitedWithError = ({ exit }: ExitedNode): boolean => exit.signal === null && exit.code !== 0;

export function describeNodeExit(node: ExitedNode, launcherPid: number): string {
  const { process, exit } = node;
  const nextStep = hasExitedWithError(node) ? 'Restarting it' : `To restart it: kill -USR2 ${launcherPid}`;
  return `${process.name} (process ${process.pid}) ${describeExit(exit)}. ${nextStep}`;
}

const describeExit = ({ code, signal }: NodeExit): string =>
  signal === null ? `exited with code ${code}` : `was ended by ${signal}`;

/** Builds the error for a node that has exited during the start, with the end of its log. */
export async function createNodeExitError({ process, exit }: ExitedNode): Promise<OperatorError> {
  const failure = `${process.name} ${describeExit(exit)} during the start`;
  const logLines = await process.lastLogLines().catch(() => '');
  if (logLines === '') return new OperatorError(`${failure} and logged nothing`, []);

  const indentedLines = logLines.replace(/^/gm, '    ');
  return new OperatorError(`${failure}. Last lines of ${process.logPath}:\n${indentedLines}`, []);
}

/** Matches a line of a stack trace that points into a package or into Node itself. */
const libraryFramePattern = /^ +at .*(?:node_modules\/|node:)/;

/** Returns the lines of a stack trace, without the frames in packages or in Node. */
export function listProjectStackLines(stack: string | undefined): readonly string[] {
  const lines = stack?.split('\n') ?? [];
  return lines.filter((line) => !libraryFramePattern.test(line));
}

export function describeLoggedError({ msg, err }: ErrorLine, logPath: string): string {
  const lines = [`${msg} (see ${logPath})`, ...listProjectStackLines(err?.stack)];
  return lines.join('\n  ');
}

/** Describes the loss of a leader, an election, or a new connection to the same leader. `history` must include `event`. */
export function describeLeadershipChange(
  event: LeadershipEvent,
  history: readonly LeadershipEvent[],
): string {
  const { kind, leader, previousLeader, term, leaderlessMs, via } = event;
  const explanation = explainLeadershipChange(event);
  if (kind === 'LOST') return `Lost leader ${previousLeader}: it ${explanation}`;

  const cause = explanation === null ? '' : `: ${previousLeader} ${explanation}`;
  // `via` is a node that relays the gateway's calls to the leader.
  const detour = via === undefined ? '' : `, reached through ${via}`;
  const outage = leaderlessMs === null ? '' : `, after ${leaderlessMs} ms without a leader`;
  if (isElection(event, history)) return `New leader ${leader}, term ${term}${detour}${outage}${cause}`;

  const route = via === undefined ? ', reached directly' : detour;
  // `leaderlessMs` is 0 if only the route has changed, which is no outage.
  const nonzeroOutage = leaderlessMs === 0 ? '' : outage;
  return `Same leader ${leader}, term ${term}${route}${nonzeroOutage}`;
}

/** Returns a phrase that completes "The previous leader …"; null for the first leader, and for a new route. */
function explainLeadershipChange({ cause, reason }: LeadershipEvent): string | null {
  if (reason !== undefined) return `resigned because of ${describeSicknessReason(reason)}`;
  return cause === undefined ? null : describeLossCause(cause);
}

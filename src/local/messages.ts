import { OperatorError } from '../base/errors.js';
import { pageNames, type PageName } from '../http/pages/page-names.js';
import { isElection } from '../leadership/elections.js';
import type { ErrorLine } from '../observability/log.js';
import type { LeadershipEvent, ReplicaSetView } from '../replicaset/view.js';
import { describeSicknessReason } from '../tarantool/health-text.js';
import { type DeclarationProblem, describeDeclarationProblem } from '../tarantool/node-status.js';
import { type Paint, alignColumns } from '../base/terminal.js';
import type { ExitedNode } from './local-nodes.js';
import type { NodeExit } from './node-process.js';
import type { TarantoolBinary } from '../node-setup/tarantool-binary.js';

export interface NamedView extends ReplicaSetView {
  /** Null without sharding. */
  readonly shard: string | null;
}

/** The state of a cluster that has just started. */
export interface Summary {
  /** The URL of the gateway; null without one. */
  readonly url: string | null;
  /** The pages that the gateway serves. Default: all. */
  readonly pages?: readonly PageName[];
  readonly views: readonly NamedView[];
  /** Process ids by node. */
  readonly pids: ReadonlyMap<string, number>;
  readonly tarantool: TarantoolBinary;
  readonly dataDir: string;
  /** From the command to the first response. */
  readonly seconds: number;
}

const pageLinks: Readonly<Record<PageName, { readonly title: string; readonly path: string }>> = {
  console: { title: 'Console', path: '/' },
  graphiql: { title: 'GraphiQL', path: '/graphiql' },
  playground: { title: 'Playground', path: '/playground' },
};

/** A row for each page: its URL, or the settings that turn it on. */
function describePages(url: string, served: readonly PageName[]): string[][] {
  const settings = 'set WEB_UIS=on and INTROSPECTION=on';
  if (served.length === 0) return [['Pages', `off: for the console, GraphiQL and Playground, ${settings}`]];
  return pageNames.map((name) => {
    const { title, path } = pageLinks[name];
    return [title, served.includes(name) ? url + path : `off: add ${name} to WEB_UIS`];
  });
}

/** The output of `npm start` when the cluster is ready. */
export function renderSummary(
  { url, pages = pageNames, views, pids, tarantool, dataDir, seconds }: Summary,
  paint: Paint,
): string {
  const rows = [
    ...(url === null
      ? []
      : [
          ...describePages(url, pages),
          ['GraphQL', `${url}/graphql`],
          ['WebSocket', `${url.replace('http', 'ws')}/graphql`],
          ['Readiness', `${url}/readyz`],
        ]),
    ...describeNodes(views, pids),
    ['Tarantool', describeTarantool(tarantool)],
    ['Data', dataDir],
  ];
  const lines = alignColumns(rows).map((line, index) => {
    const heading = rows[index]?.[0] ?? '';
    return `  ${heading === '' ? '' : paint('bold', heading)}${line.slice(heading.length)}`;
  });
  return [
    paint('green', `Ready after ${seconds.toFixed(1)} s`),
    '',
    ...lines,
    '',
    `Ctrl-C stops everything; the data stays in ${dataDir}`,
  ].join('\n');
}

function describeNodes(views: Summary['views'], pids: Summary['pids']): string[][] {
  const lines = alignColumns(
    views.flatMap(({ nodes, leader }) =>
      nodes.map(({ name, uri, status }) => [
        name,
        uri,
        name === leader ? 'leader' : (status?.role ?? 'starting'),
        pids.has(name) ? `process ${pids.get(name)}` : 'not running',
      ]),
    ),
  );
  const headings = views.flatMap(({ shard, nodes }) =>
    nodes.map((_, index) => (index === 0 ? (shard ?? 'Nodes') : '')),
  );
  const leaders = views.map(({ leader, term }) => (leader === null ? 'none' : `${leader}, term ${term}`));
  return [
    ...lines.map((line, index) => [headings[index] ?? '', line]),
    [views.length === 1 ? 'Leader' : 'Leaders', leaders.join('; ')],
  ];
}

/** For a start, and for each change afterwards. */
export function describeDeclarationProblems(
  problems: readonly DeclarationProblem[],
  configPath: string,
): string {
  if (problems.length === 0) return `The spaces in ${configPath} have no problems any more`;
  return [
    `Problems of the spaces in ${configPath}; everything else works:`,
    ...problems.map((problem) => `  - ${describeDeclarationProblem(problem)}`),
    'Change the declaration, or correct any rows that are named: the leader then continues by itself',
  ].join('\n');
}

const describeTarantool = ({ engine, version, path }: TarantoolBinary): string =>
  `${version} (${path})${engine === 'tarantool3' ? '' : ', for development only: use Tarantool 3 in production'}`;

/**
 * True if a node ended by an error, as Tarantool 3 does when its disk is full: such a node is restarted. A killed node stays
 * down, so that a failover can be tried.
 */
export const hasFailed = ({ exit }: ExitedNode): boolean => exit.signal === null && exit.code !== 0;

export function describeNodeExit(node: ExitedNode, launcherPid: number): string {
  const { process, exit } = node;
  const next = hasFailed(node) ? 'Restarting it' : `To restart it: kill -USR2 ${launcherPid}`;
  return `${process.name} (process ${process.pid}) ${describeExit(exit)}. ${next}`;
}

const describeExit = ({ code, signal }: NodeExit): string =>
  signal === null ? `exited with code ${code}` : `was ended by ${signal}`;

export async function describeFailedNode({
  process: { name, logPath, lastLogLines },
  exit,
}: ExitedNode): Promise<OperatorError> {
  const lines = await lastLogLines().catch(() => '');
  const log =
    lines === '' ? ' and logged nothing' : `. Last lines of ${logPath}:\n${lines.replace(/^/gm, '    ')}`;
  return new OperatorError(`${name} ${describeExit(exit)} during the start${log}`, []);
}

/** With the places in the project's own files, but not those in packages or in Node. */
export const stackInProject = (stack: string | undefined): readonly string[] =>
  stack?.split('\n').filter((line) => !/^ +at .*(?:node_modules\/|node:)/.test(line)) ?? [];

export const describeLoggedError = ({ msg, err }: ErrorLine, logPath: string): string =>
  [`${msg} (see ${logPath})`, ...stackInProject(err?.stack)].join('\n  ');

/** `history` is the one that has the event. */
export function describeLeadershipChange(
  event: LeadershipEvent,
  history: readonly LeadershipEvent[],
): string {
  const { kind, leader, previousLeader, term, leaderlessMs, reason, via } = event;
  const cause = reason === undefined ? '' : `; ${previousLeader} had ${describeSicknessReason(reason)}`;
  if (kind === 'LOST') return `Lost leader ${previousLeader}${cause}`;
  const way = via === undefined ? '' : `, reached through ${via}`;
  const pause = leaderlessMs === null ? '' : `, after ${leaderlessMs} ms without a leader`;
  if (isElection(event, history)) return `New leader ${leader}, term ${term}${way}${pause}${cause}`;
  return `Same leader ${leader}, term ${term}${way || ', reached directly'}${leaderlessMs === 0 ? '' : pause}`;
}

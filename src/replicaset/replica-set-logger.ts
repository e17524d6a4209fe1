import { isPlannedCause } from '../observability/cluster-source.js';
import type { Log } from '../observability/log.js';
import { describeObstacle, describeResignation, describeSicknessReason } from '../tarantool/health-text.js';
import { type ReportedDeclarationProblem, describeDeclarationProblem } from '../tarantool/node-status.js';
import { claimsToLead } from './leadership.js';
import { hasLeaderChanged } from './leadership-events.js';
import { describeLossCause, type LeadershipEvent, type NodeView, type ReplicaSetView } from './view.js';

/** Two consecutive snapshots of a replica set. `events` is empty unless the leader, or the route to it, has changed. */
interface ViewChange {
  readonly before: ReplicaSetView;
  readonly after: ReplicaSetView;
  readonly events: readonly LeadershipEvent[];
}

/**
 * Logs what has changed between two snapshots of a replica set: its leader, its members, their reachability and health, and the
 * parts of the space declarations that the nodes cannot apply. A sick node runs, but is too slow to lead, so a sick leader resigns.
 */
export class ReplicaSetLogger {
  readonly #log: Log;
  /** True if the last event was the loss of a leader, and its resignation was logged with that event. */
  #hasLoggedResignation = false;

  constructor(log: Log) {
    this.#log = log;
  }

  log({ before, after, events }: ViewChange): void {
    logNodeChanges(this.#log, before.nodes, after.nodes);
    if (after.declarationProblems !== before.declarationProblems) {
      logDeclarationProblems(this.#log, after.declarationProblems ?? []);
    }
    // The term falls only if the nodes have lost their election history.
    const wereNodesReplaced = after.term < before.term;
    if (wereNodesReplaced) logReplacement(this.#log, before, after);
    logRouteChanges(this.#log, before, after);

    // A change of the route is logged above.
    const isRouteChange = after.leader !== null && !hasLeaderChanged(before, after);
    for (const event of isRouteChange ? [] : events) {
      logLeadership(this.#log, event);
      this.#logResignation(event);
    }

    if (after.state === 'split' && before.state !== 'split') logConflictingLeaders(this.#log, after);
  }

  /** Logs a resignation once: with the loss of the leader, or with the next election if the reason was not known before. */
  #logResignation({ kind, previousLeader, reason }: LeadershipEvent): void {
    const hasResigned = previousLeader !== null && reason !== undefined;
    if (hasResigned && !this.#hasLoggedResignation) {
      const message = describeResignation({ leader: previousLeader, reason });
      this.#log.warn({ node: previousLeader, reason }, message);
    }
    this.#hasLoggedResignation = hasResigned && kind === 'LOST';
  }
}

function logReplacement(log: Log, before: ReplicaSetView, after: ReplicaSetView): void {
  log.warn(
    { term: after.term, previousTerm: before.term },
    `The nodes now form a different replica set, for example after a restore: starting over in term ${after.term}`,
  );
}

function logConflictingLeaders(log: Log, { nodes, term }: ReplicaSetView): void {
  const reachableNodes = nodes.filter(({ reach }) => reach === 'reachable');
  const claimants = reachableNodes.filter(({ status }) => status?.term === term && claimsToLead(status));
  const details = { term, nodes: claimants.map((node) => node.name) };
  log.error(details, `Two nodes report that they lead term ${term}: neither is used until the term rises`);
}

/** Logs that a detour begins, changes or ends. On a detour, the gateway reaches a node through the node `via`. */
function logRouteChanges(log: Log, before: ReplicaSetView, after: ReplicaSetView): void {
  for (const { name: node, reach, via } of after.nodes) {
    const previousVia = before.nodes.find(({ name }) => name === node)?.via;
    if (via === previousVia || reach !== 'reachable') continue;
    if (via === undefined) log.info({ node }, `${node} is reached directly again`);
    else log.warn({ node, via }, `${node} is not reachable directly: using a detour through ${via}`);
  }
}

function logNodeChanges(log: Log, before: readonly NodeView[], after: readonly NodeView[]): void {
  for (const { name, uri } of before) {
    const isStillMember = after.some((node) => node.name === name && node.uri === uri);
    if (!isStillMember) log.info({ node: name }, `Node removed: ${name} at ${uri}`);
  }

  for (const node of after) {
    const { name, uri } = node;
    const oldNode = before.find((candidate) => candidate.name === name && candidate.uri === uri);
    if (oldNode === undefined) log.info({ node: name }, `Node added: ${name} at ${uri}`);
    else logReachability(log, oldNode, node);
    logSickness(log, oldNode, node);
  }
}

function logReachability(
  log: Log,
  before: NodeView,
  { name, reach, problem, refusesPassword }: NodeView,
): void {
  if (reach === before.reach && refusesPassword === before.refusesPassword) return;
  if (reach === 'reachable') log.info({ node: name }, `${name} is reachable`);
  else if (refusesPassword === true) log.warn({ node: name, problem }, `${name}: password refused`);
  else log.warn({ node: name, problem }, `${name} is unreachable`);
}

function logSickness(log: Log, before: NodeView | undefined, { name, status }: NodeView): void {
  const oldSickness = before?.status?.health?.sickness;
  const sickness = status?.health?.sickness;
  const isUnchanged =
    sickness?.reason === oldSickness?.reason && sickness?.obstacle === oldSickness?.obstacle;
  if (isUnchanged) return;

  if (sickness == null) {
    log.info({ node: name }, `${name} is healthy again`);
    return;
  }

  // An obstacle is what keeps a sick leader from resigning.
  const { reason, obstacle } = sickness;
  const text = `${name} is sick: it has ${describeSicknessReason(reason)}`;
  if (obstacle === null) {
    log.warn({ node: name, reason }, text);
  } else {
    const message = `${text}, but stays the leader: ${describeObstacle(obstacle)}`;
    log.warn({ node: name, reason, obstacle }, message);
  }
}

function logDeclarationProblems(log: Log, declarationProblems: readonly ReportedDeclarationProblem[]): void {
  if (declarationProblems.length === 0) {
    log.info({}, 'The declared spaces have no problems any more');
    return;
  }
  const list = declarationProblems.map(describeDeclarationProblem).join('; ');
  log.warn({ declarationProblems }, `Problems of the declared spaces: ${list}`);
}

function logLeadership(log: Log, event: LeadershipEvent): void {
  const { leader, previousLeader, term, leaderlessMs, cause } = event;
  const details = { term, leader, previousLeader, cause: cause ?? null, leaderlessMs };
  if (cause === undefined) {
    log.info(details, `New leader ${leader} in term ${term}`);
  } else if (leader === null) {
    const level = isPlannedCause(cause) ? 'info' : 'warn';
    log[level](details, `Lost leader ${previousLeader} of term ${term}: it ${describeLossCause(cause)}`);
  } else {
    const explanation = `after ${leaderlessMs} ms without a leader: ${previousLeader} ${describeLossCause(cause)}`;
    log.info(details, `New leader ${leader} in term ${term}, ${explanation}`);
  }
}

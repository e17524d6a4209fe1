import type { Log } from '../observability/log.js';
import { describeObstacle, describeResignation, describeSicknessReason } from '../tarantool/health-text.js';
import { type DeclarationProblem, describeDeclarationProblem } from '../tarantool/node-status.js';
import { claimsToLead } from './leadership.js';
import { describeUnreachable, type LeadershipEvent, type NodeView, type ReplicaSetView } from './view.js';

interface ViewChange {
  readonly before: ReplicaSetView;
  readonly after: ReplicaSetView;
  readonly event: LeadershipEvent | null;
}

/**
 * Logs a line for each lost and each elected leader, with term, cause and leaderless time; for each node that becomes reachable,
 * unreachable, sick, healthy, a member or no member; for conflicting leaders; and for each change of the problems of the declared spaces.
 */
export class ReplicaSetLogger {
  readonly #log: Log;
  /** Why the last leader was lost. */
  #cause: string | null = null;
  /** True if the last event was a loss that had its reason. */
  #hasLoggedResignation = false;

  constructor(log: Log) {
    this.#log = log;
  }

  log({ before, after, event }: ViewChange): void {
    logNodes(this.#log, before.nodes, after.nodes);
    if (after.declarationProblems !== before.declarationProblems)
      logDeclarationProblems(this.#log, after.declarationProblems ?? []);
    if (after.term < before.term)
      this.#log.warn(
        { term: after.term, previousTerm: before.term },
        `The nodes are another replica set, as after a restore: starting over in term ${after.term}`,
      );
    logRoute(this.#log, before, after);
    const hasSameLeader = after.leader === before.leader && after.term === before.term;
    if (event !== null && !hasSameLeader) {
      this.#cause = explainLoss(before, after) ?? this.#cause;
      logLeadership(this.#log, event, this.#cause);
      this.#logResignation(event);
    }
    if (after.state === 'split' && before.state !== 'split') {
      const claimants = after.nodes.filter(
        ({ reach, status }) => reach === 'reachable' && status?.term === after.term && claimsToLead(status),
      );
      const details = { term: after.term, nodes: claimants.map((node) => node.name) };
      this.#log.error(
        details,
        `Two nodes claim to lead term ${after.term}: neither is used until the term rises`,
      );
    }
  }

  /** Logs a resignation once: with the loss of the leader, or with the next election if the reason was not known before. */
  #logResignation({ kind, previousLeader, reason }: LeadershipEvent): void {
    const hasResigned = previousLeader !== null && reason !== undefined;
    if (hasResigned && !this.#hasLoggedResignation)
      this.#log.warn(
        { node: previousLeader, reason },
        describeResignation({ leader: previousLeader, reason }),
      );
    this.#hasLoggedResignation = hasResigned && kind === 'LOST';
  }
}

/** Why the leader of `before` is not the leader of `after`; null if there was none. */
function explainLoss({ leader }: ReplicaSetView, after: ReplicaSetView): string | null {
  if (leader === null) return null;
  const node = after.nodes.find(({ name }) => name === leader);
  if (node === undefined) return 'removed from the configuration';
  const { reach, status, problem } = node;
  if (reach !== 'reachable' || status === null)
    return `${describeUnreachable(node)}: ${problem ?? 'unknown reason'}`;
  if (after.state === 'split') return 'another node claims to lead the same term';
  if (status.role !== 'leader') return `it is a ${status.role} in term ${status.term}`;
  if (!status.writable) return `read-only: ${status.readOnlyReason ?? 'unknown reason'}`;
  return problem ?? 'another node was elected';
}

/** Logs that a detour begins, takes another relay, or ends. */
function logRoute(log: Log, before: ReplicaSetView, after: ReplicaSetView): void {
  for (const { name: node, reach, via } of after.nodes) {
    const lastVia = before.nodes.find(({ name }) => name === node)?.via;
    if (via === lastVia || reach !== 'reachable') continue;
    if (via === undefined) log.info({ node }, `${node} is reached directly again`);
    else log.warn({ node, via }, `${node} is not reachable directly: using a detour through ${via}`);
  }
}

function logNodes(log: Log, before: readonly NodeView[], after: readonly NodeView[]): void {
  for (const { name, uri } of before) {
    if (!after.some((node) => node.name === name && node.uri === uri))
      log.info({ node: name }, `Node removed: ${name} at ${uri}`);
  }
  for (const node of after) {
    const { name, uri } = node;
    const last = before.find((candidate) => candidate.name === name && candidate.uri === uri);
    if (last === undefined) log.info({ node: name }, `Node added: ${name} at ${uri}`);
    else logReach(log, last, node);
    logSickness(log, last, node);
  }
}

function logReach(log: Log, before: NodeView, { name, reach, problem, refusesPassword }: NodeView): void {
  if (reach === before.reach && refusesPassword === before.refusesPassword) return;
  if (reach === 'reachable') log.info({ node: name }, `${name} is reachable`);
  else if (refusesPassword === true) log.warn({ node: name, problem }, `${name}: password refused`);
  else log.warn({ node: name, problem }, `${name} is unreachable`);
}

function logSickness(log: Log, before: NodeView | undefined, { name, status }: NodeView): void {
  const last = before?.status?.health?.sickness;
  const sickness = status?.health?.sickness;
  if (sickness?.reason === last?.reason && sickness?.obstacle === last?.obstacle) return;
  if (sickness == null) {
    log.info({ node: name }, `${name} is healthy again`);
    return;
  }
  const { reason, obstacle } = sickness;
  const text = `${name} is sick: it has ${describeSicknessReason(reason)}`;
  if (obstacle === null) log.warn({ node: name, reason }, text);
  else
    log.warn(
      { node: name, reason, obstacle },
      `${text}, but stays the leader: ${describeObstacle(obstacle)}`,
    );
}

function logDeclarationProblems(log: Log, declarationProblems: readonly DeclarationProblem[]): void {
  if (declarationProblems.length === 0) {
    log.info({}, 'The declared spaces have no problems any more');
    return;
  }
  const list = declarationProblems.map(describeDeclarationProblem).join('; ');
  log.warn({ declarationProblems }, `Problems of the declared spaces: ${list}`);
}

function logLeadership(
  log: Log,
  { leader, previousLeader, term, leaderlessMs }: LeadershipEvent,
  cause: string | null,
): void {
  const details = { term, leader, previousLeader, cause, leaderlessMs };
  if (leader === null) log.warn(details, `Lost leader ${previousLeader}: ${cause}`);
  else if (cause === null) log.info(details, `New leader ${leader} in term ${term}`);
  else
    log.info(details, `New leader ${leader} in term ${term}, after ${leaderlessMs ?? 0} ms without a leader`);
}

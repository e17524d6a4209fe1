/** A declaration problem is a part of a space's declaration in config.yaml that the nodes cannot apply. */
import {
  type ReportedDeclarationProblem,
  normalizeDeclarationProblems,
  type NodeStatus,
} from '../tarantool/node-status.js';

/** A list of declaration problems, with undefined in place of an empty list. */
type ProblemList = readonly ReportedDeclarationProblem[] | undefined;

/**
 * The time that a new leader gets to look for rows that contradict the declaration. Until then, its list of problems can be
 * incomplete. `npm start` waits equally long for new spaces.
 */
const rowCheckMs = 5_000;

/**
 * Returns the problems that the leader reports. The known problems are kept while there is no leader, and until a new leader has
 * checked the rows, so a failover does not change the list. Returns `known` itself if nothing has changed.
 */
export function reduceDeclarationProblems(
  known: ProblemList,
  leader: Pick<NodeStatus, 'declarationProblems'> | null,
  leadsForMs: number,
): ProblemList {
  if (leader === null) return known;

  const problems = [...(leader.declarationProblems ?? [])];
  if (known !== undefined && leadsForMs < rowCheckMs) {
    const reportedPaths = new Set(problems.map(({ path }) => path));
    const notYetReported = known.filter(({ path }) => !reportedPaths.has(path));
    problems.push(...notYetReported);
  }

  const sortedProblems = normalizeDeclarationProblems(problems);
  const isUnchanged = JSON.stringify(sortedProblems) === JSON.stringify(known);
  return isUnchanged ? known : sortedProblems;
}

/** Returns the problems of the spaces that a request names. */
export function findProblemsForRequest(
  problems: ProblemList,
  request: object,
): readonly ReportedDeclarationProblem[] {
  if (problems === undefined) return [];
  return problems.filter(({ space }) => mentionsSpace(request, space));
}

/** True if `value` has the property `space: name` at any depth. One request can hold several reads or writes, each with a space. */
function mentionsSpace(value: unknown, name: string): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return Object.entries(value).some(([key, child]) => {
    if (key === 'space') return child === name;
    return mentionsSpace(child, name);
  });
}

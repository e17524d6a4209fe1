import { describeDeclarationProblem } from '../../tarantool/node-status.js';
import { nodesCheck } from './cluster-checks.js';
import { type ClusterFacts, namesOf, reachableNodes } from './cluster-facts.js';
import { type Check, error, ok, warning } from './findings.js';

/** For nodes without the role, which tell only whether they are writable, and which spaces they have. */
export const plainChecks: Readonly<Record<string, Check<ClusterFacts>>> = {
  nodes: nodesCheck,
  leader: {
    rule: 'One node is writable.',
    run: (facts) => {
      const writable = reachableNodes(facts).filter(({ status }) => status.writable);
      if (writable.length === 0)
        return error(
          'no node is writable: only reads with consistency REPLICA work',
          'start the master, or add it to CLUSTER_CONFIG',
        );
      return writable.length === 1
        ? ok(`${namesOf(writable)} is writable`)
        : warning(
            `${namesOf(writable)} are writable, and reads go to one of them`,
            'list only nodes that have the same rows',
          );
    },
  },
  schema: {
    rule: 'The user can read the declared spaces, and they have the declared keys and indexes.',
    run: (facts) => {
      const nodes = reachableNodes(facts);
      const problems = nodes
        .flatMap(({ status }) => status.declarationProblems ?? [])
        .map(describeDeclarationProblem);
      if (problems.length === 0 && nodes.length > 0)
        return ok(`${facts.login.user} can read ${namesOf(facts.cluster.spaces)}`);
      return [...new Set(problems)].map((text) => ({ level: 'error', text, fix: null }));
    },
  },
  writes: {
    rule: 'The nodes have the role.',
    run: ({ nodes, login }) =>
      warning(
        'the nodes lack roles.records: the gateway only reads',
        `for writes, follow the steps of employee-gateway adopt --user ${login.user} ${nodes.map(({ uri }) => uri).join(' ')}`,
      ),
  },
};

import { joinItemNames } from '../../config/instances.js';
import { describeDeclarationProblem } from '../../tarantool/node-status.js';
import { type ClusterFacts, listReachableNodes } from './cluster-facts.js';
import { type DeploymentCheck, error, ok, unexamined, warning } from './findings.js';
import { nodesCheck } from './nodes-check.js';

/**
 * The checks of the command `check` in select-only mode. The nodes then tell only whether they are writable, and which spaces they have.
 */
export const selectOnlyChecks: Readonly<Record<string, DeploymentCheck<ClusterFacts>>> = {
  nodes: nodesCheck,
  leader: {
    rule: 'One node is writable.',
    run: (facts) => {
      const writable = listReachableNodes(facts).filter(({ status }) => status.writable);
      if (writable.length === 0)
        return error(
          'no node is writable: only reads with consistency REPLICA work',
          'start the master, or add it to CLUSTER_CONFIG',
        );
      return writable.length === 1
        ? ok(`${joinItemNames(writable)} is writable`)
        : warning(
            `${joinItemNames(writable)} are writable, and reads go to one of them`,
            'list only nodes that have the same rows',
          );
    },
  },
  schema: {
    rule: 'The user can read the declared spaces, and they have the declared keys and indexes.',
    run: (facts) => {
      const nodes = listReachableNodes(facts);
      if (nodes.length === 0) return [];

      const problems = nodes
        .flatMap(({ status }) => status.declarationProblems ?? [])
        .map(describeDeclarationProblem);
      if (problems.length > 0)
        return [...new Set(problems)].map((text) => ({ level: 'error', text, fix: null }));

      const { spaces } = facts.cluster;
      if (spaces.length === 0) return unexamined('no space is declared');
      return ok(`${facts.login.user} can read ${joinItemNames(spaces)}`);
    },
  },
  writes: {
    rule: 'The nodes run the role `roles.records`, which writes require.',
    // Always a warning: these checks run only if the role is missing.
    run: ({ nodes, login }) => {
      const addresses = nodes.map(({ uri }) => uri).join(' ');
      return warning(
        'the nodes lack roles.records: the gateway is in select-only mode',
        `for writes, follow the steps of employee-gateway adopt --user ${login.user} ${addresses}`,
      );
    },
  },
};

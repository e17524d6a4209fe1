import { countLogs, findLogErrors } from '../../testkit/log-errors.js';
import type { Check } from './check.js';

interface Nodes {
  /** Null for the nodes of an operator, whose logs and exits are not known. */
  readonly directory: string | null;
  readonly names: readonly string[];
  /** Nodes that exited without a signal from the run. */
  readonly deaths: readonly string[];
}

export async function checkNodeErrors({ directory, names, deaths }: Nodes): Promise<Check> {
  const { lines, repairs } = await findLogErrors(directory, names);
  const examined = directory === null ? 0 : countLogs(directory, names);
  return {
    name: 'node errors',
    examined,
    basis: `exits and logs of ${examined} nodes${repairs === 0 ? '' : `; ${repairs} repairs by a restart`}`,
    problems: [...deaths, ...lines],
  };
}

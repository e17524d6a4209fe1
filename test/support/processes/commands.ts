import { expect } from 'vitest';
import { run } from '../adopted.js';
import type { TestCluster } from '../cluster.js';

/** Runs `employee-gateway` with the config.yaml of a cluster, and expects its exit code. Resolves to its output. */
export async function operate({ definition }: TestCluster, line: string, code = 0): Promise<string> {
  const result = await run(line.split(' '), { CLUSTER_CONFIG: definition.path });
  expect(result).toEqual({ code, output: result.output });
  return result.output;
}

import type { NodeMemory } from '../../tarantool/node-status.js';
import { type ClusterFacts, diagnosedNodes, groupBy, namesOf, reachableNodes } from './cluster-facts.js';
import { type Check, type Finding, error, ok, warning } from './findings.js';

/** Shares of a limit. The alert NodeMemoryLow fires between the two. */
const memoryWarning = 0.75;
const memoryError = 0.9;
/** Tarantool reserves memory in blocks of this size, and a large row can need a new one. */
const slabBytes = 16 * 2 ** 20;

const percent = (share: number): string => `${Math.ceil(100 * share)} %`;
const mebibytes = (bytes: number): string => `${Math.round(bytes / 2 ** 20).toLocaleString('en-US')} MiB`;

/** Whether the nodes keep their writes, and have room for more. */
export const storageChecks: Readonly<Record<string, Check<ClusterFacts>>> = {
  durability: {
    rule: 'Acknowledged writes survive a power failure of all hosts: `wal.mode: fsync`.',
    run: (facts) =>
      [...groupBy(diagnosedNodes(facts), ({ diagnosis }) => diagnosis.walMode ?? 'unknown')].map(
        ([mode, nodes]) => checkWalMode(mode, namesOf(nodes)),
      ),
  },
  disk: {
    rule: 'Every node has disk space for its next snapshot, and for the logs until then.',
    run: (facts) => {
      const disks = reachableNodes(facts).flatMap(({ name, status: { disk } }) =>
        disk ? { name, ...disk } : [],
      );
      const low = disks.filter(({ free, needed }) => free < needed);
      if (low.length === 0 && disks.length > 0)
        return ok(`at least ${mebibytes(Math.min(...disks.map(({ free }) => free)))} free`);
      return low.map(({ name, directory, free, needed }) =>
        error(
          `${name} has ${mebibytes(free)} free in ${directory}, and needs ${mebibytes(needed)}`,
          'free space or enlarge the disk, but remove no file of the node: see NodeDiskLow in docs/runbook.md',
        ),
      );
    },
  },
  memory: {
    rule: `The nodes use at most ${percent(memoryWarning)} of their memory, and have reserved at most ${percent(memoryError)}.`,
    run: (facts) => {
      const nodes = reachableNodes(facts).flatMap(({ name, status: { memory } }) =>
        memory ? { name, ...memory } : [],
      );
      const found = nodes.flatMap((node) => [...checkMemory(node), ...checkOutcomes(node)]);
      if (found.length > 0 || nodes.length === 0) return found;
      return ok(`at most ${percent(Math.max(...nodes.map(({ used, limit }) => used / limit)))} used`);
    },
  },
};

function checkWalMode(mode: string, names: string): Finding {
  const text = `wal.mode is ${mode} on ${names}`;
  const fix = 'for production, set wal.mode to fsync in config.yaml, and restart the nodes one by one';
  if (mode === 'fsync') return ok(`${text}: their logs survive a power failure`);
  if (mode === 'unknown') return warning(text, 'install this version of the application on the nodes');
  return mode === 'write'
    ? warning(`${text}: a power failure of several hosts can lose acknowledged writes`, fix)
    : error(`${text}: a restart loses all writes since the last snapshot`, fix);
}

type NamedMemory = NodeMemory & { readonly name: string };

const raiseMemory = 'raise memtx.memory in config.yaml, and restart the nodes one by one';

function checkMemory({ name, used, limit, reserved = 0 }: NamedMemory): readonly Finding[] {
  const text = `${name} uses ${percent(used / limit)} of its memory`;
  const report = used / limit > memoryError || limit - reserved < slabBytes ? error : warning;
  if (used / limit > memoryWarning) return [report(text, raiseMemory)];
  if (reserved / limit <= memoryError) return [];
  return [
    report(
      `${text}, but has reserved ${percent(reserved / limit)}: at 100 %, large writes can fail`,
      'make a snapshot, and restart it: see NodeMemoryFragmented in docs/runbook.md',
    ),
  ];
}

function checkOutcomes({ name, outcomes = 0 }: NamedMemory): readonly Finding[] {
  if (outcomes <= memoryWarning) return [];
  const text = `${name} uses ${percent(outcomes)} of the memory for the results of recent writes`;
  return [(outcomes > memoryError ? error : warning)(text, `lower RATE_LIMIT, or ${raiseMemory}`)];
}

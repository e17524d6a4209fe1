import { formatMebibytes } from '../../base/quantities.js';
import { joinItemNames } from '../../config/instances.js';
import { listOtherDeclarations } from '../../observability/other-declarations.js';
import type { PendingConstraint } from '../../tarantool/node-diagnosis.js';
import type { NodeMemory } from '../../tarantool/node-status.js';
import { describeRebuild, stoppedBuildAdvice } from '../../tarantool/rebuild-progress.js';
import { archiveCheck } from './archive-check.js';
import { type ClusterFacts, listDiagnosedNodes, listReachableNodes } from './cluster-facts.js';
import { expiryCheck } from './expiry-checks.js';
import { type DeploymentCheck, type CheckVerdict, error, ok, warning } from './findings.js';

/**
 * The shares of a memory limit above which a warning or an error is reported. The alert NodeMemoryLow lies
 * between them.
 */
const warningShare = 0.75;
const errorShare = 0.9;
/** Tarantool reserves memory in blocks (slabs) of this size. Storing a large row can need a new slab. */
const slabBytes = 16 * 2 ** 20;

const formatPercent = (share: number): string => `${Math.ceil(100 * share)} %`;

/** The checks of the command `check` about whether the nodes keep their writes, and have room for more. */
export const storageChecks: Readonly<Record<string, DeploymentCheck<ClusterFacts>>> = {
  durability: {
    rule: 'Acknowledged writes survive a power failure of all hosts: `wal.mode: fsync`.',
    run: (facts) => {
      const nodesByMode = Map.groupBy(
        listDiagnosedNodes(facts),
        ({ diagnosis }) => diagnosis.walMode ?? 'unknown',
      );
      return [...nodesByMode].map(([mode, nodes]) => checkWalMode(mode, joinItemNames(nodes)));
    },
  },
  archive: archiveCheck,
  expiry: expiryCheck,
  rebuild: {
    rule: 'No write waits for the index of a new unique key or reference.',
    run: checkRebuilds,
  },
  disk: {
    rule: 'Every node has disk space for its next snapshot, and for the logs until then.',
    run: (facts) => {
      const disks = listReachableNodes(facts).flatMap(({ name, status }) =>
        status.disk ? [{ name, ...status.disk }] : [],
      );
      if (disks.length === 0) return [];

      const fullDisks = disks.filter(({ free, needed }) => free < needed);
      if (fullDisks.length === 0) {
        const leastFreeBytes = Math.min(...disks.map(({ free }) => free));
        return ok(`at least ${formatMebibytes(leastFreeBytes)} free`);
      }
      return fullDisks.map(({ name, directory, free, needed }) =>
        error(
          `${name} has ${formatMebibytes(free)} free in ${directory}, and needs ${formatMebibytes(needed)}`,
          'free space or enlarge the disk, but remove no file of the node: see NodeDiskLow in docs/runbook.md',
        ),
      );
    },
  },
  memory: {
    rule: `The nodes use at most ${formatPercent(warningShare)} of their memory, and have reserved at most ${formatPercent(errorShare)}.`,
    run: (facts) => {
      const nodes = listReachableNodes(facts).flatMap(({ name, status }) =>
        status.memory ? [{ name, ...status.memory }] : [],
      );
      if (nodes.length === 0) return [];

      const problems = nodes.flatMap((node) => [...checkMemory(node), ...checkWriteResultMemory(node)]);
      if (problems.length > 0) return problems;

      const highestShare = Math.max(...nodes.map(({ used, limit }) => used / limit));
      return ok(`at most ${formatPercent(highestShare)} used`);
    },
  },
};

/** After `start` or `restore` with a changed config.yaml, no release holds the gateways back until the rebuild has ended. */
function checkRebuilds(facts: ClusterFacts): readonly CheckVerdict[] {
  const declarations = listReachableNodes(facts).flatMap(({ status }) => status.declaration ?? []);
  const doGatewaysWait = listOtherDeclarations(declarations).length > 0;
  return listDiagnosedNodes(facts).flatMap(({ name, diagnosis: { rebuild, pendingConstraints } }) => {
    const warnings = doGatewaysWait ? [] : (pendingConstraints ?? []).map(warnOfWaitingWrites);
    return rebuild ? [ok(`${name} is ${describeRebuild(rebuild)}`), ...warnings] : warnings;
  });
}

function warnOfWaitingWrites({ name, hasStopped }: PendingConstraint): CheckVerdict {
  const text = `writes that could break ${name} wait, and fail at their deadline`;
  if (hasStopped) return warning(`${text}: the build of its index has stopped`, stoppedBuildAdvice);
  return warning(`${text}: its index is not built yet`, 'employee-gateway release waits for the index');
}

/** Judges the mode of the write-ahead log: `fsync`, `write`, `none`, or `unknown` for nodes too old to report it. */
function checkWalMode(mode: string, nodeNames: string): CheckVerdict {
  const text = `wal.mode is ${mode} on ${nodeNames}`;
  const fix = 'for production, set wal.mode to fsync in config.yaml, and restart the nodes one by one';
  if (mode === 'fsync') return ok(`${text}: their logs survive a power failure`);
  if (mode === 'unknown') return warning(text, 'install this version of the application on the nodes');
  return mode === 'write'
    ? warning(`${text}: a power failure of several hosts can lose acknowledged writes`, fix)
    : error(`${text}: a restart loses all writes since the last snapshot`, fix);
}

type NamedMemory = NodeMemory & { readonly name: string };

const raiseMemoryAdvice = 'raise memtx.memory in config.yaml, and run employee-gateway release';

/** Checks the used and the reserved bytes. Reserved memory includes freed parts, which can be too fragmented to use. */
function checkMemory({ name, used, limit, reserved = 0 }: NamedMemory): readonly CheckVerdict[] {
  const usedShare = used / limit;
  const reservedShare = reserved / limit;
  const lacksRoomForSlab = limit - reserved < slabBytes;
  const isCritical = usedShare > errorShare || lacksRoomForSlab;
  const createFinding = isCritical ? error : warning;

  const text = `${name} uses ${formatPercent(usedShare)} of its memory`;
  if (usedShare > warningShare) return [createFinding(text, raiseMemoryAdvice)];
  if (reservedShare <= errorShare) return [];
  return [
    createFinding(
      `${text}, but has reserved ${formatPercent(reservedShare)}: at 100 %, large writes can fail`,
      'make a snapshot, and restart it: see NodeMemoryFragmented in docs/runbook.md',
    ),
  ];
}

/** Checks the memory in which a node keeps the results of recent writes, so that a retry is not applied twice. It has its own limit. */
function checkWriteResultMemory({ name, outcomes }: NamedMemory): readonly CheckVerdict[] {
  // `outcomes` is the used fraction of that limit, not a number of bytes.
  const usedShare = outcomes ?? 0;
  if (usedShare <= warningShare) return [];

  const text = `${name} uses ${formatPercent(usedShare)} of the memory for the results of recent writes`;
  const fix = `lower RATE_LIMIT, or ${raiseMemoryAdvice}`;
  return [usedShare > errorShare ? error(text, fix) : warning(text, fix)];
}

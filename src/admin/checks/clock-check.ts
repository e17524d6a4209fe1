import { formatDuration } from '../../base/format-duration.js';
import { type ClusterFacts, type DiagnosedNode, listDiagnosedNodes } from './cluster-facts.js';
import { type CheckVerdict, type DeploymentCheck, error, ok, warning } from './findings.js';

// Tarantool measures replication lag with the clocks of two nodes, so a difference between these clocks (skew) looks like lag.

/** More skew is a warning: the gateway does not read from a replica that seems to lag by more than this time. */
const skewWarningMs = 1_000;
/** More skew is an error: with Tarantool's own default of `replication.sync_lag`, a starting node then stays out of elections. */
const skewErrorMs = 10_000;
/** A clock that has been corrected can step again, so its step is reported for a while. */
const stepMemorySeconds = 3_600;

const fix = 'synchronize all machines by NTP (chrony, systemd-timesyncd)';

export const clockCheck: DeploymentCheck<ClusterFacts> = {
  rule: `The clocks of the nodes and of this machine differ by at most ${skewWarningMs / 1000} s, and do not jump.`,
  run: (facts) => {
    const nodes = listDiagnosedNodes(facts);
    const problems = nodes.flatMap((node) => [...checkSkew(node), ...checkTrust(node)]);
    return problems.length > 0 ? problems : reportLargestSkew(nodes);
  },
};

/** The clock of the node is ahead of this machine's by `aheadMs` ± `withinMs`. */
function checkSkew({ name, skew }: DiagnosedNode): readonly CheckVerdict[] {
  if (skew === null) return [];
  const skewMs = Math.abs(skew.aheadMs);
  const minSkewMs = skewMs - skew.withinMs;
  if (minSkewMs <= skewWarningMs) return [];

  const direction = skew.aheadMs > 0 ? 'ahead of' : 'behind';
  const text = `the clock of ${name} is ${formatDuration(skewMs / 1000)} ${direction} this machine's`;
  return [minSkewMs > skewErrorMs ? error(text, fix) : warning(text, fix)];
}

function reportLargestSkew(nodes: readonly DiagnosedNode[]): readonly CheckVerdict[] {
  const skewsMs = nodes.flatMap(({ skew }) =>
    skew === null ? [] : [Math.abs(skew.aheadMs) + skew.withinMs],
  );
  return skewsMs.length === 0 ? [] : [ok(`at most ${Math.ceil(Math.max(...skewsMs))} ms`)];
}

function checkTrust({ name, diagnosis: { clock } }: DiagnosedNode): readonly CheckVerdict[] {
  if (clock === undefined) return [];
  const { isInDoubt, correctionSeconds, lastStep } = clock;
  if (isInDoubt) {
    const text = `${name} has not confirmed its clock since its start, so expiry, schedules and delayed tasks wait`;
    return [
      warning(
        text,
        'if that clock is right, wait for a majority of the nodes, or two minutes on a single node',
      ),
    ];
  }
  if (correctionSeconds !== 0) {
    const difference = `${formatDuration(Math.abs(correctionSeconds))} ${correctionSeconds < 0 ? 'ahead' : 'behind'}`;
    const text = `${name} does not use its clock, which is ${difference}`;
    return [
      warning(
        text,
        'correct it now; it is accepted once a majority of the nodes agrees, or after two minutes on a single node',
      ),
    ];
  }
  if (lastStep === undefined || lastStep.age > stepMemorySeconds) return [];
  const step = `${formatDuration(Math.abs(lastStep.seconds))} ${lastStep.seconds > 0 ? 'ahead' : 'back'}`;
  return [warning(`the clock of ${name} last stepped ${step}, ${formatDuration(lastStep.age)} ago`, fix)];
}

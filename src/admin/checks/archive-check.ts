import { formatDuration } from '../../base/format-duration.js';
import { findArchiveStatus } from '../../replicaset/view.js';
import type { ArchiveGap, ArchiveStatus } from '../../tarantool/archive-status.js';
import { type ClusterFacts, deriveLeadership } from './cluster-facts.js';
import { type CheckVerdict, type DeploymentCheck, error, ok, warning } from './findings.js';

/** Longer than a failover, or a restart of the archive. The console warns from the same age. */
const warningAgeSeconds = 60;
/** Leaves most of the hour for which the nodes keep their logs for the archive. The alert ArchiveBehind fires a little earlier. */
const errorAgeSeconds = 600;

const seeRunbook = 'see ArchiveBehind in docs/runbook.md';
const stoppedFix = `start employee-gateway archive, or run it with --retire if the cluster needs no archive: ${seeRunbook}`;
const behindFix = `wait if the archive copies or catches up, else read its output: ${seeRunbook}`;

/** Reports the age of the continuous backup. An archive is optional, so a cluster without an archive gets no finding. */
export const archiveCheck: DeploymentCheck<ClusterFacts> = {
  rule: `The archive, if the cluster has one, is at most ${warningAgeSeconds} s behind, and has no gap.`,
  // An age above `errorAgeSeconds` is an error. An expected archive that is missing is a warning.
  run: (facts) => {
    const { leader, views } = deriveLeadership(facts);
    const archive = findArchiveStatus({ leader, nodes: views });
    if (archive === null) return [];
    if (archive.isMissing === true)
      return warning('missing: no archive has data of this cluster', stoppedFix);
    return archive.gap === undefined ? judgeAge(archive) : [judgeAge(archive), warnOfGap(archive.gap)];
  },
};

function judgeAge({ ageSeconds, isRunning }: ArchiveStatus): CheckVerdict {
  const text = `${isRunning ? 'running' : 'not running'}, ${formatDuration(ageSeconds)} behind`;
  if (ageSeconds <= warningAgeSeconds) return ok(text);

  const fix = isRunning ? behindFix : stoppedFix;
  return ageSeconds > errorAgeSeconds ? error(text, fix) : warning(text, fix);
}

function warnOfGap({ count, from, to }: ArchiveGap): CheckVerdict {
  const total = count === 1 ? '' : `, the newest of ${count} gaps`;
  return warning(
    `no time between ${from} and ${to} can be restored${total}`,
    'the output of employee-gateway archive has the cause. This warning ends when the gap is older than --keep',
  );
}

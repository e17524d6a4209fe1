/*
 * Judges the doubtful options of config.yaml against the Tarantool versions of the nodes. An option is doubtful if
 * it is unknown, is missing in a supported release, or needs the Enterprise edition.
 */
import type { ClusterDefinition } from '../../config/cluster-config.js';
import type { DoubtfulOption } from '../../config/options/doubtful-options.js';
import { listedReleases } from '../../config/options/option-names.js';
import { compareVersions, getReleaseSeries, meetsCondition } from '../../config/options/versions.js';
import { type DeploymentCheck, type CheckVerdict, error, ok, warning } from './findings.js';

type Cluster = Pick<ClusterDefinition, 'doubtfulOptions' | 'isSelectOnly'>;

interface OptionFacts {
  readonly cluster: Cluster;
  readonly versions: readonly string[];
}

export const optionChecks: Readonly<Record<string, DeploymentCheck<OptionFacts>>> = {
  options: {
    rule: 'Tarantool knows the name of every option in `config.yaml`.',
    run: ({ cluster, versions }) => {
      const problems = checkOptions(cluster, versions);
      if (problems.length > 0) return problems;
      return ok(
        versions.length > 0 ? 'all names are known' : 'all names are known; no version of a node examined',
      );
    },
  },
};

/**
 * Returns errors for the options that a node refuses, and warnings for the options that it may refuse.
 * `versions` are the Tarantool versions that the nodes report; empty if they are unknown.
 */
export function checkOptions(cluster: Cluster, versions: readonly string[]): readonly CheckVerdict[] {
  // In select-only mode, the nodes need not load this config.yaml. Their versions then do not matter.
  const relevantVersions = cluster.isSelectOnly ? [] : versions;
  const releases = new Set(relevantVersions.flatMap((version) => findKnownRelease(version) ?? []));

  return cluster.doubtfulOptions.flatMap((option) => {
    // An option in a `conditional` section is read only by the releases that meet its condition.
    const { condition } = option;
    const affectedReleases = [...releases].filter(
      (release) => condition === null || meetsCondition(release, condition),
    );
    return judgeOption(option, affectedReleases);
  });
}

/** Captures `3.9.1` in `3.9.1` and in `3.9.1-0-gabc123`, a build with 0 commits after the tag of the release. */
const releasePattern = /^(\d+\.\d+\.\d+)(?:-0-g[\da-f]+)?$/;

/**
 * Returns the release number of a version whose options we know. Null for Tarantool 2, for a release that our
 * lists of options do not cover, and for a development build.
 */
function findKnownRelease(version: string): string | null {
  const release = releasePattern.exec(version)?.[1];
  if (release === undefined) return null;

  const lastKnown = listedReleases.find((listed) => getReleaseSeries(listed) === getReleaseSeries(release));
  if (lastKnown === undefined) return null;
  return compareVersions(release, lastKnown) <= 0 ? release : null;
}

/** Returns the problems of one option. `releases` are the Tarantool releases of the nodes that read it; empty if they are unknown. */
function judgeOption(option: DoubtfulOption, releases: readonly string[]): readonly CheckVerdict[] {
  const { path } = option;
  if (option.kind === 'unknown') return [judgeUnknownOption(path, option.likely, releases)];
  if (option.kind === 'enterprise') return judgeEnterpriseOption(path, option.openSince, releases);

  return listOlderReleases(releases, option.since).map((release) =>
    error(`${path} is not an option of Tarantool ${release}`, `remove it, or upgrade to ${option.since}`),
  );
}

const listOlderReleases = (releases: readonly string[], than: string): readonly string[] =>
  releases.filter((release) => compareVersions(release, than) < 0);

function judgeEnterpriseOption(
  path: string,
  openSince: string | null,
  releases: readonly string[],
): readonly CheckVerdict[] {
  const fix = 'remove it, unless the nodes run that edition';
  if (openSince === null) return [warning(`${path} needs Tarantool Enterprise`, fix)];
  if (listOlderReleases(releases, openSince).length === 0) return [];
  return [warning(`before Tarantool ${openSince}, ${path} needs Tarantool Enterprise`, fix)];
}

function judgeUnknownOption(
  path: string,
  similarName: string | null,
  releases: readonly string[],
): CheckVerdict {
  if (similarName !== null)
    return error(`${path} is not an option of Tarantool: did you mean ${similarName}?`, 'correct the name');
  if (releases.length > 0)
    return error(`${path} is not an option of Tarantool ${releases.join(', ')}`, 'remove it');
  return warning(
    `${path} is not an option of Tarantool up to ${listedReleases.at(-1)}`,
    'remove it, unless the version of the nodes has it',
  );
}

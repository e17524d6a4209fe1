import type { ClusterDefinition } from '../../config/cluster-config.js';
import type { DoubtfulOption } from '../../config/options/doubtful-options.js';
import { listedReleases } from '../../config/options/option-names.js';
import { compareVersions, meetsCondition, seriesOf, upgradeFor } from '../../config/options/versions.js';
import { type Check, type Finding, error, ok, warning } from './findings.js';

type Cluster = Pick<ClusterDefinition, 'doubtfulOptions' | 'isPlain'>;

export const optionChecks: Readonly<
  Record<string, Check<{ readonly cluster: Cluster; readonly versions: readonly string[] }>>
> = {
  options: {
    rule: 'Tarantool knows the name of every option in `config.yaml`. Also with `--settings`.',
    run: ({ cluster, versions }) => {
      const found = checkOptions(cluster, versions);
      return found.length > 0 ? found : ok('all names are known');
    },
  },
};

/**
 * Errors for the options of config.yaml that a node refuses, and warnings for those that it may refuse; empty if there are none.
 * `versions` are those of Tarantool as the nodes report them; empty if they are unknown.
 */
export function checkOptions(cluster: Cluster, versions: readonly string[]): readonly Finding[] {
  // Nodes without the role can have another file.
  const releases = cluster.isPlain ? [] : [...new Set(versions.flatMap(listedReleaseOf))];
  return cluster.doubtfulOptions.flatMap((option) => {
    const { condition } = option;
    return judge(
      option,
      releases.filter((release) => condition === null || meetsCondition(release, condition)),
    );
  });
}

/** Empty for Tarantool 2, for a later release, and for a build that is no release. */
function listedReleaseOf(version: string): readonly string[] {
  const [, release = ''] = /^(\d+\.\d+\.\d+)(?:-0-g[\da-f]+)?$/.exec(version) ?? [];
  const last = listedReleases.find((listed) => seriesOf(listed) === seriesOf(release));
  return last !== undefined && compareVersions(release, last) <= 0 ? [release] : [];
}

/** `releases` are those of the nodes that read the option. */
function judge(option: DoubtfulOption, releases: readonly string[]): readonly Finding[] {
  const { path } = option;
  if (option.kind === 'enterprise')
    return [warning(`${path} needs Tarantool Enterprise`, 'remove it, unless the nodes run that edition')];
  if (option.kind === 'later') {
    return releases.flatMap((release) => {
      const needed = upgradeFor(release, option.since);
      if (needed === undefined) return [];
      return error(`${path} is not an option of Tarantool ${release}`, `remove it, or upgrade to ${needed}`);
    });
  }
  if (option.likely !== null)
    return [
      error(`${path} is not an option of Tarantool: did you mean ${option.likely}?`, 'correct the name'),
    ];
  if (releases.length > 0)
    return [error(`${path} is not an option of Tarantool ${releases.join(', ')}`, 'remove it')];
  return [
    warning(
      `${path} is not an option of Tarantool up to ${listedReleases.at(-1)}`,
      'remove it, unless the version of the nodes has it',
    ),
  ];
}

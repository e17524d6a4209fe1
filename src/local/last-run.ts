import { findTakenNames } from '../admin/release/taken-names.js';
import { runInSlices } from '../base/slices.js';
import { parseClusterConfig, readConfigText } from '../config/cluster-config.js';
import type { Configuration } from '../config/configuration.js';
import type { Space } from '../records/model/space.js';
import { getAppliedConfigPath } from './applied-config.js';

/**
 * Warns of the spaces and fields that were added while nothing was running, and that take a name which the last run has served.
 * Must be called before the applied configuration is replaced.
 */
export async function warnOfNamesTakenSinceLastRun(configuration: Configuration): Promise<readonly string[]> {
  // A first run has no applied configuration, and an old one can need variables that are no longer set.
  const servedSpaces = await readServedSpaces(configuration).catch(() => []);
  return runInSlices(findTakenNames(servedSpaces, configuration.cluster.spaces));
}

async function readServedSpaces({ cluster, settings }: Configuration): Promise<readonly Space[]> {
  const appliedText = await readConfigText(getAppliedConfigPath(settings.dataDir));
  const isUnchanged = appliedText === (await readConfigText(cluster.path));
  return isUnchanged ? cluster.spaces : parseClusterConfig(cluster.path, appliedText).spaces;
}

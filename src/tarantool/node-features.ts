/* What each version of the package can do on a node. Each key of config.yaml names its own version. */
import type { NodeStatus } from './node-status.js';

/** The first version with each feature. */
export const nodeFeatures = {
  /** Runs the steps of `archive`. */
  archive: '0.6.0',
  /** Plans a release with `access` and constraints, and reports stored values and erased fields. */
  detailedPlans: '0.6.0',
  /** Moves the id sequence past imported ids. */
  idsAfterImport: '0.6.0',
  /** Runs and skips tasks for an operator, and names the change tasks of a space. */
  taskCommands: '0.7.0',
  /** Reads rows by id with their digests from several spaces in one call. */
  rowsOfSeveralSpaces: '0.8.0',
  /** Remembers the idempotency keys of requests that have given up in a queue. */
  failedKeys: '0.8.0',
  /** Counts and lists its rows, so that `check` can compare nodes. */
  comparison: '0.9.0',
  /** Remembers the rows that a task with `each` must skip. */
  laterRows: '0.9.0',
  /** Plans a release from the changed spaces alone. */
  planOfChanges: '0.9.0',
  /** Lets `check` compare its system spaces too. */
  schemaComparison: '0.10.0',
  /** Finds the rows of a cascade in tasks and stored results. */
  cascadedErasure: '0.11.0',
  /** Undoes single fields, and whole transactions or nothing. */
  undo: '0.11.0',
  /** Refuses a gateway whose rules a complete release has replaced. */
  retiredDeclarations: '0.11.0',
  /** Tells how far back the change log of each space reaches. */
  logReach: '0.11.0',
} as const;

export type NodeFeature = keyof typeof nodeFeatures;

type VersionedStatus = Pick<NodeStatus, 'packageVersion'> | null;

/** Returns the version of the package on a node. Null if the node is unreachable, or older than 0.5.0. */
export function getNodeVersion(status: VersionedStatus): string | null {
  const reported = status?.packageVersion ?? null;
  // Version 0.5.0, the first to report a version, was released with the number of its predecessor.
  return reported === '0.4.0' ? '0.5.0' : reported;
}

/** Created at its first use, which takes milliseconds. `localeCompare` would create a collator for each call. */
let versionCollator: Intl.Collator | undefined;

/** True if the node is known to have the feature. */
export function hasFeature(status: VersionedStatus, feature: NodeFeature): boolean {
  const version = getNodeVersion(status);
  versionCollator ??= new Intl.Collator('en', { numeric: true });
  return version !== null && versionCollator.compare(version, nodeFeatures[feature]) >= 0;
}

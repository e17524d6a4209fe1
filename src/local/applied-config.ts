import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/**
 * Returns the path of the applied configuration: a copy of the last valid config.yaml. The nodes of `employee-gateway start` read
 * their options from this copy, so that they can restart while config.yaml itself has a mistake.
 */
export const getAppliedConfigPath = (dataDir: string): string => join(dataDir, 'applied-config.yaml');

/** Replaces the applied configuration atomically. Only the owner may read the file, because it can contain passwords. */
export async function writeAppliedConfig(dataDir: string, text: string): Promise<void> {
  const path = getAppliedConfigPath(dataDir);
  const temporaryPath = `${path}.new`;
  await writeFile(temporaryPath, text, { mode: 0o600 });
  await rename(temporaryPath, path);
}

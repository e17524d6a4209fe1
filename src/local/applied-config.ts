import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** Under `start`, nodes read this copy of the last good config.yaml, so that they can restart while the file has a mistake. */
export const appliedConfigIn = (dataDir: string): string => join(dataDir, 'applied-config.yaml');

/** Replaces the copy in one step. It can contain passwords. */
export async function writeAppliedConfig(dataDir: string, text: string): Promise<void> {
  const path = appliedConfigIn(dataDir);
  await writeFile(`${path}.new`, text, { mode: 0o600 });
  await rename(`${path}.new`, path);
}

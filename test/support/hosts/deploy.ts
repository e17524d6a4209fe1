import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { parseEnvironmentFile } from '../../../src/cli/environment-file.js';
import { parseSettings } from '../../../src/config/settings.js';
import { packageRoot } from '../../../src/base/package-root.js';

/** `pollIntervalMs` comes from `POLL_INTERVAL_MS`. */
export const variableOf = (setting: string): string =>
  setting.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase();

/** Every variable that the gateway reads. */
export const settingNames: ReadonlySet<string> = new Set(
  Object.keys(parseSettings({}, { cwd: packageRoot, packageRoot })).map(variableOf),
);

export const deployed = (path: string): string => join(packageRoot, 'deploy', path);

export const readDeployed = (path: string): Promise<string> => readFile(deployed(path), 'utf8');

/** All documents of a YAML file; throws what is wrong with them. */
export async function readYaml(path: string): Promise<unknown[]> {
  return parseAllDocuments(await readDeployed(path), { merge: true }).map((document) => {
    const [problem] = document.errors;
    if (problem !== undefined) throw problem;
    return document.toJS();
  });
}

/** Names and values of a file as systemd and docker read it: `NAME=value`, one a line. */
export async function readEnvironment(path: string): Promise<Readonly<Record<string, string>>> {
  return parseEnvironmentFile(await readDeployed(path)).variables;
}

/** Sections of a unit, each a list of what is set in it; throws for a line that is none. */
export async function readUnit(
  path: string,
): Promise<ReadonlyMap<string, ReadonlyMap<string, readonly string[]>>> {
  const sections = new Map<string, Map<string, string[]>>();
  let section = new Map<string, string[]>();
  for (const line of (await readDeployed(path)).split('\n')) {
    if (line === '' || line.startsWith('#')) continue;
    const title = /^\[(\w+)\]$/.exec(line)?.[1];
    const [, name, value = ''] = /^(\w+)=(.*)$/.exec(line) ?? [];
    if (title !== undefined) sections.set(title, (section = new Map()));
    else if (name !== undefined) section.set(name, [...(section.get(name) ?? []), value]);
    else throw new Error(`${path} has a line that means nothing: ${line}`);
  }
  return sections;
}

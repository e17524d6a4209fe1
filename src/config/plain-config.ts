/* Recognizes a plain config.yaml: one that describes Tarantool nodes, but not our role, as after a first tutorial of Tarantool. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { asObject } from '../base/json.js';
import { packageRoot } from '../base/package-root.js';
import { readConfigText } from './cluster-config.js';
import { type ConfiguredReplicaSet, findReplicaSets } from './instances.js';
import { findProjectConfig, namesRecordsRole } from './project-config.js';
import { parseTarantoolYaml } from './tarantool-yaml.js';

/** The folder that `init --from-config` creates. Nodes may run on the plain file, so the project cannot take its place. */
export const newProjectFolder = 'gateway';

export const startNewProjectCommand = `cd ${newProjectFolder} && npx employee-gateway start`;

export const adoptionAdvice = `To serve running nodes with their rows instead, see "Keep your nodes" in ${packageRoot}docs/from-the-tutorial.md`;

/** `tt init` creates the folder `instances.enabled`, and its user runs commands one level above. */
const usualPaths = ['config.yaml', 'config.yml', 'instances.enabled/config.yaml'];

/** Resolves to the path of a plain config.yaml, relative to the folder; to null if there is none. Never rejects. */
export async function findPlainConfig(folder: string): Promise<string | null> {
  for (const path of usualPaths) {
    const absolutePath = join(folder, path);
    if (!existsSync(absolutePath)) continue;
    const replicaSets = await readConfigText(absolutePath).then(parsePlainConfig, () => []);
    if (replicaSets.length > 0) return path;
  }
  return null;
}

/** Returns the replica sets of a plain config.yaml, and none for any other text. */
export function parsePlainConfig(text: string): readonly ConfiguredReplicaSet[] {
  // Spares the parsing of other programs' files, which can be large.
  if (!text.includes('replicasets')) return [];
  if (namesRecordsRole(text)) return [];
  try {
    return findReplicaSets(asObject(parseTarantoolYaml(text).value));
  } catch {
    // For example, a cycle of YAML aliases overflows the stack.
    return [];
  }
}

/** Resolves to lines with the commands that lead from the plain config.yaml at `path`, relative to the folder, to a running project. */
export async function explainWayToProject(folder: string, path: string): Promise<string> {
  const project = await findProjectConfig(join(folder, newProjectFolder));
  if (project.path !== undefined)
    return `The folder ${newProjectFolder} has a project. To run it:\n  ${startNewProjectCommand}`;

  return [
    `For a project with the nodes, ports and passwords of ${path}, stop your nodes and any running example, and run:`,
    `  npx employee-gateway init --from-config ${path}`,
    `  ${startNewProjectCommand}`,
    adoptionAdvice,
  ].join('\n');
}

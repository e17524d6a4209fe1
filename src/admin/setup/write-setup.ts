import { OperatorError } from '../../base/errors.js';
import { parseClusterConfig } from '../../config/cluster-config.js';
import { buildNodeConfig } from './production-config.js';
import { computeChecksum, type FileOutcome, type ProjectFiles } from './project-files.js';
import type { SetupPlan } from './setup-plan.js';
import { formatState, statePath } from './state.js';

export interface SetupResult {
  /** What has happened to each file, by its path. */
  readonly outcomes: ReadonlyMap<string, FileOutcome>;
  /** What the user must do before the files can be deployed. */
  readonly problems: readonly string[];
}

const gitignorePath = 'deploy/.gitignore';
/** With the copies that editors and other tools make, such as `passwords.env.bak`, `.passwords.env.swp` and `passwords.old`. */
const ignoredPatterns = ['*.env', '*.new', '*.env?*', 'passwords*', '!*.env.example'];

/** Writes the files of a plan, and overwrites no edit. Rejects with OperatorError. */
export async function writeSetup(plan: SetupPlan): Promise<SetupResult> {
  const { project, platform, deployment, config, passwords } = plan;
  const outcomes = new Map<string, FileOutcome>();

  // First, so that git never sees the passwords.
  outcomes.set(gitignorePath, await completeGitignore(project));
  for (const file of [passwords, plan.gatewaySettings]) outcomes.set(file.path, await project.write(file));
  outcomes.set(plan.overrides.path, await project.create(plan.overrides));

  const checksums = { ...plan.previous?.checksums };
  for (const file of [config, ...deployment.files]) {
    outcomes.set(file.path, await project.update(file, checksums[file.path]));
    checksums[file.path] = computeChecksum(file.text);
  }
  const configText = await readUsableConfig(plan);
  const { nodeConfigPath: path } = deployment;
  if (path !== undefined && configText !== null)
    outcomes.set(path, await project.write({ path, text: buildNodeConfig(configText) }));

  const hosts = deployment.hosts ?? plan.previous?.hosts;
  const stateText = formatState({ platform, hosts, exposures: plan.exposures, checksums });
  outcomes.set(statePath, await project.write({ path: statePath, text: stateText }));

  return {
    outcomes,
    problems: findProblems(outcomes, { configPath: config.path, isUsable: configText !== null }),
  };
}

async function completeGitignore(project: ProjectFiles): Promise<FileOutcome> {
  const text = (await project.read(gitignorePath)) ?? '';
  const lines = text.split(/\r?\n/);
  const missingLines = ignoredPatterns.filter((pattern) => !lines.includes(pattern));
  if (missingLines.length === 0) return 'unchanged';

  const separator = text === '' || text.endsWith('\n') ? '' : '\n';
  return project.write({ path: gitignorePath, text: `${text}${separator}${missingLines.join('\n')}\n` });
}

function findProblems(
  outcomes: SetupResult['outcomes'],
  { configPath, isUsable }: { configPath: string; isUsable: boolean },
): readonly string[] {
  const problems = [...outcomes]
    .filter(([path, outcome]) => outcome === 'conflict' && path !== configPath)
    .map(([path]) => `${path} has your edits: take over the changes of ${path}.new, and delete that file`);

  if (outcomes.get(configPath) === 'conflict' || !isUsable)
    problems.push(
      `${configPath} has your edits, and does not follow the project: move the edits to deploy/overrides.yaml, delete ${configPath}, and run setup again`,
    );
  return problems;
}

/** Resolves to the config.yaml of production, with the edits of the user. Null if it is invalid, or has other spaces than the project. */
async function readUsableConfig({ project, config, declarationHash }: SetupPlan): Promise<string | null> {
  const text = (await project.read(config.path)) ?? '';
  if (text === config.text) return text;
  try {
    return parseClusterConfig(config.path, text).declaration.hash === declarationHash ? text : null;
  } catch (error) {
    if (error instanceof OperatorError) return null;
    throw error;
  }
}

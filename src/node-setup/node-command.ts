import { createHash } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../base/package-root.js';
import type { TarantoolBinary } from './tarantool-binary.js';

/** Describes how to start one node as a process of this machine. */
export interface NodeCommand {
  /** The name of the node in config.yaml. */
  readonly name: string;
  readonly program: string;
  readonly args: readonly string[];
  /** The directory of the Tarantool application, from which the node loads its Lua modules. */
  readonly cwd: string;
  readonly environment: NodeJS.ProcessEnv;
  /** The file that receives the output of the process. */
  readonly logPath: string;
}

/** A node of a configuration, and where its data is. Paths are absolute. */
interface NodeLocation {
  readonly name: string;
  readonly configPath: string;
  readonly dataDir: string;
  /** The folder with the project's migrations and Lua modules. Needed if `configPath` is a copy outside that folder. */
  readonly project?: string | undefined;
  /** The directory of the Tarantool application; {@link bundledApplicationDir} by default. */
  readonly application?: string;
}

/** The directory of the Tarantool application (the Lua code of the nodes) that ships with this package. */
export const bundledApplicationDir = join(packageRoot, 'cluster/instances.enabled/employees');

/** Returns the directory of a node's data, log and pid file. */
export const getNodeDirectory = (dataDir: string, name: string): string => join(dataDir, name);

/** Builds the command that starts a node. Tarantool 2 and 3 get the same config.yaml and the same TT_ variables. */
export function buildNodeCommand(
  binary: TarantoolBinary,
  { name, configPath, dataDir, project, application = bundledApplicationDir }: NodeLocation,
  environment: NodeJS.ProcessEnv,
): NodeCommand {
  // Tarantool 2 cannot read config.yaml by itself, so a script does that.
  const script = binary.engine === 'tarantool2' ? [join(application, 'tarantool2/start.lua')] : [];
  const directory = getNodeDirectory(dataDir, name);

  const baseEnvironment = toNodeEnvironment(environment);
  if (project !== undefined) {
    baseEnvironment['LUA_PATH'] = buildLuaPath(project, environment);
    baseEnvironment['RECORDS_MIGRATIONS_DIR'] = join(project, 'migrations');
  }

  return {
    name,
    program: binary.path,
    args: [...script, '--name', name, '--config', configPath],
    cwd: application,
    environment: {
      ...baseEnvironment,
      TT_WAL_DIR: directory,
      TT_SNAPSHOT_DIR: directory,
      TT_VINYL_DIR: directory,
      TT_PROCESS_PID_FILE: join(directory, 'tarantool.pid'),
      TT_CONSOLE_SOCKET: getConsoleSocketPath(directory),
    },
    logPath: join(directory, 'node.log'),
  };
}

/** True if a folder cannot be in LUA_PATH, which has no way to escape its special characters `?` and `;`. */
export const breaksLuaPath = (folder: string): boolean => /[?;]/.test(folder);

/** Builds a LUA_PATH that searches the project and its installed rocks first. */
export function buildLuaPath(project: string, environment: NodeJS.ProcessEnv): string {
  const folders = [project, join(project, '.rocks/share/tarantool')];
  const projectPatterns = folders.map((folder) => `${folder}/?.lua;${folder}/?/init.lua`);
  // Without an inherited path, the result ends with `;;`, which stands for Lua's default path.
  const inheritedPath = environment['LUA_PATH'] ?? ';';
  return [...projectPatterns, inheritedPath].join(';');
}

/**
 * Returns a copy of the environment without what a node must not inherit: TT_ variables, which would override the
 * configuration of every node, and the gateway's password.
 */
export function toNodeEnvironment(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const inheritedEntries = Object.entries(environment).filter(
    ([name]) => !name.startsWith('TT_') && !name.startsWith('TARANTOOL_PASSWORD'),
  );
  return Object.fromEntries(inheritedEntries);
}

/** True if a path has at most 107 bytes (unix(7)), and only URI characters, because Tarantool parses it as a URI. */
const isValidSocketPath = (path: string): boolean => /^[\w/.~!$&'()*+,;=@-]{1,107}$/.test(path);

/** Returns the path of a node's console socket: in the node's directory if that path is valid, else in a temporary folder. */
export function getConsoleSocketPath(directory: string): string {
  const preferredPath = join(directory, 'control.sock');
  if (isValidSocketPath(preferredPath)) return preferredPath;

  const shortHash = createHash('sha256').update(directory).digest('hex').slice(0, 16);
  const name = `tarantool-${shortHash}.sock`;
  const temporaryPath = join(tmpdir(), name);
  return isValidSocketPath(temporaryPath) ? temporaryPath : join('/tmp', name);
}

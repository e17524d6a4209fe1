import { createHash } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageRoot } from '../base/package-root.js';
import type { TarantoolBinary } from './tarantool-binary.js';

export interface NodeCommand {
  readonly name: string;
  readonly program: string;
  readonly args: readonly string[];
  /** The directory of the Tarantool application, from which `require` loads its roles. */
  readonly cwd: string;
  readonly environment: NodeJS.ProcessEnv;
  /** Gets the output of the process. */
  readonly logPath: string;
}

/** A node of a configuration, and where its data is. Paths are absolute. */
interface NodePlace {
  readonly name: string;
  readonly configPath: string;
  readonly dataDir: string;
  /** If `configPath` is a copy: the folder of the original, with its migrations and Lua modules. */
  readonly project?: string | undefined;
  /** The directory of the Tarantool application; {@link ownApplication} by default. */
  readonly application?: string;
}

/** The Tarantool application of this package. */
export const ownApplication = join(packageRoot, 'cluster/instances.enabled/employees');

/** The directory of a node's data, log and pid file. */
export const nodeDirectory = (dataDir: string, name: string): string => join(dataDir, name);

/** Both engines read the same config.yaml and the same TT_ variables. */
export function nodeCommand(
  binary: TarantoolBinary,
  { name, configPath, dataDir, project, application = ownApplication }: NodePlace,
  environment: NodeJS.ProcessEnv,
): NodeCommand {
  const script = binary.engine === 'tarantool2' ? [join(application, 'tarantool2/start.lua')] : [];
  const directory = nodeDirectory(dataDir, name);
  return {
    name,
    program: binary.path,
    args: [...script, '--name', name, '--config', configPath],
    cwd: application,
    environment: {
      ...forNodes(environment),
      ...(project !== undefined && {
        LUA_PATH: luaPathOf(project, environment),
        RECORDS_MIGRATIONS_DIR: join(project, 'migrations'),
      }),
      TT_WAL_DIR: directory,
      TT_SNAPSHOT_DIR: directory,
      TT_VINYL_DIR: directory,
      TT_PROCESS_PID_FILE: join(directory, 'tarantool.pid'),
      TT_CONSOLE_SOCKET: consoleSocket(directory),
    },
    logPath: join(directory, 'node.log'),
  };
}

/** Lua's search paths have no way to escape their two special characters. */
export const breaksLuaPath = (folder: string): boolean => /[?;]/.test(folder);

/** `;;` stands for the default path. */
function luaPathOf(project: string, { LUA_PATH: others = ';' }: NodeJS.ProcessEnv): string {
  const folders = [project, join(project, '.rocks/share/tarantool')];
  return [...folders.map((folder) => `${folder}/?.lua;${folder}/?/init.lua`), others].join(';');
}

/** TT_ variables would override the configuration of all nodes. The password of the gateway is not for them. */
export function forNodes(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(
    Object.entries(environment).filter(
      ([name]) => !name.startsWith('TT_') && !name.startsWith('TARANTOOL_PASSWORD'),
    ),
  );
}

/** At most 107 bytes (unix(7)), and only characters of a URI, as which Tarantool parses it. */
const isSocketPath = (path: string): boolean => /^[\w/.~!$&'()*+,;=@-]{1,107}$/.test(path);

/** In the directory of the node, if its path allows that. */
export function consoleSocket(directory: string): string {
  const digest = createHash('sha256').update(directory).digest('hex').slice(0, 16);
  const name = `tarantool-${digest}.sock`;
  return [join(directory, 'control.sock'), join(tmpdir(), name)].find(isSocketPath) ?? join('/tmp', name);
}

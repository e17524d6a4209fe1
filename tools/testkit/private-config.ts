import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { parse, stringify } from 'yaml';
import { isObject } from '../../src/base/json.js';
import { packageRoot } from '../../src/base/package-root.js';
import { mergeScopes } from '../../src/config/scopes.js';

type Config = Record<string, unknown>;

/** Changes the default configuration. */
export type Adjust = (config: Config) => void;

/** The map at a path of the configuration, to be changed. Missing maps are added. @throws Error if the path has another value */
export function sectionOf(config: Config, ...path: readonly string[]): Config {
  let section = config;
  for (const key of path) {
    section[key] ??= {};
    const child = section[key];
    if (!isObject(child)) throw new Error(`${path.join('.')} of the configuration is no map`);
    section = child;
  }
  return section;
}

/**
 * The `wal.mode` of private clusters. No test simulates a power failure, so they do without the default, `fsync`, unless WAL_MODE asks for
 * it.
 */
export const readWalMode = (): string => process.env['WAL_MODE'] ?? 'write';

/** Ports on which the nodes listen, and through which they reach each other. */
export interface Addresses {
  /** By node. */
  readonly ports: ReadonlyMap<string, number>;
  /** Port of the proxy from a node, or from `gateway`, to a node. */
  readonly linkPort?: (from: string, to: string) => number;
}

const defaultConfig = join(packageRoot, 'cluster/instances.enabled/employees/config.yaml');

/**
 * Writes the default configuration with other names and ports. With a `reader` (a node, or `gateway`), the other nodes are at
 * the ports of its proxies; with null, at their own.
 */
export async function writePrivateConfig(
  path: string,
  { reader, addresses, adjust }: { reader: string | null; addresses: Addresses; adjust: Adjust | undefined },
): Promise<void> {
  const config: Config = parse(await readFile(defaultConfig, 'utf8'));
  const { ports, linkPort } = addresses;
  const instances = [...ports].map(([name, port]): [string, object] => {
    const listen = [{ uri: `127.0.0.1:${port}` }];
    if (linkPort === undefined || reader === null || name === reader) return [name, { iproto: { listen } }];
    const uri = `127.0.0.1:${linkPort(reader, name)}`;
    const advertise = reader === gateway ? { client: uri } : { peer: { uri } };
    return [name, { iproto: { listen, advertise } }];
  });
  config['groups'] = {
    group001: { replicasets: { replicaset001: { instances: Object.fromEntries(instances) } } },
  };
  config['wal'] = { mode: readWalMode() };
  adjust?.(config);
  // A node that is starting must not find an empty file.
  await writeFile(`${path}~`, stringify(config));
  await rename(`${path}~`, path);
}

const releasedConfig = join(packageRoot, 'test/compatibility/releases/0.10.0/tarantool3/config.yaml');

/** Adds the options and grants that a configuration lacks for nodes without this application's defaults. */
export function spellOutOptions(path: string): void {
  const config: Config = parse(readFileSync(path, 'utf8'));
  const {
    roles: _roles,
    roles_cfg: _spaces,
    groups: _nodes,
    ...released
  }: Config = parse(readFileSync(releasedConfig, 'utf8'));
  writeFileSync(`${path}~`, stringify(mergeScopes(released, config)));
  renameSync(`${path}~`, path);
}

/** Puts custom operations beside a configuration, for the gateways that start later. */
export async function writeOperations(configPath: string, source: string): Promise<void> {
  const folder = join(dirname(configPath), 'operations');
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, 'own.js'), source);
}

/** Name of the gateway among the ends of links. */
export const gateway = 'gateway';

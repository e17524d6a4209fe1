/* Which paths of the gateways a generated proxy forwards, and to which clients. */
import { z } from 'zod';
import { ConfigError } from '../../base/errors.js';
import type { GeneratedFile } from './project-files.js';

const allPaths = '/';
/** A gateway serves below /routes only what the project declares. */
const defaultPaths = ['/graphql', '/routes'];

const pathSchema = z.string().regex(/^\/$|^(?:\/[\w.~-]+)+$/);
const networkSchema = z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()]);

export const exposureSchema = z.strictObject({
  /** Open to all clients, each with the paths below it. */
  paths: z.array(pathSchema).readonly(),
  /** The addresses and networks that reach all paths. */
  staff: z.array(networkSchema).readonly(),
});

/** What a proxy forwards in addition to the default paths. */
export type Exposure = z.infer<typeof exposureSchema>;

export const defaultExposure: Exposure = { paths: [], staff: [] };

export const openProxyWarning =
  'The proxy that setup has written forwards all paths, including the console. To limit it to the API, run setup --expose none, and add --staff <network> for the console. To keep all paths open, run setup --expose /';

export const namesExposure = ({ paths, staff }: Exposure): boolean => paths.length > 0 || staff.length > 0;

/**
 * Applies the values of `--expose` and `--staff`. Undefined stands for an existing proxy without a list of paths, which forwards all paths
 * until one of the options is given.
 * @throws ConfigError
 */
export function decideExposure(given: Exposure, previous: Exposure | undefined): Exposure | undefined {
  if (!namesExposure(given)) return previous;

  const kept = previous ?? defaultExposure;
  return {
    paths: given.paths.length === 0 ? kept.paths : omitNone(given.paths).map(parsePath),
    staff: given.staff.length === 0 ? kept.staff : omitNone(given.staff).map(parseNetwork),
  };
}

const omitNone = (values: readonly string[]) => values.filter((value) => value !== 'none');

function parsePath(text: string): string {
  const path = text === allPaths ? text : text.replace(/\/$/, '');
  if (path === '/console')
    throw new ConfigError('The console is not at /console', [
      'open it to a network with --staff, or to all with --expose /',
    ]);
  if (pathSchema.safeParse(path).success) return path;
  throw new ConfigError(`Invalid --expose ${JSON.stringify(text)}`, [
    'give one path such as /export, or / for all paths, or none',
  ]);
}

function parseNetwork(text: string): string {
  if (networkSchema.safeParse(text).success) return text;
  throw new ConfigError(`Invalid --staff ${JSON.stringify(text)}`, [
    'give one IP address, or a network such as 10.0.0.0/8, or none',
  ]);
}

const listPublicPaths = ({ paths }: Exposure) => [...new Set([...defaultPaths, ...paths])];

/** Returns a configuration of HAProxy with the rules that refuse all other requests. */
export function restrictProxy(config: GeneratedFile, exposure: Exposure | undefined): GeneratedFile {
  if (exposure === undefined || exposure.paths.includes(allPaths)) return config;

  const allowed = exposure.staff.length === 0 ? 'is_public' : 'is_public || is_staff';
  const lines = [
    '# Set by --expose and --staff of `employee-gateway setup`.',
    ...listPublicPaths(exposure).flatMap((path) => [
      `acl is_public path ${path}`,
      `acl is_public path_beg ${path}/`,
    ]),
    ...exposure.staff.map((network) => `acl is_staff src ${network}`),
    `http-request deny content-type text/plain string "The proxy does not forward this path: see --expose and --staff of setup" unless ${allowed}`,
  ];
  const rules = lines.map((line) => `  ${line}\n`).join('');
  return { path: config.path, text: config.text.replace(/^ +default_backend /m, `${rules}$&`) };
}

/** Describes for the user what the proxy forwards. */
export function describeExposure(exposure: Exposure | undefined): readonly string[] {
  if (exposure === undefined) return [];
  if (exposure.paths.includes(allPaths)) return ['The proxy forwards all paths'];

  const paths = listPublicPaths(exposure).join(', ');
  if (exposure.staff.length === 0)
    return [`The proxy forwards only ${paths}: give --staff for the console, or --expose for more paths`];
  return [
    `The proxy forwards ${paths}, and all paths for ${exposure.staff.join(', ')}`,
    'The console also needs CONSOLE_CLIENT_ID or WEB_UIS=console in gateway.env',
  ];
}

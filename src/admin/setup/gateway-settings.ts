import { ConfigError } from '../../base/errors.js';
import { parseDotEnv } from '../../config/dot-env.js';
import { type GeneratedFile, readShippedFile } from './project-files.js';
import type { Platform } from './state.js';

/** Where deploy.sh puts the project on a host. */
const configOnHosts = '/opt/employees/config.yaml';
const defaultPort = '4000';

/**
 * Builds the first gateway.env of a project from its example. The identity provider is left empty, so that a gateway refuses to start
 * until the user has chosen one.
 */
export async function buildGatewaySettings(platform: Platform, projectName: string): Promise<GeneratedFile> {
  const path = `deploy/${platform}/gateway.env`;
  const example = await readShippedFile(`${path}.example`);
  const text = example.text
    .replace('Copy to gateway.env. ', '')
    .replaceAll(/^(JWT_JWKS_URL|JWT_ISSUER|JWT_AUDIENCE)=.*$/gm, '$1=')
    // The example names permissions that only the example project has.
    .replace(/^JWT_ROLE_PERMISSIONS=/m, '#$&')
    .replace(/^CLUSTER_CONFIG=.*$/m, `CLUSTER_CONFIG=${configOnHosts}`);
  // The platforms disagree about quotes, so the name must need none.
  const plainName = projectName.replaceAll(/[^\p{L}\p{M}\p{N}@/._-]+/gu, '-');
  return { path, text: `${text}\n# The title of the console.\nPROJECT_NAME=${plainName}\n` };
}

/** Adds the `TRUSTED_PROXIES` of the platform's first settings to a gateway.env that lacks the variable. */
export function completeTrustedProxies(file: GeneratedFile, firstSettings: GeneratedFile): GeneratedFile {
  const name = 'TRUSTED_PROXIES';
  const proxies = parseDotEnv(firstSettings.text).variables[name];
  if (proxies === undefined || name in parseDotEnv(file.text).variables) return file;
  return { path: file.path, text: `${file.text}\n${name}=${proxies}\n` };
}

/** True if a gateway.env says which clients the gateways accept. */
export function choosesAuthentication({ text }: GeneratedFile): boolean {
  const { variables } = parseDotEnv(text);
  const choices = [
    'JWT_JWKS_URL',
    'JWT_KEY_FILE',
    'ANONYMOUS_PERMISSIONS',
    'DANGEROUSLY_ALLOW_UNAUTHENTICATED',
  ];
  return choices.some((name) => (variables[name] ?? '') !== '');
}

/** @throws ConfigError */
export function parseGatewayPort({ path, text }: GeneratedFile): number {
  const port = parseDotEnv(text).variables['PORT'] || defaultPort;
  if (/^[1-9]\d*$/.test(port) && Number(port) <= 65_535) return Number(port);
  throw new ConfigError(`Invalid ${path}`, [
    'set PORT to a number from 1 to 65535, to which the proxy connects',
  ]);
}

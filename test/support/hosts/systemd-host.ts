import { spawnSync } from 'node:child_process';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { parseEnvironmentFile } from '../../../src/cli/environment-file.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { Launched } from '../processes/launched.js';
import { deployed, readUnit } from './deploy.js';

/**
 * Runs the units of deploy/systemd without systemd, below a directory that stands for `/`: their commands, variables and
 * credentials, with read-only files, no capabilities, and their seccomp filters. It does not change the user.
 */
export class SystemdHost {
  readonly #root: string;
  readonly #programs: Readonly<Record<string, readonly string[]>>;
  readonly #services: Launched[] = [];

  /** `programs`: the command for each program that a unit names. */
  constructor(root: string, programs: Readonly<Record<string, readonly string[]>>) {
    this.#root = root;
    this.#programs = programs;
  }

  /** Moves a path of the deployment below the root; other texts stay. */
  locate(text: string): string {
    return /^\/(?:etc|opt|run)\b/.test(text) ? join(this.#root, text) : text;
  }

  async write(path: string, text: string): Promise<void> {
    await mkdir(dirname(this.locate(path)), { recursive: true });
    await writeFile(this.locate(path), text, { mode: 0o600 });
  }

  /** As `systemctl start`, for a name such as `employee-node@instance001`. */
  async start(name: string): Promise<Launched> {
    const [, instance = ''] = name.split('@');
    const file = `systemd/${name.replace(/@.*/, '@')}.service`;
    const settings = (await readUnit(file)).get('Service');
    const all = (setting: string) =>
      (settings?.get(setting) ?? []).map((value) => this.locate(value.replace('%i', instance)));
    await this.#copyCredentials(basename(file), {
      sources: all('LoadCredential'),
      defaults: all('SetCredential'),
    });
    const files = await Promise.all(all('EnvironmentFile').map((path) => readFile(path, 'utf8')));
    const variables = Object.entries(
      parseEnvironmentFile([...all('Environment'), ...files].join('\n')).variables,
    );
    const [program = '', ...args] = all('ExecStart').join().split(' ');
    const service = new Launched(
      [
        restrictFiles({ readOnly: [this.#root, packageRoot], writable: all('ReadWritePaths') }),
        ['setpriv', '--no-new-privs', '--pdeathsig', 'KILL', 'env', '--chdir', ...all('WorkingDirectory')],
        ['/usr/bin/python3', join(packageRoot, 'test/support/hosts/confine.py'), deployed(file)],
        (this.#programs[program] ?? [program]).map((word) => word.replace('%i', instance)),
        args.map((word) => this.locate(word)),
      ].flat(),
      Object.fromEntries(variables.map(([variable, value]) => [variable, this.locate(value)])),
    );
    this.#services.push(service);
    return service;
  }

  /** Kills all services, and removes the root. */
  async stop(): Promise<void> {
    for (const service of this.#services) service.signal('SIGKILL');
    await Promise.all(this.#services.map((service) => service.exit()));
    await rm(this.#root, { recursive: true });
  }

  async #copyCredentials(
    unit: string,
    { sources, defaults }: Record<'sources' | 'defaults', readonly string[]>,
  ): Promise<void> {
    for (const [id, path = ''] of sources.map((source) => source.split(':'))) {
      const text = await readFile(this.locate(path), 'utf8').catch((error: unknown) => {
        if (!defaults.includes(`${id}:\\n`)) throw error;
        return '\n';
      });
      await this.write(`/run/credentials/${unit}/${id}`, text);
    }
  }
}

/** The start of a command that runs with read-only mounts and no capabilities. Empty where user namespaces are forbidden. */
function restrictFiles({
  readOnly,
  writable,
}: Record<'readOnly' | 'writable', readonly string[]>): readonly string[] {
  const namespaces = ['--map-root-user', '--mount'];
  if (spawnSync('unshare', [...namespaces, 'true']).status !== 0) return [];
  const script = [
    ...[...writable, ...readOnly].map((path) => `mount --rbind '${path}' '${path}'`),
    ...readOnly.map((path) => `mount -o remount,bind,ro '${path}'`),
    'exec setpriv --bounding-set -all "$@"',
  ];
  return ['unshare', ...namespaces, 'sh', '-c', script.join(' && '), 'sh'];
}

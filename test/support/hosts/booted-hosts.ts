import { execFile } from 'node:child_process';
import { mkdir, readdir, readFile, realpath, rmdir, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { packageRoot } from '../../../src/base/package-root.js';
import { findParentDeathWrapper } from '../../../src/local/parent-death-signal.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { Launched } from '../processes/launched.js';
import { cgroupRoot } from './cgroups.js';
import { Hosts } from './hosts.js';

const perfectNetwork = { delayMs: 0, jitterMs: 0, lossPercent: 0 };
/** A host ends by itself after this time, even if its test hangs. */
const maxLifetimeSeconds = 600;

/** Stands in for ssh: skips the options, and runs the command in the namespaces of the host. */
const sshScript = `#!/bin/sh
while :; do
  case $1 in -o | -l) shift 2 ;; --) shift ;; *) break ;; esac
done
pid=$(cat "$(dirname "$0")/../$1/pid") || exit 255
shift
exec nsenter --target "$pid" --mount --net --pid --uts --ipc env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin sh -c "$*"
`;

/** Hosts in network namespaces, each with its own systemd and its own files. */
export class BootedHosts {
  /** A folder for the PATH, with an `ssh` that reaches only these hosts. */
  readonly programs: string;
  readonly #folder: string;
  readonly #ends: (() => Promise<unknown>)[] = [];
  #network: Hosts | null = null;

  constructor(folder: string) {
    this.#folder = folder;
    this.programs = join(folder, 'bin');
  }

  get network(): Hosts {
    if (this.#network === null) throw new Error('The hosts have not been started');
    return this.#network;
  }

  /** Resolves when systemd runs on each host. Call `stop` even if this rejects. */
  async start(names: readonly string[], tarantool: string): Promise<void> {
    await mkdir(this.programs, { recursive: true });
    await writeFile(join(this.programs, 'ssh'), sshScript, { mode: 0o755 });
    const network = await Hosts.create(names, perfectNetwork, tarantool);
    this.#network = network;
    this.#ends.push(() => network.stop());
    for (const name of names) await this.#boot(name, { network, tarantool: await realpath(tarantool) });
  }

  /** Runs a shell command on a host. Resolves to its output; rejects if it fails. */
  async run(host: string, command: string): Promise<string> {
    const { stdout } = await promisify(execFile)(join(this.programs, 'ssh'), [host, command], {
      timeout: 60_000,
    });
    return stdout;
  }

  /** Resolves to what the services of a host have printed. */
  readLog(host: string): Promise<string> {
    return readFile(join(this.#folder, host, 'services.log'), 'utf8').catch(() => '');
  }

  async stop(): Promise<void> {
    for (const end of this.#ends.toReversed()) await end();
  }

  async #boot(name: string, { network, tarantool }: { network: Hosts; tarantool: string }): Promise<void> {
    const folder = join(this.#folder, name);
    await mkdir(folder);
    const cgroup = join(cgroupRoot ?? '', `${basename(this.#folder)}-${name}`);
    await mkdir(cgroup);
    this.#ends.push(() => removeCgroup(cgroup));

    const endWithTest = await findParentDeathWrapper();
    const enterCgroup = ['sh', '-ec', 'echo $$ >"$0/cgroup.procs"; exec "$@"', cgroup];
    const boot = [
      ['unshare', '--pid', '--kill-child', '--mount-proc', '--uts', '--ipc', '--cgroup'],
      ['sh', join(packageRoot, 'test/support/hosts/boot-systemd.sh'), folder, tarantool, process.execPath],
    ].flat();
    const host = new Launched(endWithTest([...enterCgroup, ...network.on(name, boot)]), process.env);
    const lifetime = setTimeout(() => host.signal('SIGKILL'), 1000 * maxLifetimeSeconds);
    this.#ends.push(async () => {
      clearTimeout(lifetime);
      host.signal('SIGKILL');
      await host.exit();
    });

    const isRunning = async () => {
      const systemdPid = await readFile(`/proc/${host.pid}/task/${host.pid}/children`, 'utf8');
      // Until the child is systemd, it can still have the files of this machine.
      if ((await readFile(`/proc/${systemdPid.trim()}/comm`, 'utf8')) !== 'systemd\n') return false;
      await writeFile(join(folder, 'pid'), systemdPid.trim());
      return (await this.run(name, 'systemctl is-system-running')) === 'running\n';
    };
    await waitFor(`${name} has booted`, () => isRunning().catch(() => false)).catch((cause: unknown) => {
      throw new Error(`${name} has printed:\n${host.output}`, { cause });
    });
  }
}

/** Removes a cgroup with the cgroups that systemd has created in it, once their processes have ended. */
async function removeCgroup(path: string): Promise<void> {
  const isEmpty = async () => (await readFile(join(path, 'cgroup.events'), 'utf8')).includes('populated 0');
  await waitFor(`${path} has no processes`, isEmpty);
  for (const entry of await readdir(path, { withFileTypes: true })) {
    if (entry.isDirectory()) await removeCgroup(join(path, entry.name));
  }
  await rmdir(path);
}

import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { defaultExposure, restrictProxy } from '../../../src/admin/setup/exposure.js';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { Launched } from '../processes/launched.js';
import { readDeployed } from './deploy.js';
import { DnsServer } from './dns-server.js';

/** Debian installs it where only root looks for programs. */
const environment = { PATH: `${process.env['PATH']}:/usr/sbin` };

export const hasHAProxy = (): Promise<boolean> =>
  promisify(execFile)('haproxy', ['-v'], { env: environment }).then(
    () => true,
    () => false,
  );

/** HAProxy with the configuration that setup writes for Compose, in front of gateways on this machine. */
export class HAProxy {
  readonly url: string;
  /** Has the gateways at 127.0.0.1 at first. */
  readonly dns: DnsServer;
  readonly #process: Launched;

  private constructor(url: string, dns: DnsServer, process: Launched) {
    this.url = url;
    this.dns = dns;
    this.#process = process;
  }

  /** Resolves when it accepts connections. `gatewayPorts` has one port for each server of the configuration. */
  static async start(
    directory: string,
    gatewayPorts: readonly number[],
    exposure = defaultExposure,
  ): Promise<HAProxy> {
    if (!(await hasHAProxy())) throw new Error('There is no HAProxy: install it, and put it on the PATH');
    const [port = 0] = await findFreePorts(1);
    const ports = [...gatewayPorts];
    const dns = new DnsServer();
    for (const index of ports.keys()) dns.addresses.set(`gateway${index + 1}`, '127.0.0.1');
    const shipped = await readDeployed('compose/haproxy.cfg');
    const local = shipped
      .replace(/^( +bind) .*$/m, `$1 127.0.0.1:${port}`)
      .replace('parse-resolv-conf', `nameserver test 127.0.0.1:${await dns.start()}`)
      .replaceAll(/^( +server \S+ \S+):\d+$/gm, (_line, server: string) => `${server}:${ports.shift()}`);
    const path = join(directory, 'haproxy.cfg');
    await writeFile(
      path,
      restrictProxy({ path, text: local }, { ...exposure, paths: [...exposure.paths, '/livez'] }).text,
    );
    const haproxy = new HAProxy(
      `http://127.0.0.1:${port}`,
      dns,
      new Launched(['haproxy', '-f', path], environment),
    );
    const isAccepting = async () => (await fetch(`${haproxy.url}/livez`).catch(() => null))?.status === 200;
    await waitFor('HAProxy passes requests on', isAccepting).catch((error: unknown) => {
      throw new Error(`HAProxy printed:\n${haproxy.#process.output}`, { cause: error });
    });
    return haproxy;
  }

  /** As {@link Launched.waitForOutput}. */
  waitForOutput(pattern: RegExp): Promise<RegExpExecArray> {
    return this.#process.waitForOutput(pattern);
  }

  async stop(): Promise<void> {
    this.#process.signal('SIGKILL');
    await this.#process.exit();
    this.dns.stop();
  }
}

import { mkdtempSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { type ConfigMap, mergeScopes } from '../../../src/config/scopes.js';
import { evaluateInConsole } from '../../../src/local/node-console.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { hasIPv6 } from '../../support/hosts/ipv6.js';
import { Launched } from '../../support/processes/launched.js';

export const names = ['north', 'south', 'west'];

/** Clients use IPv4. Its peers reach `west` by IPv6, and `south` by a unix socket. */
function iprotoOf(name: string, port: number | undefined) {
  const listen = [{ uri: `127.0.0.1:${port}` }];
  const uri = { south: 'unix/:./south.sock', west: hasIPv6 ? `[::1]:${port}` : undefined }[name];
  return uri === undefined ? { listen } : { listen: [...listen, { uri }], advertise: { peer: { uri } } };
}

/** Three nodes with `failover: manual`, which know nothing of this project. */
export class Shop {
  readonly folder = mkdtempSync(join(tmpdir(), 'shop-'));
  readonly configPath = join(this.folder, 'config.yaml');
  readonly ports: readonly number[];
  readonly #binary: string;
  readonly #processes = new Map<string, Launched>();

  constructor(binary: string, ports: readonly number[]) {
    this.#binary = binary;
    this.ports = ports;
  }

  async open(master: string): Promise<void> {
    await this.configure({ leader: master });
    await Promise.all(names.map((name) => this.start(name)));
    await this.console(master, `dofile('${import.meta.dirname}/shop-spaces.lua')`);
    for (const name of names)
      await waitFor(`${name} has the spaces`, () => this.console(name, 'box.func.opening_hours ~= nil'));
  }

  /** Writes config.yaml, with more options of the replica set. */
  async configure(options: ConfigMap): Promise<void> {
    const instances = names.map((name, at) => [name, { iproto: iprotoOf(name, this.ports[at]) }]);
    const own = {
      credentials: { users: { copier: { password: 'copier-secret', roles: ['replication'] } } },
      iproto: { advertise: { peer: { login: 'copier' } } },
      replication: { failover: 'manual' },
      instances: Object.fromEntries(instances),
    };
    await this.writeConfig({ groups: { all: { replicasets: { shop: mergeScopes(own, options) } } } });
  }

  protected async writeConfig(config: object): Promise<void> {
    await writeFile(this.configPath, stringify({ feedback: { enabled: false }, ...config }), { mode: 0o600 });
  }

  /** `modules` is put at the start of LUA_PATH. */
  async start(name: string, modules = ''): Promise<void> {
    const node = this.#launch(name, ['--name', name, '--config', this.configPath], modules);
    const isReady = "box.info.status == 'running' and not require('config'):info().status:find('progress')";
    await waitFor(`${name} runs`, () => node.hasEnded || this.console(name, isReady), { timeoutMs: 40_000 });
    if (node.hasEnded) throw new Error(`${name} has ended with ${await node.exit()}:\n${node.output}`);
  }

  startApplication(): Launched {
    return this.#launch('application', [
      `${import.meta.dirname}/shop-application.lua`,
      ...this.ports.map(String),
    ]);
  }

  async stop(name: string, signal: NodeJS.Signals): Promise<void> {
    this.#processes.get(name)?.signal(signal);
    await this.#processes.get(name)?.exit();
  }

  /** Resolves to the first result; rejects with the error of the line. */
  async console(name: string, line: string): Promise<unknown> {
    const path = join(this.folder, 'var/run', name, 'tarantool.control');
    const output = await evaluateInConsole(line, { path, signal: AbortSignal.timeout(20_000) });
    const [result] = parse(output.slice(output.indexOf('---'))) ?? [];
    if (result?.error !== undefined) throw new Error(String(result.error));
    return result;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#processes.keys()].map((name) => this.stop(name, 'SIGKILL')));
    await rm(this.folder, { recursive: true });
  }

  #launch(name: string, args: readonly string[], modules = ''): Launched {
    const launched = new Launched(
      [this.#binary, ...args],
      { PATH: process.env['PATH'], LUA_PATH: modules + (process.env['LUA_PATH'] ?? ';;') },
      this.folder,
    );
    this.#processes.set(name, launched);
    return launched;
  }
}

import { execFileSync } from 'node:child_process';
import { appendFile, mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { parse } from 'yaml';
import { getDefaultClusterConfigPath, packageRoot } from '../../../src/base/package-root.js';
import { bundledProgram } from '../../../tools/testkit/bundled-program.js';
import { callerOf, type Caller } from '../callers.js';
import { Launched } from './launched.js';
import { Place } from './place.js';

const program = [process.execPath, bundledProgram];
const startCommand = /^(.*)npx employee-gateway start$/m;
const installCommand = /^npm install (\S+)$/m;

const folderOf = (example: string) => join(packageRoot, 'examples', example);
const readTypes = (folder: string) => readFile(join(folder, 'operations/spaces.d.ts'), 'utf8');

async function readClusterSettings(path: string): Promise<unknown> {
  return { ...parse(await readFile(path, 'utf8')), roles_cfg: null };
}

/** Resolves to the code blocks of an example's README, in their order. */
export async function readCodeBlocks(example: string): Promise<string[]> {
  const readme = await readFile(join(folderOf(example), 'README.md'), 'utf8');
  return Array.from(readme.matchAll(/^```\w+\n(.*?)^```/gms), ([, text = '']) => text);
}

/** A running copy of a folder of examples/, set up by the first code block of its README. */
export class ExampleProject {
  readonly #example: string;
  readonly #place: Place;
  readonly #gateway: Launched;

  private constructor(example: string, place: Place, gateway: Launched) {
    this.#example = example;
    this.#place = place;
    this.#gateway = gateway;
  }

  /** `settings` are added to `.env`. A package that the README installs is taken from this checkout. */
  static async start(example: string, settings: readonly string[] = []): Promise<ExampleProject> {
    const [setup = ''] = await readCodeBlocks(example);
    const place = await Place.create();
    await mkdir(join(place.directory, 'node_modules'));
    await symlink(packageRoot, join(place.directory, 'node_modules/employee-gateway'));
    const script = setup
      .replace(startCommand, '')
      .replace(installCommand, 'ln -s "$$0/node_modules/$1" node_modules');
    execFileSync('sh', ['-ec', script, packageRoot], { cwd: place.directory });
    if (settings.length > 0) await appendFile(join(place.directory, '.env'), settings.join('\n'));

    const config = await readFile(place.configPath, 'utf8');
    const withFreePorts = config.replaceAll(/:330(\d)/g, (_, number) => `:${place.ports[number - 1]}`);
    await writeFile(place.configPath, withFreePorts);

    const variables = startCommand.exec(setup)?.[1]?.match(/\S+/g) ?? [];
    const gateway = new Launched(
      ['env', ...variables, ...program, 'start'],
      place.environment,
      place.directory,
    );
    await gateway.waitForOutput(/Ctrl-C stops everything/);
    return new ExampleProject(example, place, gateway);
  }

  get url(): string {
    return this.#place.url;
  }

  async waitForViewAsLink(): Promise<string> {
    const [link] = await this.#gateway.waitForOutput(/http\S+#view-as=\S+/);
    return link;
  }

  /** Starts a command of `employee-gateway` in the project. */
  launch(args: readonly string[]): Launched {
    return new Launched([...program, ...args], this.#place.environment, this.#place.directory);
  }

  /** Resolves to a client with the token that a command of the README prints. */
  async signIn(tokenCommand: string): Promise<Caller> {
    const run = this.launch(tokenCommand.replace('npx employee-gateway ', '').split(' '));
    expect(await run.exit(), run.output).toBe(0);
    return callerOf(this.url, /^eyJ\S+/m.exec(run.output)?.[0]);
  }

  /** Starts the example's own tests, which report in TAP. */
  launchTests(options: readonly string[] = []): Launched {
    const command = [process.execPath, '--test', '--test-reporter=tap', ...options];
    return new Launched(command, this.#place.environment, this.#place.directory);
  }

  /** Asserts that the example has the cluster settings of a new project, and the types that `start` generates. */
  async expectCurrentFiles(): Promise<void> {
    const folder = folderOf(this.#example);
    const shipped = await readClusterSettings(getDefaultClusterConfigPath(packageRoot));
    expect(await readClusterSettings(join(folder, 'config.yaml'))).toEqual(shipped);
    expect(await readTypes(folder)).toBe(await readTypes(this.#place.directory));
  }

  async stop(): Promise<void> {
    this.#gateway.signal('SIGTERM');
    await this.#gateway.exit();
    await this.#place.leave();
  }
}

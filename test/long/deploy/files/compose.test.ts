import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { decideAccessMode } from '../../../../src/config/access-mode.js';
import { readClusterConfig } from '../../../../src/config/cluster-config.js';
import { parseSettings } from '../../../../src/config/settings.js';
import { healthPaths } from '../../../../src/http/health.js';
import { packageRoot } from '../../../../src/base/package-root.js';
import {
  deployed,
  readDeployed,
  readEnvironment,
  readYaml,
  settingNames,
} from '../../../support/hosts/deploy.js';

const service = z.looseObject({
  image: z.string(),
  build: z.object({ context: z.string(), dockerfile: z.string(), target: z.string() }).optional(),
  environment: z.record(z.string(), z.union([z.string(), z.number()])).default({}),
  volumes: z.array(z.string()).default([]),
  configs: z.array(z.object({ source: z.string(), target: z.string() })).default([]),
  entrypoint: z.array(z.string()).default([]),
  working_dir: z.string().default('/'),
  env_file: z.union([z.string(), z.array(z.string())]).optional(),
  stop_grace_period: z.string().optional(),
  read_only: z.boolean(),
  depends_on: z.record(z.string(), z.unknown()).default({}),
});
const compose = z.looseObject({
  services: z.record(z.string(), service),
  configs: z.record(z.string(), z.object({ file: z.string() })),
  volumes: z.record(z.string(), z.unknown()),
});

const { services, configs, volumes } = compose.parse((await readYaml('compose/compose.yaml'))[0]);
const named = (pattern: RegExp) => Object.entries(services).filter(([name]) => pattern.test(name));
const listFiles = (pattern: RegExp) =>
  new Set(named(pattern).flatMap(([, each]) => each.configs.map(({ source }) => configs[source]?.file)));
const dockerfile = await readDeployed('Dockerfile');
const passwords = await readEnvironment('compose/passwords.env.example');
/** `${NAME:?why}`: a variable without which nothing starts. */
const required = (value: string | number) => /^\$\{(\w+):\?/.exec(String(value))?.[1];

describe('deploy/compose/compose.yaml', () => {
  test('runs each node of deploy/config.yaml under its name, with its data in a volume of its own', async () => {
    const { nodes } = await readClusterConfig(deployed('config.yaml'));
    const running = named(/^instance/);
    expect(running.map(([name]) => name)).toEqual(nodes.map(({ name }) => name));
    const folder = /^WORKDIR (\S+employees)$/m.exec(dockerfile)?.[1];
    for (const [name, { environment, volumes: mounts }] of running) {
      expect(environment['TT_INSTANCE_NAME']).toBe(name);
      expect(mounts).toEqual([`${name}:${folder}/var`]);
      expect(volumes).toHaveProperty(name);
    }
  });

  test('gives the nodes the file without the spaces, and the gateways the whole file', () => {
    expect(listFiles(/^instance/)).toEqual(new Set(['node-config.yaml']));
    expect(listFiles(/^(gateway|tools)/)).toEqual(new Set(['../config.yaml']));
  });

  test('gives the nodes the passwords that deploy/config.yaml asks for', async () => {
    const text = await readDeployed('config.yaml');
    const asked = [...text.matchAll(/env: (\w+_PASSWORD)/g)].map(([, name]) => name);
    for (const [, { environment }] of named(/^instance/)) {
      for (const name of asked) expect(required(environment[name ?? ''] ?? '')).toBe(name);
    }
    expect(Object.keys(passwords)).toEqual(asked);
  });

  test('writes the passwords of the gateways to the files that they read', async ({ onTestFinished }) => {
    const {
      entrypoint,
      environment,
      working_dir: directory,
      volumes: mounts,
    } = service.parse(services['passwords']);
    expect(required(environment['CURRENT'] ?? '')).toBe('GATEWAY_PASSWORD');
    const cwd = await mkdtemp(join(tmpdir(), 'passwords-'));
    onTestFinished(() => rm(cwd, { recursive: true }));
    const [program = '', ...args] = entrypoint;
    execFileSync(program, args, { cwd, env: { CURRENT: '-a $b;', NEXT: '' } });
    for (const [, gateway] of named(/^gateway/)) {
      const read = (name: string) =>
        readFile(String(gateway.environment[name]).replace(directory, cwd), 'utf8');
      expect(gateway.volumes).toEqual([`${mounts[0]}:ro`]);
      expect(await read('TARANTOOL_PASSWORD_FILE')).toBe('-a $b;\n');
      expect(await read('TARANTOOL_NEXT_PASSWORD_FILE')).toBe('\n');
    }
  });

  test('keeps all former data in two restores at the same time of day, and spares a running node', async ({
    onTestFinished,
  }) => {
    const cwd = await mkdtemp(join(tmpdir(), 'restore-'));
    onTestFinished(() => rm(cwd, { recursive: true }));
    const run = (script: string) =>
      execFileSync('bash', ['-ec', script], { cwd, encoding: 'utf8', stdio: 'pipe' });
    const [, , script = ''] = service.parse(services['restore']).entrypoint;
    const restore = `date() { echo noon; }; employee-gateway() { mkdir -p $DATA_DIR/a; touch $DATA_DIR/a/0.snap; }
      ${script.replaceAll('$$', '$').replaceAll(/\/(?=tmp|nodes|archive)/g, './')}`;
    run('mkdir -p nodes/a/lib/a archive/current; touch nodes/a/lib/a/0.snap');

    expect(() => run(`exec 9<nodes/a/lib/a; flock 9; ${restore}`)).toThrow('stop a first');
    run(restore);
    run(restore);
    expect(run('ls nodes/a/*/a/0.snap | wc -l; ls archive')).toMatch(/^3\ncurrent-until-noon-\w+\n$/);
  });

  test('sets nothing of the gateways that is no setting', async () => {
    const gateways = named(/^gateway/);
    expect(gateways).toHaveLength(2);
    for (const [, { environment, env_file: file = '' }] of gateways) {
      const given = Object.entries(environment).map(([name, value]) => [name, String(value)]);
      const variables = {
        ...Object.fromEntries(given),
        ...(await readEnvironment(`compose/${String(file)}.example`)),
      };
      expect(Object.keys(variables).filter((name) => !settingNames.has(name))).toEqual([]);
      const settings = parseSettings(variables, { cwd: '/', packageRoot });
      expect(decideAccessMode(settings)).toBe('token-required');
    }
  });

  test('mounts files that are there, builds stages that there are, and writes to nothing else', async () => {
    for (const { file } of Object.values(configs)) await stat(deployed(`compose/${file}`));
    for (const { build, configs: mounted, read_only: isReadOnly } of Object.values(services)) {
      expect(isReadOnly).toBe(true);
      for (const { source } of mounted) expect(configs).toHaveProperty(source);
      if (build === undefined) continue;
      await stat(deployed(`compose/${build.context}/${build.dockerfile}`));
      expect(dockerfile).toMatch(new RegExp(`^FROM \\S+ AS ${build.target}$`, 'm'));
    }
  });
});

describe('deploy/compose/haproxy.cfg', () => {
  test('sends requests to the gateways of compose.yaml, at their port, while they accept any', async () => {
    const text = await readDeployed('compose/haproxy.cfg');
    const servers = [...text.matchAll(/^ +server (\S+) (\S+):(\d+)$/gm)].map(([, ...words]) => words);
    const port = /^ +PORT=(\d+)/m.exec(dockerfile)?.[1];
    expect(servers).toEqual(named(/^gateway/).map(([name]) => [name, name, port]));
    expect(healthPaths).toContain(/^ +option httpchk GET (\S+)$/m.exec(text)?.[1]);
    expect(Object.keys(services['balancer']?.depends_on ?? {})).toEqual(servers.map(([name]) => name));
  });

  test('waits less for headers than for the next request, and an hour for an import', async () => {
    const text = await readDeployed('compose/haproxy.cfg');
    const seconds = (name: string) => Number(new RegExp(`^ +timeout ${name} (\\d+)s$`, 'm').exec(text)?.[1]);
    expect(seconds('http-request')).toBeLessThan(seconds('http-keep-alive'));
    expect(text).toMatch(/^ +http-request set-timeout server 1h if \{ path_beg \/import\/ \}$/m);
  });
});

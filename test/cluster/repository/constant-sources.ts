/* Reads the numbers that constants.test.ts cannot import: those of the Lua modules, of the settings, and of the recipes in deploy/. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { z } from 'zod';
import { asObject } from '../../../src/base/json.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { parseSettings } from '../../../src/config/settings.js';
import { defineVariables } from '../../../src/config/variables.js';
import { readDeployed, readEnvironment, readUnit, readYaml } from '../../support/hosts/deploy.js';
import { findTestTarantool } from '../../support/tarantool.js';

const directories = { cwd: '/', packageRoot };

export const defaults = parseSettings({}, directories);

/** Returns the largest value that a setting accepts. Its default must be a positive integer. */
export function findMaxOfSetting(name: 'REQUEST_TIMEOUT_MS' | 'POLL_INTERVAL_MS'): number {
  const schema = defineVariables(directories)[name];
  let accepted = schema.parse(undefined);
  let refused = Number.MAX_SAFE_INTEGER;
  while (refused - accepted > 1) {
    const middle = accepted + Math.floor((refused - accepted) / 2);
    if (schema.safeParse(String(middle)).success) accepted = middle;
    else refused = middle;
  }
  return accepted;
}

/** Loads the Lua application. Resolves to a function that returns a constant of a module, and throws if the module lacks it. */
export async function loadLuaConstants(): Promise<(modulePath: string, name: string) => number> {
  const { path } = await findTestTarantool();
  const { stdout } = await promisify(execFile)(path, [`${import.meta.dirname}/print-constants.lua`], {
    cwd: `${packageRoot}cluster/instances.enabled/employees`,
  });
  const values = new Map<string, number>();
  for (const line of stdout.split('\n')) {
    const [modulePath, name, value] = line.split(' ');
    values.set(`${modulePath} ${name}`, Number(value));
  }

  return (modulePath, name) => {
    const value = values.get(`${modulePath} ${name}`);
    if (value === undefined) throw new Error(`${modulePath}.lua has no constant ${name}`);
    return value;
  };
}

/** Returns the milliseconds of a duration such as `500ms` or `20s`. A number without a unit counts seconds. */
function parseDurationMs(text: string | undefined): number {
  const [, count, unit] = /^(\d+)(ms|s|)$/.exec(text ?? '') ?? [];
  if (count === undefined) throw new Error(`Not a duration: ${text}`);
  return unit === 'ms' ? Number(count) : 1000 * Number(count);
}

/** How a recipe stops a gateway. */
export interface GatewayStop {
  readonly stopDelayMs: number;
  readonly stopTimeoutMs: number;
  /** The time from SIGTERM to SIGKILL. */
  readonly killAfterMs: number;
  /** The time until the health checks have noticed SIGTERM. */
  readonly noticeAfterMs: number;
}

function readStopSettings(variables: Readonly<Record<string, unknown>>) {
  const given = Object.entries(variables).filter(([name]) => name.startsWith('STOP_'));
  const texts = Object.fromEntries(given.map(([name, value]) => [name, String(value)]));
  const { stopDelayMs, stopTimeoutMs } = parseSettings(texts, directories);
  return { stopDelayMs, stopTimeoutMs };
}

const proxyLines = (await readDeployed('compose/haproxy.cfg')).split('\n').map((line) => line.trim());

/** Returns the duration that follows these words at the start of a line of the proxy's configuration, which systemd uses too. */
export function readProxyMs(words: string): number {
  const line = proxyLines.find((candidate) => candidate.startsWith(`${words} `));
  return parseDurationMs(line?.slice(words.length + 1).split(' ')[0]);
}

const proxyCheckMs = readProxyMs('default-server check inter');

export async function readSystemdStop(): Promise<GatewayStop> {
  const unit = await readUnit('systemd/employee-gateway.service');
  return {
    ...readStopSettings(await readEnvironment('systemd/gateway.env.example')),
    killAfterMs: parseDurationMs(unit.get('Service')?.get('TimeoutStopSec')?.[0]),
    noticeAfterMs: proxyCheckMs,
  };
}

const composeSchema = z.object({
  services: z.object({
    gateway1: z.object({ stop_grace_period: z.string(), environment: z.record(z.string(), z.unknown()) }),
  }),
});

export async function readComposeStop(): Promise<GatewayStop> {
  const [file] = await readYaml('compose/compose.yaml');
  const gateway = composeSchema.parse(file).services.gateway1;
  return {
    ...readStopSettings(gateway.environment),
    killAfterMs: parseDurationMs(gateway.stop_grace_period),
    noticeAfterMs: proxyCheckMs,
  };
}

const containerSchema = z.object({
  env: z.array(z.object({ name: z.string(), value: z.string().optional() })),
  readinessProbe: z.object({ periodSeconds: z.number(), failureThreshold: z.number() }),
});
const podSchema = z.object({
  terminationGracePeriodSeconds: z.number(),
  containers: z.tuple([containerSchema]),
});
const deploymentSchema = z.object({ spec: z.object({ template: z.object({ spec: podSchema }) }) });

export async function readKubernetesStop(): Promise<GatewayStop> {
  const documents = await readYaml('kubernetes/gateway.yaml');
  const deployment = documents.find((document) => asObject(document)['kind'] === 'Deployment');
  const pod = deploymentSchema.parse(deployment).spec.template.spec;
  const [{ env, readinessProbe }] = pod.containers;
  return {
    ...readStopSettings(Object.fromEntries(env.map(({ name, value }) => [name, value]))),
    killAfterMs: 1000 * pod.terminationGracePeriodSeconds,
    noticeAfterMs: 1000 * readinessProbe.periodSeconds * readinessProbe.failureThreshold,
  };
}

import { readFile } from 'node:fs/promises';
import { cpus, loadavg, totalmem } from 'node:os';
import { join } from 'node:path';
import { asObject } from '../../src/base/json.js';
import { packageRoot } from '../../src/base/package-root.js';

const packages = ['mercurius', 'graphql-jit', '@apollo/server', 'fastify', 'graphql', 'tarantool-driver'];

/** One line with the machine, its load before the run, and the versions: docs/performance.md needs it with each result. */
export async function describeEnvironment(): Promise<string> {
  const cores = cpus();
  const versions = await Promise.all(packages.map(async (name) => `${name} ${await readVersion(name)}`));
  return [
    `${cores.length} × ${cores[0]?.model.trim()}, ${Math.round(totalmem() / 2 ** 30)} GB`,
    `load average ${(loadavg()[0] ?? 0).toFixed(1)}`,
    `Node ${process.versions.node}`,
    ...versions,
  ].join(', ');
}

async function readVersion(name: string): Promise<string> {
  const text = await readFile(join(packageRoot, 'node_modules', name, 'package.json'), 'utf8');
  const { version } = asObject(JSON.parse(text));
  return String(version);
}

import { spawnSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import type { TestOptions } from 'vitest';
import { findPostgres } from '../../tools/bench/pages/peer/programs.js';
import type { Need } from '../../tools/gate/needs.js';
import { usesVshard } from '../../tools/testkit/sharded-nodes.js';
import { findFaketime } from '../../tools/testkit/wall-clocks.js';
import { findChromium, findFirefox } from './browser/find-browser.js';
import { isFullSize } from './full-size.js';
import { canBootSystemd } from './hosts/cgroups.js';
import { canCreateHosts } from './hosts/hosts.js';
import { hasIPv6 } from './hosts/ipv6.js';
import { hasGitHistory } from './older-versions.js';
import { findOlderTarantool, findTestTarantool } from './tarantool.js';

const tarantool = await findTestTarantool();
const chromium = await findChromium();
const firefox = await findFirefox();
const postgres = await findPostgres(process.env).catch(() => null);

const succeeds = (program: string, ...args: readonly string[]): boolean =>
  spawnSync(program, args, { timeout: 30_000 }).status === 0;

/** True if the tested Tarantool has this version, such as `3.5`, or a later version. */
export const isTarantoolAtLeast = (version: string): boolean =>
  tarantool.version.localeCompare(version, 'en', { numeric: true }) >= 0;

const probes: Record<Need, () => boolean> = {
  'Tarantool 2': () => !isTarantoolAtLeast('3'),
  'Tarantool 3': () => isTarantoolAtLeast('3'),
  'a second Tarantool 3': () => findOlderTarantool() !== null,
  vshard: () => usesVshard(tarantool),
  Chromium: () => chromium !== null,
  Firefox: () => firefox !== null,
  curl: () => succeeds('curl', '--version'),
  faketime: () => findFaketime() !== undefined,
  Python: () => succeeds('python3', '--version'),
  'the Python module tarantool': () => succeeds('python3', '-c', 'import tarantool'),
  rclone: () => succeeds('rclone', 'version'),
  SeaweedFS: () => succeeds('weed', 'version'),
  PostgreSQL: () => postgres !== null,
  'the Git history': hasGitHistory,
  IPv6: () => hasIPv6,
  'mount namespaces': () => succeeds('unshare', '--mount', 'true'),
  'user namespaces': () => succeeds('unshare', '-Urm', 'mount', '-t', 'tmpfs', 'disk', tmpdir()),
  'network namespaces': canCreateHosts,
  'systemd with cgroup v2': canBootSystemd,
  'FULL_SIZE=1': () => isFullSize,
};

/** Options for a long test or suite that reaches code of its own on Tarantool 2. The gate runs it with both versions. */
export const alsoOnTarantool2: TestOptions = { tags: ['tarantool-2'] };

/** Options that skip a test or suite unless it has all that it needs. The gate fails on any other kind of skip. */
export function needs(...needed: readonly Need[]): TestOptions {
  const options = needed.includes('Tarantool 2') ? alsoOnTarantool2 : {};
  const missingNeeds = needed.filter((need) => !probes[need]());
  if (missingNeeds.length === 0) return { ...options };
  return { ...options, skip: true, meta: { missingNeeds } };
}

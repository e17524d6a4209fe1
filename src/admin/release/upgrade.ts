import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { OperatorError } from '../../base/errors.js';
import { runInSlices } from '../../base/slices.js';
import { compileConfig } from '../../config/compiled-config.js';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import { bundledApplicationDir } from '../../node-setup/node-command.js';
import { type CompiledDeclaration, compileDeclaration } from '../../records/declaration/compile.js';
import { parseDeclarationInSlices } from '../../records/declaration/declaration.js';
import { computeVariant, isSameDeclaration } from '../../records/declaration/variant.js';
import { findLeaderStatus, type ObservedShards } from '../../shards/observed-shards.js';
import { protocolVersion } from '../../tarantool/protocol-version.js';
import type { NodeSteps } from '../node-steps.js';
import type { StoredSource } from '../steps/step-results.js';
import type { UpgradeRequest } from '../steps/step-table.js';
import { restoreEmptyMaps } from './empty-maps.js';

/* Up to 0.11.0, the nodes have stored only the source of a declaration. An upgrade adds its compiled form, and changes no space. */

/** The nodes of the previous release lack these modules. */
const sentModules = ['records.releases.storage', 'records.operator.upgrade'];

/**
 * Stores the compiled form on each shard that lacks it. Resolves to false if there was nothing to do. Rejects with OperatorError, also
 * if nodes of the previous release serve another file.
 */
export async function upgradeStoredDeclarations(
  nodes: NodeSteps,
  cluster: ClusterDefinition,
): Promise<boolean> {
  const steps = nodes.withPreamble(await buildModuleLoader());
  let hasStored = false;
  for (const shard of nodes.shards.all) {
    const { node, result: sources } = await readOutdatedSources(steps, shard);
    if (sources.length === 0) continue;

    // The settings of the role are only in the file, and an upgrade must not change what running nodes serve.
    const served = findLeaderStatus(shard.replicaSet.view)?.declaration;
    if (served !== undefined && !isSameDeclaration(served, cluster.declaration))
      throw new OperatorError(`${node} serves the declaration ${served.hash}, and not ${cluster.path}`, [
        'release this file with the version that is running, and then upgrade again',
      ]);
    await steps.runOnLeader(shard, 'upgrade.store', await compileStoredSources(sources, cluster));
    hasStored = true;
  }
  return hasStored;
}

async function readOutdatedSources(steps: NodeSteps, shard: ObservedShards['all'][number]) {
  // This call waits for a leader, whose version is unknown before.
  const uncompiled = await steps.runOnLeader(shard, 'upgrade.read');
  const leader = shard.replicaSet.view.nodes.find(({ name }) => name === uncompiled.node);
  // A leader of the previous release follows its file, so a compiled form from before its last restart can have outdated settings.
  const isCurrentVersion = leader?.status?.protocol === protocolVersion;
  return isCurrentVersion ? uncompiled : steps.runOnLeader(shard, 'upgrade.read_all');
}

async function buildModuleLoader(): Promise<string> {
  const statements = sentModules.map(async (name) => {
    const hex = await readFile(join(bundledApplicationDir, `${name.replaceAll('.', '/')}.lua`), 'hex');
    return `package.preload['${name}'] = loadstring(('${hex}'):fromhex(), '${name}')`;
  });
  return (await Promise.all(statements)).join(' ');
}

/** Compiles the stored declarations, oldest first. The file stands for its own declaration, which then is the current one. */
export async function compileStoredSources(
  sources: readonly StoredSource[],
  cluster: ClusterDefinition,
): Promise<UpgradeRequest> {
  const declarations: CompiledDeclaration[] = [];
  let currentHash: string | undefined;
  for (const source of sources) {
    const { declaration, isValid } = isSameDeclaration(source, cluster.declaration)
      ? { declaration: await compileConfig(cluster), isValid: true }
      : await compileSource(source, cluster);
    declarations.push(declaration);
    if (currentHash !== cluster.declaration.hash) currentHash = isValid ? source.hash : undefined;
  }
  return { declarations, current_hash: currentHash };
}

async function compileSource(source: StoredSource, { nodeSettings }: ClusterDefinition) {
  const given = restoreEmptyMaps(source.spaces);
  const { spaces, problems } = await runInSlices(parseDeclarationInSlices(given));
  const { hash, variant = computeVariant(given, hash), access: givenAccess } = source;

  // Positions count all fields, so a space without one of them cannot be compiled.
  const completeSpaces = spaces.filter(({ fields }) =>
    fields.every(({ index }, position) => index === position),
  );
  const declaration = await runInSlices(
    compileDeclaration({
      spaces: completeSpaces,
      declaration: { hash, variant, given, givenAccess },
      nodeSettings,
    }),
  );
  return { declaration, isValid: problems.length === 0 };
}

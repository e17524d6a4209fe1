import { OperatorError } from '../../base/errors.js';
import { type DeclarationId, isSameDeclaration, nameDeclaration } from '../../records/declaration/variant.js';
import { listAllNodes } from '../../shards/observed-shards.js';
import type { NodeSteps } from '../node-steps.js';

/** A reload takes milliseconds, unless it stores a user on a leader that has lost its quorum. */
const reloadTimeoutMs = 10_000;
/** The time of two polls. For this long after a reload, the known status of a node can still be from before the reload. */
const statusDelayMs = 2_000;

export interface OutdatedCallers {
  /** The hashes of the other files that gateways still serve. */
  readonly gateways: readonly string[];
  /** The hashes of the other files that only commands use, such as a running export. They read no new file. */
  readonly commands: readonly string[];
}

/**
 * Makes the nodes read a new config.yaml from their hosts, and tells which nodes and gateways still have another file. A file is
 * identified by the hash and the variant of its declaration.
 */
export class ConfigRollout {
  readonly #nodes: NodeSteps;
  readonly #released: DeclarationId;
  /** The time at which each node has read the file, by the name of the node. */
  readonly #reloadedAt = new Map<string, number>();

  constructor(nodes: NodeSteps, released: DeclarationId) {
    this.#nodes = nodes;
    this.#released = released;
  }

  hasReloaded(node: string): boolean {
    return this.#reloadedAt.has(node);
  }

  /** Returns the names of the nodes that have not read the file. */
  listOutdatedNodes(): readonly string[] {
    const names = listAllNodes(this.#nodes.shards).map(({ name }) => name);
    return names.filter((name) => !this.hasReloaded(name));
  }

  /** Returns the hashes of the other declarations that are still in use, as the reachable nodes report them. */
  listOutdatedCallers(): OutdatedCallers {
    const ofGateways = new Set<string>();
    const ofCommands = new Set<string>();
    for (const { reach, status } of listAllNodes(this.#nodes.shards)) {
      const declaration = status?.declaration;
      if (reach !== 'reachable' || declaration === undefined) continue;

      // `hasGateways` tells whether gateways with the node's own hash call the node. `ofGateways` lists the hashes of all other gateways.
      const names = [...declaration.ofGateways];
      if (declaration.hasGateways === true) names.push(nameDeclaration(declaration, this.#released));
      for (const name of names) {
        if (name === this.#released.hash || name === this.#released.variant) continue;
        const callers = declaration.ofCommands?.includes(name) ? ofCommands : ofGateways;
        callers.add(name);
      }
    }
    return { gateways: [...ofGateways], commands: [...ofCommands] };
  }

  /** Tries once to reload each outdated node. Rejects with OperatorError if a host has another file. */
  async reloadOutdatedNodes(): Promise<void> {
    this.#forgetRevertedNodes();

    const leaders = this.#nodes.shards.all.map(({ replicaSet }) => replicaSet.view.leader);
    const outdated = this.listOutdatedNodes();
    const outdatedFollowers = outdated.filter((name) => !leaders.includes(name));
    const outdatedLeaders = outdated.filter((name) => leaders.includes(name));
    // The leaders reload last, so that no space changes if the host of a follower lacks the file.
    for (const name of [...outdatedFollowers, ...outdatedLeaders]) await this.#reload(name);
  }

  /** Marks a node as outdated again if it has restarted with another file since its reload. */
  #forgetRevertedNodes(): void {
    for (const { name, reach, status } of listAllNodes(this.#nodes.shards)) {
      const reloadedAt = this.#reloadedAt.get(name);
      if (reloadedAt === undefined || reach !== 'reachable') continue;

      const isStatusCurrent = performance.now() > reloadedAt + statusDelayMs;
      const hasFile =
        status?.declaration !== undefined && isSameDeclaration(status.declaration, this.#released);
      if (isStatusCurrent && !hasFile) this.#reloadedAt.delete(name);
    }
  }

  /** Reloads one node. A node that does not reply with a hash stays outdated. */
  async #reload(node: string): Promise<void> {
    const loaded = await this.#nodes.tryWithTimeout({ node, timeoutMs: reloadTimeoutMs }, 'release.reload', {
      with_variant: true,
    });
    if (loaded === undefined) return;

    if (!isSameDeclaration(loaded, this.#released)) {
      const actual = nameDeclaration(loaded, this.#released);
      const expected = nameDeclaration(this.#released, loaded);
      throw new OperatorError(`${node} has read the declaration ${actual}, not ${expected}`, [
        'put this config.yaml on its host, and release it again',
      ]);
    }
    this.#reloadedAt.set(node, performance.now());
  }
}

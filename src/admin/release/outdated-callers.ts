import { type DeclarationId, nameDeclaration } from '../../records/declaration/variant.js';
import { listAllNodes, type ObservedShards } from '../../shards/observed-shards.js';

export interface OutdatedCallers {
  /** The hashes of the other files that gateways still serve. */
  readonly gateways: readonly string[];
  /** The hashes of the other files that only commands use, such as a running export. They read no new file. */
  readonly commands: readonly string[];
}

/** Returns the hashes of the other declarations that are still in use, as the reachable nodes report them. */
export function listOutdatedCallers(shards: ObservedShards, released: DeclarationId): OutdatedCallers {
  const ofGateways = new Set<string>();
  const ofCommands = new Set<string>();
  for (const { reach, status } of listAllNodes(shards)) {
    const declaration = status?.declaration;
    if (reach !== 'reachable' || declaration === undefined) continue;

    // `hasGateways` tells whether gateways with the node's own hash call the node. `ofGateways` lists the hashes of all other gateways.
    const names = [...declaration.ofGateways];
    if (declaration.hasGateways === true) names.push(nameDeclaration(declaration, released));
    for (const name of names) {
      if (name === released.hash || name === released.variant) continue;
      const callers = declaration.ofCommands?.includes(name) ? ofCommands : ofGateways;
      callers.add(name);
    }
  }
  return { gateways: [...ofGateways], commands: [...ofCommands] };
}

interface Callers {
  readonly ofGateways: readonly string[];
  readonly ofCommands?: readonly string[] | undefined;
}

/** Returns the hashes with which gateways call these nodes, other than each node's own. Leaves out commands, which end by themselves. */
export function listOtherDeclarations(declarations: readonly Callers[]): readonly string[] {
  const hashes = declarations.flatMap(({ ofGateways, ofCommands = [] }) =>
    ofGateways.filter((hash) => !ofCommands.includes(hash)),
  );
  return [...new Set(hashes)];
}

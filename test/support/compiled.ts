import { runAtOnce } from '../../src/base/slices.js';
import { type CompiledDeclaration, compileDeclaration } from '../../src/records/declaration/compile.js';
import { parseDeclaration } from '../../src/records/declaration/declaration.js';
import { hashDeclaration } from '../../src/records/declaration/hash.js';
import { computeVariant } from '../../src/records/declaration/variant.js';

interface RoleSettings {
  readonly spaces: object;
  readonly access?: object;
  readonly removed_spaces?: readonly string[];
}

/** Compiles these keys of `roles.records`, as a command or a gateway sends them to a node. */
export function compileSettings({
  spaces: given,
  access: givenAccess,
  removed_spaces: removedSpaces = [],
}: RoleSettings): CompiledDeclaration {
  const hash = hashDeclaration(given, givenAccess, removedSpaces);
  const declaration = { hash, variant: computeVariant(given, hash), given, givenAccess, removedSpaces };
  const nodeSettings = { settings: {}, settingsByNode: {} };
  return runAtOnce(compileDeclaration({ spaces: parseDeclaration(given).spaces, declaration, nodeSettings }));
}

import { inspect } from 'node:util';
import { parse, stringify } from 'yaml';
import { asObject } from '../../src/base/json.js';
import { parseDeclaration } from '../../src/records/declaration/declaration.js';
import { addMissingRules } from '../../src/records/declaration/missing-rules.js';

/** Spares the large declarations without rules a parse. */
const mayHaveRules = (declaration: unknown): boolean =>
  /\b(claim|read|write|add|update|remove|rules):/.test(
    inspect(declaration, { depth: null, maxArrayLength: null }),
  );

/**
 * Returns a declaration with `true` for each rule that it needs but lacks, so that a test declares only the rules that it is about. An
 * invalid declaration stays unchanged.
 */
export function withOpenSpaces<Declaration>(given: Declaration): Declaration {
  if (!mayHaveRules(given)) return given;

  // As config.yaml has it: without the keys that are undefined.
  const declaration = asObject(parse(stringify(given, { aliasDuplicateObjects: false })));
  const { spaces, problems } = parseDeclaration(declaration);
  if (problems.length > 0) return given;

  const incompleteSpaces = addMissingRules({ spaces, declaration, isSelectOnly: false }).filter(
    ({ missingRules, renamedTo }) => missingRules.length > 0 && renamedTo === null,
  );
  if (incompleteSpaces.length === 0) return given;

  const entries = incompleteSpaces.map(({ name, missingRules }) => {
    const openRules = Object.fromEntries(missingRules.map(({ kind }) => [kind, true]));
    return [name, { ...asObject(asObject(given)[name]), ...openRules }];
  });
  return { ...given, ...Object.fromEntries(entries) };
}

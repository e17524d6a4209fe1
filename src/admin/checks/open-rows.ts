import { snakeCase } from '../../records/model/names.js';
import {
  combineSpaceRules,
  findRulePath,
  findSpace,
  getRelationName,
  listChangeableFields,
  listDeclaredSpaces,
  type Space,
} from '../../records/model/space.js';
import { type CheckVerdict, warning } from './findings.js';
import { requiresClaim } from './settable-fields.js';

/** Warns of the spaces that probably lack a rule by mistake. Any declared rule of that kind ends the warning. */
export const warnOfOpenRows = (spaces: readonly Space[]): readonly CheckVerdict[] =>
  listDeclaredSpaces(spaces).flatMap((space) => [
    ...warnOfVisibleChildren(space, spaces),
    ...warnOfForeignEdits(space),
  ]);

const canHideRows = (space: Space): boolean =>
  (space.rules.get(findRulePath(space, 'read') ?? '') ?? true) !== true;

function warnOfVisibleChildren(space: Space, spaces: readonly Space[]): readonly CheckVerdict[] {
  if (findRulePath(space, 'read') !== null) return [];
  const reference = space.fields.find(
    ({ references, isNullable }) =>
      references !== null && !isNullable && canHideRows(findSpace(references, spaces)),
  );
  if (reference === undefined) return [];

  const rule = `read: { ${snakeCase(getRelationName(reference))}: readable }`;
  return [
    warning(
      `a client can read the ${space.name} of ${reference.references} that are hidden from it`,
      `give ${space.name} the rule \`${rule}\`; read: true keeps the current behavior`,
    ),
  ];
}

function warnOfForeignEdits(space: Space): readonly CheckVerdict[] {
  const isUpdatable = space.hasMutations && listChangeableFields(space).length > 0;
  if (!isUpdatable || findRulePath(space, 'update') !== null) return [];
  const author = space.fields.find(({ preset, isSetOnUpdate }) => preset === 'sub' && !isSetOnUpdate);
  if (author === undefined || requiresClaim(combineSpaceRules(space, ['read', 'write']), author, space))
    return [];

  return [
    warning(
      `a client can edit ${space.name} whose ${author.name} is another user`,
      `give ${space.name} the rule \`update: { ${author.name}: { claim: sub } }\`, and the same as remove; update: true keeps the current behavior`,
    ),
  ];
}

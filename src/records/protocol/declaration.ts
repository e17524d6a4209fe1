import { snakeCase } from '../model/names.js';
import { declaredOf, type Space, type SpaceField } from '../model/space.js';

/* How a gateway tells the nodes which declaration it has: releases/gateways.lua. Nodes before version 0.5 ignore these arguments. */

/** Those of a call about a space. */
export function argumentsOf(space: Space | undefined, request: object, options?: object): readonly unknown[] {
  if (space?.declarationHash !== undefined) return [request, options ?? null, space.declarationHash];
  return options === undefined ? [request] : [request, options];
}

const namesOf = ({ name, renamedFrom }: Pick<Space, 'name' | 'renamedFrom'>) =>
  renamedFrom === null ? { name } : { name, renamed_from: renamedFrom };

const outlineField = (field: SpaceField) => ({
  ...namesOf(field),
  ...(field.references !== null && { references: field.references }),
  ...(field.inverse !== null && { inverse: field.inverse }),
});

/** Those of a status poll. A node that has no declaration with this hash asks for its outline. */
export function pollArgumentsOf(
  spaces: readonly Space[],
  { needsOutline }: { needsOutline: boolean },
): readonly unknown[] {
  const hash = spaces[0]?.declarationHash;
  if (hash === undefined) return [];
  if (!needsOutline) return [{ hash }];
  const outline = declaredOf(spaces).map((space) =>
    Object.assign(namesOf(space), {
      singular: space.names.code.toLowerCase(),
      plural: snakeCase(space.names.many),
      ...(space.isExisting && { existing: true }),
      fields: space.fields.map(outlineField),
    }),
  );
  return [{ hash, outline }];
}

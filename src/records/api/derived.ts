import type { RecordContext } from '../context.js';
import { listOperands } from '../model/derived.js';
import { listGraphqlNames } from '../model/names.js';
import { listPermissionsToSelect } from '../model/permissions.js';
import { readRowId, Row } from '../model/row.js';
import type { Space, SpaceField } from '../model/space.js';
import { chooseProjection } from '../query/projection.js';
import { createRowRead } from '../query/read.js';
import type { MaskedRow } from '../store/masks.js';
import { getFieldType } from '../values/field-types.js';
import { isCustomRow, readDerivedOfCustomRow } from './custom-rows.js';
import { buildSchemaMembers, callCost, type SchemaMember, type SpaceFeature } from './feature.js';
import { getRootReadMode } from './read-options.js';
import { computeFromValues } from './removed-rows.js';
import { printDescription, printLines, printNameAndType } from './sdl.js';
import { readSentValueOfRow } from './sent-values.js';

/** Adds the derived fields of a space to its row type. Filters, orders and groups take them like stored fields. */
export const derivedFeature: SpaceFeature = (space) => {
  const { derived, names } = space;
  const generate = () => ({
    definitions: printLines(derived, printField),
    members: buildSchemaMembers(derived, (field) => [field.graphqlName, buildMember(space, field)]),
  });
  return [
    { types: derived.map((field) => getFieldType(field).scalar) },
    { typeName: names.type, names: listGraphqlNames(derived), generate },
  ];
};

const note = 'Computed from the rows that the client can see. Null in a past version of a row.';

const printField = (field: SpaceField): string =>
  `${printDescription(field.description, note)} ${printNameAndType(field)}`;

/** A total over a list costs as much as that list. */
function estimateCost({ derivation }: SpaceField): number {
  if (derivation === undefined) return 0;
  const ownCost = derivation.kind === 'related' && derivation.take !== 'value' ? callCost : 0;
  return listOperands(derivation).reduce((sum, operand) => sum + estimateCost(operand), ownCost);
}

function buildMember(space: Space, field: SpaceField): SchemaMember {
  const projection = chooseProjection(space, [field]);
  return {
    requires: listPermissionsToSelect(field),
    usesFields: [field],
    cost: { work: estimateCost(field) },
    resolve(row: MaskedRow, _args: unknown, context: RecordContext, info) {
      if (Row.hasDerived(row, field)) return readSentValueOfRow(space, row, field);
      const mode = getRootReadMode(context, info);
      const fieldRead = { space, field, mode, spaces: context.spaces, store: context.store };
      if (isCustomRow(row)) return readDerivedOfCustomRow(row, fieldRead);
      // The row comes from a write or a subscription.
      const read = createRowRead(space, readRowId(space, row), mode, projection);
      return context.store
        .read(read)
        .then((current) =>
          current === null ? computeFromValues(row, fieldRead) : readSentValueOfRow(space, current, field),
        );
    },
  };
}

import { getRankedField } from '../model/derived.js';
import { listPermissionsToSelect } from '../model/permissions.js';
import { getOrderName } from '../model/space.js';
import {
  describeIndexFilter,
  getLabelOrderName,
  maxOrderFields,
  getOrdersByName,
  type Order,
} from '../query/order.js';
import {
  buildFieldDeprecation,
  buildSchemaMembers,
  type SchemaMember,
  type SpaceFeature,
  type WrittenAddition,
} from './feature.js';
import { printLines, printDescription } from './sdl.js';

const direction: WrittenAddition = {
  typeDefs: /* GraphQL */ `
    enum OrderDirection {
      "Smallest first."
      ASC
      "Largest first."
      DESC
    }
  `,
};

/**
 * Adds the input for sorting the rows of a space, such as `EmployeeOrder`, and the enum of its sortable fields. The "variants" of an enum
 * value are the ways to sort by its field: one for each index that can serve the order, and possibly one without an index.
 */
export const ordersFeature: SpaceFeature = (space) => {
  const { order, orderField } = space.names.supportTypes;
  const generateOrder = () => ({
    definitions: `
      field: ${orderField}!
      direction: OrderDirection! = ASC
      "Breaks ties between rows with equal values. An order can have up to ${maxOrderFields} fields."
      thenBy: ${order}`,
  });

  function generateFields() {
    const variantsByName = [...getOrdersByName(space)];
    return {
      definitions: printLines(variantsByName, ([name, variants]) => `${describeOrder(variants)} ${name}`),
      members: buildSchemaMembers(variantsByName, ([name, variants]) => [
        name,
        buildOrderMetadata(name, variants),
      ]),
    };
  }

  const description =
    'The field to order by. Strings are compared by their collation, or by their UTF-8 bytes. Equal values are ordered by id. Null is the smallest value.';
  return [
    direction,
    { keyword: 'input', name: order, generate: generateOrder },
    { keyword: 'enum', name: orderField, description, generate: generateFields },
  ];
};

/** Returns the permissions and the deprecation of an enum value. */
function buildOrderMetadata(name: string, variants: readonly Order[]): SchemaMember {
  // Cursors contain the values of all fields of an order, so the client must be allowed to see all these fields. The further fields of an
  // index need no permission: they break ties only for a client that may see them (page.ts).
  const sortedFields = variants.flatMap(({ parts, following }) =>
    parts.filter((field) => field.isKey || following?.includes(field) !== true),
  );
  const requires = sortedFields.flatMap(listPermissionsToSelect);
  const [firstVariant] = variants;
  // `ID` is not named after a field, so it inherits no former name or deprecation. All variants have the same `field`.
  if (name === 'ID' || firstVariant === undefined) return { requires };
  const { labelOf } = firstVariant;
  if (labelOf !== undefined) return { requires, ...buildFieldDeprecation(labelOf, getLabelOrderName) };
  const namedField = getRankedField(firstVariant.field) ?? firstVariant.field;
  return { requires, ...buildFieldDeprecation(namedField, getOrderName) };
}

/** Prints the description of an enum value: whether an index serves it, and how its indexes break ties. */
function describeOrder(variants: readonly Order[]): string {
  const hasTieBreakers = variants.some(({ following }) => following !== null && following.length > 0);
  return printDescription(
    variants[0]?.labelOf === undefined ? null : 'The label of the referenced row, such as its name.',
    describeSorting(variants),
    hasTieBreakers ? 'Ties are broken by the following fields of the index, and then by id.' : null,
  );
}

/** Returns the warning about an order that can lack an index, or null if an index serves the order with any filter. */
function describeSorting(variants: readonly Order[]): string | null {
  if (variants.every(({ unindexed }) => unindexed === undefined)) return null;

  const indexFilter = describeIndexFilter(variants);
  if (indexFilter === null) return 'Has no index: each page examines all matching rows.';
  return `Each page examines all matching rows, unless the filter has ${indexFilter}.`;
}

import { isAbstractType, isInputObjectType, type GraphQLNamedType, type GraphQLSchema } from 'graphql';
import { memoize } from '../../base/memoize.js';
import { isRootTypeName } from '../../records/api/deferred-types.js';
import { createFixedListSize, type FieldCost } from '../../records/api/feature.js';

/** Counting the members of a type builds it. So only this many types are counted, and only this many fields of a type. */
const maxSampleSize = 300;

/** Steps of this size do not fall in with the pattern in which each space repeats the same kinds of types. */
const goldenRatio = (1 + Math.sqrt(5)) / 2;

/** Returns the sum of `count` over all items. With many items, it is projected from a sample. */
function estimateSum<Item>(items: readonly Item[], count: (item: Item) => number): number {
  const pickItem = (_: unknown, step: number) => items[Math.floor(((step * goldenRatio) % 1) * items.length)];
  const sample = items.length <= maxSampleSize ? items : Array.from({ length: maxSampleSize }, pickItem);

  let sum = 0;
  for (const item of sample) sum += item === undefined ? 0 : count(item);
  return sample.length === 0 ? 0 : (sum * items.length) / sample.length;
}

const listFieldNames = (type: GraphQLNamedType): readonly string[] =>
  'getFields' in type ? Object.keys(type.getFields()) : [];

function estimateArgumentCount(type: GraphQLNamedType): number {
  if (isInputObjectType(type) || !('getFields' in type)) return 0;
  return estimateSum(listFieldNames(type), (name) => type.getFields()[name]?.args.length ?? 0);
}

/** Returns the cost of a list of average size: for example, all fields of the schema divided by all types. */
const toAverageList = (itemCount: number, ownerCount: number): FieldCost => ({
  items: createFixedListSize(itemCount / ownerCount),
});

/** Gives each list of introspection its average size in this schema, so that the total is right if all types are read. */
export const estimateIntrospectionCosts = memoize(
  (schema: GraphQLSchema): Readonly<Record<string, FieldCost>> => {
    const names = Object.keys(schema.getTypeMap());
    function estimateTotal(count: (type: GraphQLNamedType) => number): number {
      const countByName = (name: string): number => {
        const type = schema.getType(name);
        return type === undefined ? 0 : count(type);
      };
      // The root types are far larger than the others, so no sample can stand for them.
      const otherNames = names.filter((name) => !isRootTypeName(name));
      return estimateSum(names.filter(isRootTypeName), countByName) + estimateSum(otherNames, countByName);
    }
    const averagePerType = (count: (type: GraphQLNamedType) => number): FieldCost =>
      toAverageList(estimateTotal(count), names.length);

    const fieldCount = estimateTotal((type) => (isInputObjectType(type) ? 0 : listFieldNames(type).length));
    const directives = schema.getDirectives();
    const directiveArguments = directives.flatMap(({ args }) => args);
    const directiveLocations = directives.flatMap(({ locations }) => locations);

    return {
      '__Schema.types': { items: createFixedListSize(names.length) },
      '__Schema.directives': { items: createFixedListSize(directives.length) },
      '__Type.fields': toAverageList(fieldCount, names.length),
      '__Type.inputFields': averagePerType((type) =>
        isInputObjectType(type) ? listFieldNames(type).length : 0,
      ),
      '__Type.enumValues': averagePerType((type) => ('getValues' in type ? type.getValues().length : 0)),
      '__Type.interfaces': averagePerType((type) =>
        'getInterfaces' in type ? type.getInterfaces().length : 0,
      ),
      '__Type.possibleTypes': averagePerType((type) =>
        isAbstractType(type) ? schema.getPossibleTypes(type).length : 0,
      ),
      '__Field.args': toAverageList(estimateTotal(estimateArgumentCount), fieldCount),
      '__Directive.args': toAverageList(directiveArguments.length, directives.length),
      '__Directive.locations': toAverageList(directiveLocations.length, directives.length),
    };
  },
);

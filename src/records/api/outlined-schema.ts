import {
  assertObjectType,
  getNamedType,
  GraphQLSchema,
  isInterfaceType,
  isObjectType,
  parseType,
  type DirectiveDefinitionNode,
  type GraphQLInterfaceType,
  type GraphQLNamedType,
  type GraphQLType,
} from 'graphql';
import { defineLazyProperty } from '../../base/lazy-property.js';
import { memoize } from '../../base/memoize.js';
import type { SlicedWork } from '../../base/slices.js';
import { Deferrals, deferralsBySchema } from './deferred-types.js';
import { toDirective, toType } from './member-configs.js';
import { TypeBuilder } from './type-builder.js';
import { isTypeDefinition, listSections, type TypeOutline } from './type-outlines.js';

/*
 * Creates a schema whose types are built at their first use: they are "deferred" (deferred-types.ts). Until then, a type has only an
 * "outline" (type-outlines.ts): its name, and where its definitions come from. A "section" of an outline is one definition or extension
 * of the type. The "base" is a finished schema, whose types the outlines can extend.
 */

interface SchemaOutline {
  readonly base: GraphQLSchema;
  /** All types, with those of the base. */
  readonly types: ReadonlyMap<string, TypeOutline>;
  /** The directives that the base lacks. */
  readonly directives: readonly DirectiveDefinitionNode[];
  readonly assumeValid: boolean;
}

export function* createOutlinedSchema(outline: SchemaOutline): SlicedWork<GraphQLSchema> {
  const { base, types, directives, assumeValid } = outline;
  const deferrals = new Deferrals((name) => printSource(types.get(name)));
  const { findType } = new TypeBuilder(types, deferrals);

  // Requests look up single types, and need no map.
  const getTypeMap = memoize((outlines: typeof types) => {
    const typeMap: Record<string, GraphQLNamedType> = Object.create(null);
    for (const name of outlines.keys()) defineLazyProperty(typeMap, name, () => findType(name));
    return typeMap;
  });

  // The fields of the base refer to its types directly, so these must be prepared before any is read.
  const baseTypes = Object.values(base.getTypeMap());
  const references = baseTypes.flatMap(listTypeReferences);
  for (const { name } of baseTypes) findType(name);
  for (const reference of references) {
    const { name } = getNamedType(reference.type);
    const isReplaced = findType(name) !== base.getType(name);
    if (isReplaced) reference.type = toType(parseType(String(reference.type)), findType);
  }

  const findRoot = (name: string) => (types.has(name) ? assertObjectType(findType(name)) : undefined);
  const query = findRoot('Query');
  const mutation = findRoot('Mutation');
  const subscription = findRoot('Subscription');
  yield;

  const getImplementations = memoize((implemented: GraphQLInterfaceType) => {
    const { objects, interfaces } = base.getImplementations(implemented);
    const outlines = [...types.values()].filter(({ relatedTypes }) =>
      relatedTypes.includes(implemented.name),
    );
    const added = outlines.map(({ name }) => findType(name));
    return {
      objects: [...objects, ...added.filter(isObjectType)],
      interfaces: [...interfaces, ...added.filter(isInterfaceType)],
    };
  });

  // The constructor would build every type that it is given, and all that they refer to.
  const allDirectives = [...base.getDirectives(), ...directives.map((node) => toDirective(node, findType))];
  const schema = Object.assign(new GraphQLSchema({ directives: allDirectives, assumeValid }), {
    getTypeMap: () => getTypeMap(types),
    getType: (name: string) => (types.has(name) ? findType(name) : undefined),
    getQueryType: () => query,
    getMutationType: () => mutation,
    getSubscriptionType: () => subscription,
    getImplementations,
  });
  deferralsBySchema.set(schema, deferrals);
  return schema;
}

/** Lists the fields of a type, and their arguments. */
function listTypeReferences(type: GraphQLNamedType): { type: GraphQLType }[] {
  const fields = 'getFields' in type ? Object.values(type.getFields()) : [];
  return fields.flatMap((field) => [field, ...('args' in field ? field.args : [])]);
}

/** Prints the definition of a type with its extensions. Null for a type that exists as an object already, as in the base. */
function printSource(outline: TypeOutline | undefined): string | null {
  if (outline === undefined || !isTypeDefinition(outline.origin)) return null;
  const texts = listSections(outline).map((section) => section.print());
  return texts.join('\n');
}

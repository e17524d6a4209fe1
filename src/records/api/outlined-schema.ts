import {
  assertObjectType,
  GraphQLSchema,
  isInterfaceType,
  isObjectType,
  type DirectiveDefinitionNode,
  type GraphQLInterfaceType,
  type GraphQLNamedType,
} from 'graphql';
import { defineLazyProperty } from '../../base/lazy-property.js';
import { memoize } from '../../base/memoize.js';
import type { SlicedWork } from '../../base/slices.js';
import { Deferrals, deferralsBySchema } from './deferred-types.js';
import { toDirective } from './member-configs.js';
import { TypeBuilder } from './type-builder.js';
import { isTypeHead, listSections, type TypeOutline } from './type-outlines.js';

interface SchemaOutline {
  readonly base: GraphQLSchema;
  /** All types, with those of the base. */
  readonly types: ReadonlyMap<string, TypeOutline>;
  /** The directives that the base lacks. */
  readonly directives: readonly DirectiveDefinitionNode[];
}

/** Creates a schema whose types are deferred: see deferred-types.ts. */
export function* createOutlinedSchema({ base, types, directives }: SchemaOutline): SlicedWork<GraphQLSchema> {
  const deferrals = new Deferrals((name) => printSource(types.get(name)));
  const { findType } = new TypeBuilder(types, deferrals);

  // Requests look up single types, and need no map.
  const getTypeMap = memoize((outlines: typeof types) => {
    const typeMap: Record<string, GraphQLNamedType> = Object.create(null);
    for (const name of outlines.keys()) defineLazyProperty(typeMap, name, () => findType(name));
    return typeMap;
  });

  // The fields of the base refer to its types directly, so these must be prepared before any is read.
  for (const name of Object.keys(base.getTypeMap())) findType(name);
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
  const schema = Object.assign(new GraphQLSchema({ directives: allDirectives }), {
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

function printSource(outline: TypeOutline | undefined): string | null {
  if (outline === undefined || !isTypeHead(outline.origin)) return null;
  const texts = listSections(outline).map((section) => section.print());
  return texts.join('\n');
}

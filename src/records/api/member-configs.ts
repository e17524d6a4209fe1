import {
  assertInputType,
  assertNullableType,
  assertOutputType,
  coerceInputLiteral,
  GraphQLDirective,
  GraphQLList,
  GraphQLNonNull,
  DirectiveLocation,
  Kind,
  type DefinitionNode,
  type DirectiveDefinitionNode,
  type GraphQLEnumValueConfigMap,
  type GraphQLFieldConfigMap,
  type GraphQLInputFieldConfigMap,
  type GraphQLNamedType,
  type GraphQLType,
  type InputValueDefinitionNode,
  type TypeNode,
} from 'graphql';

/*
 * Converts parsed definitions to the configurations of graphql-js. Its own `extendSchema` can only convert a whole schema. Directives
 * stay in `astNode`: a member is deprecated by its extension `deprecation`.
 */

/** @throws Error if the schema has no such type */
export type FindType = (name: string) => GraphQLNamedType;

export function toType(node: TypeNode, findType: FindType): GraphQLType {
  if (node.kind === Kind.NAMED_TYPE) return findType(node.name.value);
  if (node.kind === Kind.LIST_TYPE) return new GraphQLList(toType(node.type, findType));
  return new GraphQLNonNull(assertNullableType(toType(node.type, findType)));
}

/** Lists the fields and enum values that a definition has. */
export function listMemberNodes(definition: DefinitionNode | null) {
  if (definition === null) return [];
  if ('values' in definition) return definition.values ?? [];
  return 'fields' in definition ? (definition.fields ?? []) : [];
}

type MemberNode = ReturnType<typeof listMemberNodes>[number];

function toInputValues(nodes: readonly InputValueDefinitionNode[], findType: FindType) {
  const configs: GraphQLInputFieldConfigMap = Object.create(null);
  for (const node of nodes) {
    const type = assertInputType(toType(node.type, findType));
    const defaultValue = node.defaultValue && coerceInputLiteral(node.defaultValue, type);
    configs[node.name.value] = { type, defaultValue, description: node.description?.value, astNode: node };
  }
  return configs;
}

export function toInputFields(nodes: readonly MemberNode[], findType: FindType): GraphQLInputFieldConfigMap {
  const inputNodes = nodes.filter((node) => node.kind === Kind.INPUT_VALUE_DEFINITION);
  return toInputValues(inputNodes, findType);
}

export function toOutputFields(nodes: readonly MemberNode[], findType: FindType) {
  const configs: GraphQLFieldConfigMap<unknown, unknown> = Object.create(null);
  for (const node of nodes) {
    if (node.kind !== Kind.FIELD_DEFINITION) continue;
    const type = assertOutputType(toType(node.type, findType));
    const args = toInputValues(node.arguments ?? [], findType);
    configs[node.name.value] = { type, args, description: node.description?.value, astNode: node };
  }
  return configs;
}

export function toEnumValues(nodes: readonly MemberNode[]): GraphQLEnumValueConfigMap {
  const configs: GraphQLEnumValueConfigMap = Object.create(null);
  for (const node of nodes) {
    if (node.kind !== Kind.ENUM_VALUE_DEFINITION) continue;
    configs[node.name.value] = { description: node.description?.value, astNode: node };
  }
  return configs;
}

export function toDirective(node: DirectiveDefinitionNode, findType: FindType): GraphQLDirective {
  const locationNames = node.locations.map(({ value }) => value);
  return new GraphQLDirective({
    name: node.name.value,
    description: node.description?.value,
    locations: Object.values(DirectiveLocation).filter((location) => locationNames.includes(location)),
    isRepeatable: node.repeatable,
    args: toInputValues(node.arguments ?? [], findType),
    astNode: node,
  });
}

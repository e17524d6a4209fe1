import { getNamedType, isObjectType, type GraphQLError, type GraphQLSchema } from 'graphql';

/**
 * Tells where a field is that a document selects one level too high, as in `employees { name }` or `groups { country }`. `visible` is
 * null if clients may not read the schema.
 */
export function withNestingHint(error: GraphQLError, visible: GraphQLSchema | null): GraphQLError {
  const [sentence, name = '', typeName = ''] =
    /^Cannot query field "(\w+)" on type "(\w+(?:Connection|Edge|Group|Payload))"\./.exec(error.message) ??
    [];
  const type = visible?.getType(typeName);
  const places = Object.values(isObjectType(type) ? type.getFields() : {}).flatMap((field) => {
    const inner = getNamedType(field.type);
    return isObjectType(inner) && name in inner.getFields() ? `${field.name} { ${name} }` : [];
  });
  if (places.length === 0) return error;
  return Object.assign(error, { message: `${sentence} Select it as ${places.join(' or ')}.` });
}

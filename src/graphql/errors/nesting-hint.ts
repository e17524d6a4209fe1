import { getNamedType, isObjectType, type GraphQLError, type GraphQLSchema } from 'graphql';

/** Matches the error for an unknown field on a type that wraps rows. Captures the names of the field and the type. */
const unknownFieldPattern = /^Cannot query field "(\w+)" on type "(\w+(?:Connection|Edge|Group|Payload))"\./;

/**
 * Rewrites the message of the error for a field that is selected one level too high. For `employees { name }`, it
 * suggests `nodes { name }`. `visibleSchema` is null if errors must not reveal the schema.
 */
export function addNestingHint(error: GraphQLError, visibleSchema: GraphQLSchema | null): void {
  const match = unknownFieldPattern.exec(error.message);
  if (match === null) return;

  const [firstSentence, fieldName = '', typeName = ''] = match;
  const wrapperType = visibleSchema?.getType(typeName);
  if (!isObjectType(wrapperType)) return;

  const suggestions: string[] = [];
  for (const wrapperField of Object.values(wrapperType.getFields())) {
    const innerType = getNamedType(wrapperField.type);
    if (isObjectType(innerType) && fieldName in innerType.getFields()) {
      suggestions.push(`${wrapperField.name} { ${fieldName} }`);
    }
  }

  if (suggestions.length > 0) error.message = `${firstSentence} Select it as ${suggestions.join(' or ')}.`;
}

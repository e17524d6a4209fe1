import { Kind, type GraphQLError, type GraphQLSchema } from 'graphql';

const forms = 'A live query is query Name($variable: Type) @live { … }, or subscription { live { … } }';

/** Adds both forms to the error of a document that seems to mean a live query. `visible` is null if clients may not read the schema. */
export function withLiveHint(error: GraphQLError, text: string, visible: GraphQLSchema | null): GraphQLError {
  const [node] = error.nodes ?? [];
  const name = node?.kind === Kind.FIELD || node?.kind === Kind.DIRECTIVE ? node.name.value : '';
  const isQueryField =
    error.message.includes('on type "Subscription"') &&
    visible?.getQueryType()?.getFields()[name] !== undefined;
  const isMisplaced = error.message.startsWith('Syntax Error')
    ? /@live\s*[\w(]/.test(text)
    : name === 'live' && /^(Cannot query field "live" on type "Query"|Directive)/.test(error.message);
  if (!isMisplaced && !isQueryField) return error;
  return Object.assign(error, { message: `${error.message.replace(/ Did you mean .*/, '')} ${forms}` });
}

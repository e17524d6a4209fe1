import { Kind, type GraphQLError, type GraphQLSchema } from 'graphql';

const syntaxHint = 'A live query is query Name($variable: Type) @live { … }, or subscription { live { … } }';

/** Matches `@live` before a name or a list of variables, as in `query @live Name`. */
const earlyDirectivePattern = /@live\s*[\w(]/;

/** Matches at a token that the parser has not expected, as in `@live { … }`, `live { … }` or `{ … } @live`. */
const strayLivePattern = /^@?live\b/;

/**
 * Appends the syntax of live queries to the message of a parse or validation error, if the document seems to attempt
 * a live query. `visibleSchema` is null if errors must not reveal the schema.
 */
export function addLiveHint(
  error: GraphQLError,
  documentText: string,
  visibleSchema: GraphQLSchema | null,
): void {
  if (isMisplacedLive(error, documentText) || isQueryFieldInSubscription(error, visibleSchema)) {
    const withoutSuggestion = error.message.replace(/ Did you mean .*/, '');
    error.message = `${withoutSuggestion} ${syntaxHint}`;
  }
}

export const hasLiveHint = ({ message }: GraphQLError): boolean => message.endsWith(syntaxHint);

/** True if the error is about the directive `@live` or the field `live` in a wrong place. */
function isMisplacedLive(error: GraphQLError, documentText: string): boolean {
  const { message } = error;
  if (message.startsWith('Syntax Error')) {
    const textAtError = documentText.slice(error.positions?.[0]);
    return earlyDirectivePattern.test(documentText) || strayLivePattern.test(textAtError);
  }
  if (getOffendingName(error) !== 'live') return false;
  return message.startsWith('Cannot query field "live" on type "Query"') || message.startsWith('Directive');
}

function isQueryFieldInSubscription(error: GraphQLError, visibleSchema: GraphQLSchema | null): boolean {
  if (!error.message.includes('on type "Subscription"')) return false;

  const queryFields = visibleSchema?.getQueryType()?.getFields();
  return queryFields?.[getOffendingName(error)] !== undefined;
}

/** Returns the name of the field or directive that the error is about, or else an empty string. */
function getOffendingName(error: GraphQLError): string {
  const node = error.nodes?.[0];
  return node?.kind === Kind.FIELD || node?.kind === Kind.DIRECTIVE ? node.name.value : '';
}

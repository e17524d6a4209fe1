import type { GraphQLError, GraphQLSchema } from 'graphql';
import { isRequired, listFields, printSelection } from './forms.js';
import { findByName } from './vocabulary.js';

/** Advice for the habits of SQL and JSON, by the syntax error that they cause. */
const syntaxHints: readonly (readonly [RegExp, string])[] = [
  [/^Syntax Error: Unexpected character: "\*"/, 'GraphQL has no *: name each field.'],
  [
    /^Syntax Error: (Unexpected character: "[<>]"|Expected ":", found "[=!]")/,
    'An argument is name: value, and a comparison is filter: { field: { gt: 1 } }, with eq, ne, gt, gte, lt or lte.',
  ],
  [/^Syntax Error: Expected Name, found String/, 'Unlike in JSON, names have no quotes: { key: "value" }'],
  [/^Syntax Error: Unexpected character: U\+201[89A-E]\./, 'A string has straight double quotes: "text"'],
];

/** Appends advice to a syntax error in SQL or JSON. `visibleSchema` is null if errors must not reveal the schema. */
export function addSyntaxHint(
  error: GraphQLError,
  documentText: string,
  visibleSchema: GraphQLSchema | null,
): void {
  const isSql = /^\s*select\s/i.test(documentText);
  const hint = isSql
    ? buildSqlHint(documentText, visibleSchema)
    : (syntaxHints.find(([pattern]) => pattern.test(error.message))?.[1] ??
      buildLetterHint(error, documentText));
  if (hint !== undefined) error.message = `${error.message} ${hint}`;
}

function buildLetterHint({ message, positions }: GraphQLError, documentText: string): string | undefined {
  const isAtLetter = /^[\p{L}\p{M}]/u.test(documentText.slice(positions?.[0]));
  if (!isAtLetter || !message.startsWith('Syntax Error: Unexpected character')) return undefined;
  return 'Names have only A-Z, a-z, digits and _, such as strasse for the column Straße. A text value needs double quotes.';
}

function buildSqlHint(statement: string, visibleSchema: GraphQLSchema | null): string {
  const notice = 'The gateway takes GraphQL, not SQL.';
  const table = /\bfrom\s+"?(\w+)/i.exec(statement)?.[1];
  const queryType = visibleSchema?.getQueryType();
  if (table === undefined || queryType == null) return notice;

  const list = findByName(listFields(queryType), table);
  if (list === undefined || list.args.some(isRequired)) return notice;
  return `${notice} For example: query { ${list.name}${printSelection(list.type)} }`;
}

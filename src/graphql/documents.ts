import {
  GraphQLError,
  NoSchemaIntrospectionCustomRule,
  parse,
  Source,
  specifiedRules,
  validate,
  type DocumentNode,
  type GraphQLSchema,
  type OperationDefinitionNode,
} from 'graphql';
import { LRUCache } from 'lru-cache';
import type { ErrorCode } from './errors/error-codes.js';
import { GraphQLHttpError } from './errors/http-error.js';
import { withNestingHint } from './errors/nesting-hint.js';
import { checkDocumentLimits, checkTokens } from './limits/document-limits.js';
import type { Limits } from './limits/limits.js';
import { withLiveHint } from './live/live-hints.js';

/** A valid document, or its errors, which have codes. */
type PreparedDocument = { /** False if it was cached. */ readonly isNew: boolean } & (
  | { readonly document: DocumentNode }
  | { readonly document: DocumentNode | null; readonly errors: readonly GraphQLError[] }
);

/** One operation of a valid document. */
export interface ValidOperation {
  readonly document: DocumentNode;
  readonly operation: OperationDefinitionNode;
  readonly variables: Readonly<Record<string, unknown>> | null | undefined;
  /** `extensions` of the request. */
  readonly extensions?: Readonly<Record<string, unknown>> | null | undefined;
}

export interface SchemaVisibility {
  readonly introspection: boolean;
  /** True if a plugin turns suggestions off, although introspection is on. */
  readonly disablesSuggestions?: boolean;
}

/** True if no error may name a part of the schema that its request does not have. */
export const hidesSuggestions = ({ introspection, disablesSuggestions = false }: SchemaVisibility): boolean =>
  !introspection || disablesSuggestions;

export interface DocumentOptions extends SchemaVisibility {
  readonly limits: Limits;
}

// Creating one takes half a millisecond; the default of graphql-js, 100, would block the process for 70 ms.
const maxErrors = 10;

// 700 employees by id, each with an alias, are 40,000. Data belongs into variables, which can be larger: they are not parsed and cached.
const maxCharacters = 100 * 1024;

// About 200 documents of a real front end. A parsed document takes about 50 times the memory of its text.
const maxCachedCharacters = 200_000;

export const validationOptionsOf = (visibility: SchemaVisibility) => ({
  maxErrors,
  hideSuggestions: hidesSuggestions(visibility),
});

/**
 * Parses and validates documents, and checks their limits: tokens before parsing, all others before validation, because each
 * step costs more than the one before. Valid documents are cached by their text.
 */
export function createDocumentCache(
  schema: GraphQLSchema,
  options: DocumentOptions,
): (text: string) => PreparedDocument {
  const { introspection, limits } = options;
  const rules = introspection ? specifiedRules : [...specifiedRules, NoSchemaIntrospectionCustomRule];
  const validationOptions = validationOptionsOf(options);
  const cache = new LRUCache<string, DocumentNode>({
    maxSize: maxCachedCharacters,
    sizeCalculation: (_document, text) => text.length,
  });
  // Spares the most recent text a lookup, for which a long string is hashed.
  let last: { readonly text: string; readonly document: DocumentNode } | null = null;

  function prepareNew(text: string): PreparedDocument {
    if (text.length > maxCharacters) return { isNew: true, document: null, errors: [tooLong()] };
    const visible = hidesSuggestions(options) ? null : schema;
    const hinted = (error: GraphQLError) => withNestingHint(withLiveHint(error, text, visible), visible);
    let document: DocumentNode;
    try {
      const source = new Source(text);
      checkTokens(source, limits);
      document = parse(source);
      checkDocumentLimits(document, limits);
    } catch (error) {
      if (!(error instanceof GraphQLError)) throw error;
      return { isNew: true, document: null, errors: [withCode(hinted(error), 'GRAPHQL_PARSE_FAILED')] };
    }
    const errors = validate(schema, document, rules, validationOptions);
    if (errors.length > 0) {
      const coded = errors.map((error) => withCode(hinted(error), 'GRAPHQL_VALIDATION_FAILED'));
      return { isNew: true, document, errors: coded };
    }
    cache.set(text, document);
    return { isNew: true, document };
  }

  return (text) => {
    if (last?.text === text) return { isNew: false, document: last.document };
    const document = cache.get(text);
    if (document === undefined) return prepareNew(text);
    last = { text, document };
    return { isNew: false, document };
  };
}

const tooLong = (): GraphQLHttpError =>
  new GraphQLHttpError(
    `A document may have ${maxCharacters} characters at most: send long values as variables`,
    { code: 'PAYLOAD_TOO_LARGE' },
    { status: 413, headers: {} },
  );

/** Errors of limits have a code already. */
function withCode(error: GraphQLError, code: ErrorCode): GraphQLError {
  if (error.extensions['code'] === undefined) Object.assign(error.extensions, { code });
  return error;
}

import {
  BREAK,
  GraphQLError,
  Kind,
  NoSchemaIntrospectionCustomRule,
  parse,
  Source,
  getEnterLeaveForKind,
  KnownTypeNamesRule,
  specifiedRules,
  type ASTVisitor,
  type ValidationContext,
  validate,
  visit,
  type DocumentNode,
  type GraphQLSchema,
  type OperationDefinitionNode,
} from 'graphql';
import { LRUCache } from 'lru-cache';
import type { ErrorCode } from './errors/error-codes.js';
import { GraphQLHttpError } from './errors/http-error.js';
import { addSyntaxHint } from './hints/syntax-hints.js';
import { checkDocumentLimits, checkTokens } from './limits/document-limits.js';
import type { OperationLimits } from './limits/limits.js';
import { addLiveHint } from './live/live-hints.js';

interface ValidDocument {
  /** False if the document came from the cache. */
  readonly isNew: boolean;
  readonly document: DocumentNode;
}

interface InvalidDocument {
  /** Always true, because invalid documents are not cached. */
  readonly isNew: boolean;
  /** Null if the text has a syntax error, or exceeds a limit. */
  readonly document: DocumentNode | null;
  /** Each error has `extensions.code`. */
  readonly errors: readonly GraphQLError[];
}

type PreparedDocument = ValidDocument | InvalidDocument;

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
}

/** True if errors must not reveal names from the schema, as "Did you mean …?" does. */
export const hidesSuggestions = ({ introspection }: SchemaVisibility): boolean => !introspection;

export interface DocumentOptions extends SchemaVisibility {
  readonly limits: OperationLimits;
}

// Validation stops after this many errors. Errors are slow to create: with the default of graphql-js, 100, an invalid
// document would block the process for 70 ms.
const maxErrors = 10;

// The maximum length of a document. A query for 700 rows by id, each with an alias, has 40,000 characters. Bulk data
// belongs in variables, which can be larger because they are neither parsed as GraphQL nor cached.
const maxCharacters = 100 * 1024;

// The cache has room for about 200 documents of a real front end. A parsed document takes about 50 times the memory of its text.
const maxCachedCharacters = 200_000;

export const buildValidationOptions = (visibility: SchemaVisibility) => ({
  maxErrors,
  hideSuggestions: hidesSuggestions(visibility),
});

/** The rule of graphql-js lists the names of all types for each document. Only the suggestions for an unknown name need them. */
function checkTypeNames(context: ValidationContext): ASTVisitor {
  return {
    NamedType(node, ...place) {
      if (context.getSchema().getType(node.name.value) !== undefined) return;
      const { enter } = getEnterLeaveForKind(KnownTypeNamesRule(context), node.kind);
      enter?.(node, ...place);
    },
  };
}

const standardRules = specifiedRules.map((rule) => (rule === KnownTypeNamesRule ? checkTypeNames : rule));

/**
 * Creates the function that parses and validates a document. The limits on tokens are checked before parsing, and all other
 * limits before validation, because each step costs more than the previous step. Valid documents are cached by their text.
 */
export function createDocumentCache(
  schema: GraphQLSchema,
  options: DocumentOptions,
): (text: string) => PreparedDocument {
  const { introspection, limits } = options;
  const rules = introspection ? standardRules : [...standardRules, NoSchemaIntrospectionCustomRule];
  const validationOptions = buildValidationOptions(options);
  const cache = new LRUCache<string, DocumentNode>({
    maxSize: maxCachedCharacters,
    sizeCalculation: (_document, text) => text.length,
  });
  // Comparing with the last cache hit is cheaper than a lookup, which hashes a long string.
  let lastHit: { readonly text: string; readonly document: DocumentNode } | null = null;

  /** Adds hints for common mistakes to the error. Sets `defaultCode` unless the error has a code, such as LIMIT_EXCEEDED. */
  function annotateError(error: GraphQLError, text: string, defaultCode: ErrorCode): void {
    const visibleSchema = hidesSuggestions(options) ? null : schema;
    addLiveHint(error, text, visibleSchema);
    addSyntaxHint(error, text, visibleSchema);
    if (error.extensions['code'] === undefined) error.extensions['code'] = defaultCode;
  }

  function prepareAndCache(text: string): PreparedDocument {
    if (text.length > maxCharacters) return { isNew: true, document: null, errors: [createTooLongError()] };

    let document: DocumentNode;
    try {
      document = parseWithinLimits(text, limits);
    } catch (error) {
      if (!(error instanceof GraphQLError)) throw error;
      annotateError(error, text, 'GRAPHQL_PARSE_FAILED');
      return { isNew: true, document: null, errors: [error] };
    }

    const errors = validate(schema, document, rules, validationOptions);
    if (errors.length > 0) {
      for (const error of errors) {
        restoreLiteralNode(error, document);
        annotateError(error, text, 'GRAPHQL_VALIDATION_FAILED');
      }
      return { isNew: true, document, errors };
    }

    cache.set(text, document);
    return { isNew: true, document };
  }

  return (text) => {
    if (lastHit?.text === text) return { isNew: false, document: lastHit.document };

    const document = cache.get(text);
    if (document === undefined) return prepareAndCache(text);

    lastHit = { text, document };
    return { isNew: false, document };
  };
}

/**
 * graphql-js hands a scalar or an enum a copy of a list or object literal, so the error points at a node that is not in the document. The
 * path of the value and the hint are found by the original node.
 */
function restoreLiteralNode(error: GraphQLError, document: DocumentNode): void {
  const copy = error.nodes?.[0];
  if (copy?.kind !== Kind.LIST && copy?.kind !== Kind.OBJECT) return;
  visit(document, {
    enter(node) {
      if (node.loc !== copy.loc) return undefined;
      Object.assign(error, { nodes: [node] });
      return BREAK;
    },
  });
}

const createTooLongError = (): GraphQLHttpError =>
  new GraphQLHttpError(
    `A document may have ${maxCharacters} characters at most: send long values as variables`,
    { code: 'PAYLOAD_TOO_LARGE' },
    { status: 413, headers: {} },
  );

/** @throws GraphQLError for a syntax error or an exceeded limit */
function parseWithinLimits(text: string, limits: OperationLimits): DocumentNode {
  const source = new Source(text);
  checkTokens(source, limits);

  const document = parse(source);
  checkDocumentLimits(document, limits);
  return document;
}

import { createHash } from 'node:crypto';
import { GraphQLError } from 'graphql';
import { LRUCache } from 'lru-cache';
import type { TrustedDocuments } from './trusted-documents.js';

interface FoundText {
  readonly text: string;
  /** Null if the client sent no hash. */
  readonly hash: string | null;
}

interface RequestedDocument {
  readonly query?: string | null | undefined;
  readonly extensions?: Readonly<Record<string, unknown>> | null | undefined;
}

// Documents of several front ends, in several versions each; at most 2 MB.
const maxTexts = 2_000;
const maxCharacters = 1_000_000;

/**
 * Automatic persisted queries: a client sends the SHA-256 of a document instead of its text; if the hash is unknown, it sends
 * both once (https://www.apollographql.com/docs/apollo-server/performance/apq).
 */
export class PersistedQueries {
  readonly #textsByHash = new LRUCache<string, string>({
    max: maxTexts,
    maxSize: maxCharacters,
    sizeCalculation: (text) => text.length,
  });
  readonly #trusted: TrustedDocuments | null;

  constructor(trusted: TrustedDocuments | null) {
    this.#trusted = trusted;
  }

  /** Returns the text of the document; empty if the client sent neither a text nor a hash. */
  find({ query, extensions }: RequestedDocument): FoundText | GraphQLError {
    const given = query ?? '';
    const persisted = extensions?.['persistedQuery'];
    if (persisted == null) return this.#checkTrusted(given) ?? { text: given, hash: null };
    const hash = hashIn(persisted);
    if (hash === null) return badRequest('persistedQuery must have version 1 and a sha256Hash');
    const trusted = this.#trusted?.textOf(hash);
    // Ids in a manifest need not be SHA-256 hashes.
    if (trusted !== undefined && (given === '' || given === trusted)) return { text: trusted, hash: null };
    if (given === '') {
      const text = this.#textsByHash.get(hash);
      return text === undefined ? (this.#trusted?.check(null) ?? notFound()) : { text, hash };
    }
    const error = this.#checkTrusted(given);
    if (error !== null) return error;
    return this.#textsByHash.get(hash) === given || sha256Of(given) === hash
      ? { text: given, hash }
      : badRequest('sha256Hash is not the hash of query');
  }

  #checkTrusted(given: string): GraphQLError | null {
    return given === '' ? null : (this.#trusted?.check(given) ?? null);
  }

  /** Must be called only for operations that passed all checks, so that others cannot fill the cache. */
  remember({ text, hash }: FoundText): void {
    if (hash !== null) this.#textsByHash.set(hash, text);
  }
}

function hashIn(persisted: unknown): string | null {
  if (typeof persisted !== 'object' || persisted === null) return null;
  if (!('version' in persisted) || persisted.version !== 1 || !('sha256Hash' in persisted)) return null;
  return typeof persisted.sha256Hash === 'string' ? persisted.sha256Hash : null;
}

const sha256Of = (text: string): string => createHash('sha256').update(text).digest('hex');

const badRequest = (message: string): GraphQLError =>
  new GraphQLError(message, { extensions: { code: 'BAD_REQUEST' } });

/** Clients of Apollo search for this message. */
const notFound = (): GraphQLError =>
  new GraphQLError('PersistedQueryNotFound', { extensions: { code: 'PERSISTED_QUERY_NOT_FOUND' } });

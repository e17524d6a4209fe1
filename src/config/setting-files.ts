import { z } from 'zod';
import type { TrustedManifest } from '../graphql/trusted-documents.js';
import { asError, ConfigError } from '../base/errors.js';
import { TextFileError, readTextFile } from '../base/text-file.js';
import type { Settings } from './settings.js';

// Reads the files that settings name: password files, and the manifest of trusted GraphQL documents.
// CLUSTER_CONFIG is read in cluster-config.ts, and JWT_KEY_FILE in src/auth.

/** Creates the error for a problem with a file. The error names the file and its setting. */
type CreateFileError = (problem: string) => ConfigError;

/** A file above this size cannot be meant as a password file. */
const maxPasswordBytes = 1_024;

/** Reads the password: the only line that is not blank. Rejects with ConfigError, which never contains the password. */
export async function readPasswordFile(path: string): Promise<string> {
  const createError = (problem: string) =>
    new ConfigError(`Invalid TARANTOOL_PASSWORD_FILE ${path}`, [problem]);
  const text = await readText(path, maxPasswordBytes, createError);
  const password = parsePassword(text, createError);
  if (password === null) throw createError('it is empty');
  return password;
}

/**
 * Reads the new password of a password rotation. Resolves to null if the file is missing or empty, which means
 * that no rotation has begun. Rejects with ConfigError.
 */
export async function readNextPasswordFile(path: string): Promise<string | null> {
  const createError = (problem: string) =>
    new ConfigError(`Invalid TARANTOOL_NEXT_PASSWORD_FILE ${path}`, [problem]);
  const text = await readTextFile(path, maxPasswordBytes).catch((error: unknown) => {
    if (error instanceof TextFileError && error.code === 'ENOENT') return '';
    throw createError(explainReadError(error));
  });
  return parsePassword(text, createError);
}

/** Returns null if all lines are blank. */
function parsePassword(text: string, createError: CreateFileError): string | null {
  const lines = text.split(/[\r\n]+/).filter((line) => line.trim() !== '');
  if (lines.length > 1) throw createError('it has more than one line');
  return lines[0] ?? null;
}

const nonEmptyString = z.string().min(1);

/** The format of Apollo's generate-persisted-query-manifest. */
const apolloManifest = z
  .object({
    format: z.literal('apollo-persisted-query-manifest'),
    version: z.literal(1),
    operations: z.array(z.object({ id: nonEmptyString, body: nonEmptyString })),
  })
  .transform(({ operations }) => new Map(operations.map(({ id, body }) => [id, body])));

/** The format of the client preset of graphql-codegen and of Relay's compiler: documents by hash. */
const plainManifest = z
  .record(z.string(), nonEmptyString)
  .transform((documents) => new Map(Object.entries(documents)));

const manifestSchema = z.union([apolloManifest, plainManifest]);

/** Reads the allowlist of documents. Resolves to null if every document is accepted. Rejects with ConfigError. */
export async function readTrustedManifest(
  settings: Pick<Settings, 'trustedDocuments' | 'trustedDocumentsManifest'>,
): Promise<TrustedManifest | null> {
  const { trustedDocuments: mode, trustedDocumentsManifest: path } = settings;
  if (mode === 'off') return null;
  if (path === null)
    throw new ConfigError(`TRUSTED_DOCUMENTS is ${mode}`, ['set TRUSTED_DOCUMENTS_MANIFEST, too']);
  return { mode, texts: await readDocuments(path) };
}

/** Room for tens of thousands of documents. */
const maxManifestBytes = 64 * 2 ** 20;

/** Resolves to the text of each document, by its id or hash. */
async function readDocuments(path: string): Promise<ReadonlyMap<string, string>> {
  const createError = (problem: string) =>
    new ConfigError(`Invalid TRUSTED_DOCUMENTS_MANIFEST ${path}`, [problem]);
  const json = await readText(path, maxManifestBytes, createError);
  const parsed = manifestSchema.safeParse(parseJson(json, createError));
  if (!parsed.success)
    throw createError('it is neither an Apollo manifest nor an object of documents by hash');
  if (parsed.data.size === 0) throw createError('it has no documents');
  return parsed.data;
}

function parseJson(json: string, createError: CreateFileError): unknown {
  try {
    return JSON.parse(json);
  } catch {
    throw createError('it is not JSON');
  }
}

async function readText(path: string, maxBytes: number, createError: CreateFileError): Promise<string> {
  try {
    return await readTextFile(path, maxBytes);
  } catch (error) {
    throw createError(explainReadError(error));
  }
}

function explainReadError(error: unknown): string {
  const { message } = asError(error);
  const code = error instanceof TextFileError ? error.code : null;
  return code === null ? message : `it cannot be read (${code}): ${message}`;
}

import { z } from 'zod';
import type { TrustedManifest } from '../graphql/trusted-documents.js';
import { asError, ConfigError } from '../base/errors.js';
import { TextFileError, readTextFile } from '../base/text-file.js';
import type { Settings } from './settings.js';

// The files that settings name, except CLUSTER_CONFIG (cluster-config.ts) and JWT_KEY_FILE (src/auth).

/** A longer file is not a password file. */
const maxPasswordBytes = 1_024;

/** The only line of a file that is not blank. Rejects with ConfigError, which never contains the password. */
export async function readPasswordFile(path: string): Promise<string> {
  const invalid = (problem: string) => new ConfigError(`Invalid TARANTOOL_PASSWORD_FILE ${path}`, [problem]);
  const password = parsePassword(await readText(path, maxPasswordBytes, invalid), invalid);
  if (password === null) throw invalid('it is empty');
  return password;
}

/** As {@link readPasswordFile}, but null if the file is missing or empty: no rotation has begun. */
export async function readNextPasswordFile(path: string): Promise<string | null> {
  const invalid = (problem: string) =>
    new ConfigError(`Invalid TARANTOOL_NEXT_PASSWORD_FILE ${path}`, [problem]);
  const text = await readTextFile(path, maxPasswordBytes).catch((error: unknown) => {
    if (error instanceof TextFileError && error.code === 'ENOENT') return '';
    throw invalid(explainReadError(error));
  });
  return parsePassword(text, invalid);
}

function parsePassword(text: string, invalid: Invalid): string | null {
  const [password = null, ...others] = text.split(/[\r\n]+/).filter((line) => line.trim() !== '');
  if (others.length > 0) throw invalid('it has more than one line');
  return password;
}

const text = z.string().min(1);

/** Written by Apollo's generate-persisted-query-manifest. */
const apolloManifest = z
  .object({
    format: z.literal('apollo-persisted-query-manifest'),
    version: z.literal(1),
    operations: z.array(z.object({ id: text, body: text })),
  })
  .transform(({ operations }) => new Map(operations.map(({ id, body }) => [id, body])));

/** Written by the client preset of graphql-codegen and by Relay's compiler: documents by hash. */
const plainManifest = z.record(z.string(), text).transform((documents) => new Map(Object.entries(documents)));

const manifest = z.union([apolloManifest, plainManifest]);

/** The trusted documents; null if every document is accepted. Rejects with ConfigError. */
export async function readTrustedManifest(
  settings: Pick<Settings, 'trustedDocuments' | 'trustedDocumentsManifest'>,
): Promise<TrustedManifest | null> {
  const { trustedDocuments: mode, trustedDocumentsManifest: path } = settings;
  if (mode === 'off') return null;
  if (path === null)
    throw new ConfigError(`TRUSTED_DOCUMENTS is ${mode}`, ['set TRUSTED_DOCUMENTS_MANIFEST, too']);
  return { mode, texts: await readDocuments(path) };
}

/** Some ten thousand documents. */
const maxManifestBytes = 64 * 2 ** 20;

async function readDocuments(path: string): Promise<ReadonlyMap<string, string>> {
  const invalid = (problem: string) =>
    new ConfigError(`Invalid TRUSTED_DOCUMENTS_MANIFEST ${path}`, [problem]);
  const parsed = manifest.safeParse(parseJson(await readText(path, maxManifestBytes, invalid), invalid));
  if (!parsed.success) throw invalid('it is neither an Apollo manifest nor an object of documents by hash');
  if (parsed.data.size === 0) throw invalid('it has no documents');
  return parsed.data;
}

type Invalid = (problem: string) => ConfigError;

function parseJson(json: string, invalid: Invalid): unknown {
  try {
    return JSON.parse(json);
  } catch {
    throw invalid('it is not JSON');
  }
}

async function readText(path: string, maxBytes: number, invalid: Invalid): Promise<string> {
  try {
    return await readTextFile(path, maxBytes);
  } catch (error) {
    throw invalid(explainReadError(error));
  }
}

function explainReadError(error: unknown): string {
  const { message } = asError(error);
  const code = error instanceof TextFileError ? error.code : null;
  return code === null ? message : `it cannot be read (${code}): ${message}`;
}

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { z } from 'zod';

/* Reads the YAML files of this folder. README.md describes their format. */

const names = z.array(z.string());
const object = z.record(z.string(), z.unknown());

const field = z.looseObject({
  name: z.string(),
  type: z.string(),
  permission: z.string().optional(),
});

const space = z.looseObject({
  fields: z.array(field),
  sharding_key: names.optional(),
  rows: z.array(z.array(z.unknown())).optional(),
});

const error = z.looseObject({ code: z.string(), message: z.string().optional() });

const ids = z.array(z.coerce.string());

const answer = z.strictObject({
  data: object.nullable().optional(),
  ids: ids.optional(),
  orderedBy: z.record(z.string(), ids).optional(),
  errors: z.array(error).optional(),
});

const trait = z.enum(['existing', 'vinyl', 'sharded', 'plain', 'plain-unsharded', 'plain-sharded']);

const common = {
  ...answer.shape,
  permissions: names.optional(),
  claims: object.optional(),
  except: z.partialRecord(trait, answer).default({}),
};

const step = z.union([
  z.strictObject({ ...common, request: z.string(), variables: object.default({}) }),
  z.strictObject({ ...common, list: z.string() }),
]);

const subject = z.strictObject({
  engine: z.literal('tarantool3').optional(),
  without: trait.optional(),
  withoutOnTarantool2: trait.optional(),
  spaces: z.record(z.string(), space),
  cases: z.record(
    z.string(),
    z.preprocess((given) => [given].flat(), z.array(step).min(1)),
  ),
});

export type Field = z.infer<typeof field>;
export type Space = z.infer<typeof space>;
export type Spaces = Readonly<Record<string, Space>>;
export type Answer = z.infer<typeof answer>;
export type Trait = z.infer<typeof trait>;
export type Step = z.infer<typeof step>;
export type Subject = z.infer<typeof subject> & { readonly file: string };

/** Integers stay exact: limits can have 64 bits. */
const toNumberIfSafe = (_key: unknown, value: unknown): unknown =>
  typeof value === 'bigint' && Number.isSafeInteger(Number(value)) ? Number(value) : value;

function readSubject(file: string): Subject {
  const text = readFileSync(join(import.meta.dirname, file), 'utf8');
  const parsed = subject.safeParse(parse(text, toNumberIfSafe, { intAsBigInt: true }));
  if (!parsed.success) throw new Error(`${file}:\n${z.prettifyError(parsed.error)}`);
  return { ...parsed.data, file };
}

export const readSubjects = (): readonly Subject[] =>
  readdirSync(import.meta.dirname)
    .filter((file) => file.endsWith('.yaml'))
    .map(readSubject);

/** One declaration with the spaces of all subjects. Throws if two have the same name. */
export function spacesOf(subjects: readonly Subject[]): Spaces {
  const all: Record<string, Space> = {};
  for (const { file, spaces } of subjects) {
    for (const [name, declaration] of Object.entries(spaces)) {
      if (name in all) throw new Error(`${file}: another file has a space ${name}`);
      all[name] = declaration;
    }
  }
  return all;
}

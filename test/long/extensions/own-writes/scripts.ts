import { randomUUID } from 'node:crypto';
import type { Caller } from '../../../support/callers.js';

/* Lets a test write custom code in place. Its gateway runs in the same process, so the project reaches a script through a global. */

export type Id = number | string;
export type Values = Readonly<Record<string, unknown>>;
export type PlainRow = Values & { readonly id: Id };

export interface Table {
  get(id: Id, options?: Values): Promise<PlainRow | null>;
  find(options?: Values): Promise<PlainRow[]>;
  count(filter?: Values, options?: Values): Promise<number>;
  groups(options: Values): Promise<readonly Values[]>;
  add(row: Values, options?: Values): Promise<Id>;
  upsert(row: Values, options?: Values): Promise<Id>;
  update(id: Id, changes: Values, options?: Values): Promise<void>;
  remove(id: Id, options?: Values): Promise<void>;
}

export type Script<Name extends string> = (db: Readonly<Record<Name, Table>>) => unknown;

const scripts = new Map<string, unknown>();
Object.assign(globalThis, { scripts });

/** Returns a project with the mutations `serializable` and `unisolated`, and two queries. More code can use `declaration` and `run`. */
export const buildOperations = (spaces: object): string => `
import { mutation, query as declareQuery, route, t, task } from 'employee-gateway';
const writes = ${JSON.stringify(Object.keys(spaces))};
const declaration = { args: { script: t.string }, returns: t.nullable(t.json), writes, permission: [], rows: 'visible' };
const run = ({ script }, db) => globalThis.scripts.get(script)(db);
export const serializable = mutation({ ...declaration, isolation: 'serializable' }, run);
export const unisolated = mutation({ ...declaration, isolation: 'none' }, run);
const { writes: _, ...queryDeclaration } = declaration;
export const snapshot = declareQuery({ ...queryDeclaration, isolation: 'serializable' }, run);
export const plainQuery = declareQuery(queryDeclaration, run);
`;

/** Returns the argument `script` for a script. */
export function registerScript<Name extends string>(
  script: Script<Name>,
  key: string = randomUUID(),
): string {
  scripts.set(key, script);
  return key;
}

export interface ScriptOptions {
  readonly mutation?: string;
  readonly selection?: string;
  readonly key?: string;
}

/** Resolves to the result of a mutation that runs the script, or to its first error as `CODE: message`. */
export async function runScript<Name extends string>(
  caller: Caller,
  script: Script<Name>,
  { mutation = 'serializable', selection = '', key }: ScriptOptions = {},
): Promise<unknown> {
  const query = `mutation ($key: String!) { result: ${mutation}(script: $key, idempotencyKey: $key) ${selection} }`;
  const { data, errors: [error] = [] } = await caller.post(query, { key: registerScript(script, key) });
  return error === undefined ? data?.['result'] : `${error.extensions.code}: ${error.message}`;
}

/** Like `runScript`, for a query. */
export async function runQuery<Name extends string>(
  caller: Caller,
  script: Script<Name>,
  name = 'snapshot',
): Promise<unknown> {
  const { data, errors: [error] = [] } = await caller.post(
    `{ result: ${name}(script: "${registerScript(script)}") }`,
  );
  return error === undefined ? data?.['result'] : `${error.extensions.code}: ${error.message}`;
}

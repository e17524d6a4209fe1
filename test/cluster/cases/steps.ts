import { expect } from 'vitest';
import { z } from 'zod';
import type { Answer, Step, Trait } from './table.js';

export const response = z.object({
  data: z.record(z.string(), z.unknown()).nullish(),
  errors: z
    .array(z.object({ message: z.string(), path: z.unknown().optional(), extensions: z.looseObject({}) }))
    .default([]),
});
type Response = z.infer<typeof response>;

export type Send = (query: string, variables: object) => Promise<Response>;

/** The values of `$name` in the answers of a case so far. */
type Bound = Record<string, unknown>;

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

/** Replaces each `$name` by its value. A new name takes the value that `actual` has in its place, unless that is null. */
function bind(wanted: unknown, actual: unknown, bound: Bound): unknown {
  if (typeof wanted === 'string' && /^\$\w+$/.test(wanted))
    return (bound[wanted.slice(1)] ??= actual) ?? wanted;
  if (!isObject(wanted)) return wanted;
  const entries = Object.entries(wanted).map(
    ([key, value]) => [key, bind(value, isObject(actual) ? actual[key] : null, bound)] as const,
  );
  return Array.isArray(wanted) ? entries.map(([, value]) => value) : Object.fromEntries(entries);
}

function expectErrors({ errors }: Response, wanted: Answer['errors'] = []): void {
  expect(
    errors.map(({ extensions, ...error }) => ({ ...extensions, ...error })),
    JSON.stringify(errors),
  ).toMatchObject(
    wanted.map(({ message = '', ...error }) => ({ ...error, message: expect.stringContaining(message) })),
  );
}

const page = z.object({
  nodes: z.array(z.object({ id: z.string() })),
  pageInfo: z.object({ hasMore: z.boolean(), next: z.string().nullable() }),
});

const pageSize = 3;
const ends = [
  { end: 'first', bound: 'after', info: 'hasMore: hasNextPage next: endCursor' },
  { end: 'last', bound: 'before', info: 'hasMore: hasPreviousPage next: startCursor' },
] as const;

/** The value of `orderBy` for parts such as `YEAR DESC`. */
function orderOf([first, ...rest]: readonly string[]): string {
  if (first === undefined) return 'null';
  const [field, direction = 'ASC'] = first.split(' ');
  return `{ field: ${field}, direction: ${direction}, thenBy: ${orderOf(rest)} }`;
}

/** A list in one order, read from one end. */
interface Scan {
  /** Of its field and its variable, such as `last_YEAR_DESC`. */
  readonly alias: string;
  readonly field: string;
  readonly end: 'first' | 'last';
  /** The ids that are still to come. */
  readonly rest: string[];
}

function scansOf(list: string, { ids, orderedBy }: Answer): readonly Scan[] {
  const [, name = list, args = ''] = /^(\w+)\((.*)\)$/s.exec(list) ?? [];
  return Object.entries({ ...(ids && { '': ids }), ...orderedBy }).flatMap(([order, all]) =>
    ends.map(({ end, bound, info }) => {
      const alias = `${end}_${order.replaceAll(/\W+/g, '_')}`;
      const orderBy = order && `orderBy: ${orderOf(order.split(', '))}`;
      const field = `${name}(${end}: ${pageSize}, ${bound}: $${alias}, ${args} ${orderBy})`;
      return { alias, field: `${field} { nodes { id } pageInfo { ${info} } }`, end, rest: [...all] };
    }),
  );
}

/** Checks and consumes the next page of a scan. Returns its cursor. */
function expectPage({ alias, end, rest }: Scan, { data }: Response): string | null {
  const { nodes, pageInfo } = page.parse(data?.[alias]);
  expect({ ids: nodes.map(({ id }) => id), hasMore: pageInfo.hasMore }, alias).toEqual({
    ids: rest.splice(end === 'first' ? 0 : -pageSize, pageSize),
    hasMore: rest.length > 0,
  });
  return pageInfo.next;
}

/** Expects the errors from the list in its first order, if the step has one. */
async function expectRefusal(step: Answer & { list: string }, wanted: Answer, send: Send): Promise<void> {
  const [scan] = scansOf(step.list, step);
  const query = scan
    ? `query ($${scan.alias}: String) { ${scan.field} }`
    : `{ ${step.list} { nodes { id } } }`;
  expectErrors(await send(query, {}), wanted.errors);
}

/** Each request has the count, and the next page of every scan. */
async function expectList(list: string, wanted: Answer, send: Send): Promise<void> {
  const scans = scansOf(list, wanted);
  const totalCount = scans[0]?.rest.length;
  const query = `query (${scans.map(({ alias }) => `$${alias}: String`).join()}) {
    count: ${list} { totalCount } ${scans.map(({ alias, field }) => `${alias}: ${field}`).join()} }`;
  let cursors = {};
  do {
    const result = await send(query, cursors);
    expectErrors(result);
    expect(result.data?.['count']).toEqual({ totalCount });
    cursors = Object.fromEntries(scans.map((scan) => [scan.alias, expectPage(scan, result)]));
  } while (scans.some(({ rest }) => rest.length > 0));
}

const refusalsOfGateway = new Set([
  'GRAPHQL_VALIDATION_FAILED',
  'BAD_USER_INPUT',
  'FORBIDDEN',
  'TRANSACTION_ABORTED',
]);

/** Without the role, each mutation fails that the gateway does not refuse by itself. */
function errorsWithoutRole({ errors }: Answer, { data }: Response): Answer['errors'] {
  if (errors?.every(({ code }) => refusalsOfGateway.has(code))) return errors;
  return Object.keys(data ?? { none: null }).map((field) => ({
    code: 'NOT_AVAILABLE',
    message: 'can only read this cluster',
    path: [field],
  }));
}

/** Runs the steps of one case against a kind of space that has these traits. */
export async function runCase(
  steps: readonly Step[],
  traits: readonly Trait[],
  sendAs: (caller: Pick<Step, 'permissions' | 'claims'>) => Send,
): Promise<void> {
  const bound: Bound = {};
  for (const step of steps) {
    const send = sendAs(step);
    const exception = Object.entries(step.except).find(([key]) => traits.some((trait) => trait === key));
    const wanted = exception?.[1] ?? step;
    if ('list' in step) {
      if (wanted.errors === undefined) await expectList(step.list, wanted, send);
      else await expectRefusal(step, wanted, send);
      continue;
    }
    const result = await send(step.request, { ...bound, ...step.variables });
    if (traits.includes('plain') && step.request.startsWith('mutation'))
      return expectErrors(result, errorsWithoutRole(wanted, result));
    expectErrors(result, wanted.errors);
    if (wanted.errors === undefined || wanted.data !== undefined)
      expect(result.data, step.request).toEqual(bind(wanted.data, result.data, bound));
  }
}

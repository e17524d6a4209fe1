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
  expect(errors.map(({ extensions, ...error }) => ({ ...extensions, ...error }))).toMatchObject(
    wanted.map(({ message = '', ...error }) => ({ ...error, message: expect.stringContaining(message) })),
  );
}

const page = z.object({
  totalCount: z.number(),
  nodes: z.array(z.object({ id: z.string() })),
  pageInfo: z.object({ hasMore: z.boolean(), next: z.string().nullable() }),
});

const pageSize = 3;
const directions = [
  { size: 'first', bound: 'after', info: 'hasMore: hasNextPage next: endCursor' },
  { size: 'last', bound: 'before', info: 'hasMore: hasPreviousPage next: startCursor' },
] as const;

/** The value of `orderBy` for parts such as `YEAR DESC`. */
function orderOf([first, ...rest]: readonly string[]): string {
  if (first === undefined) return 'null';
  const [field, direction = 'ASC'] = first.split(' ');
  return `{ field: ${field}, direction: ${direction}, thenBy: ${orderOf(rest)} }`;
}

/** Reads all pages of a list from each end. */
async function expectPages(list: { name: string; args: string }, wanted: Answer, send: Send): Promise<void> {
  for (const { size, bound, info } of directions) {
    const query = `query ($next: String) { page: ${list.name}(${size}: ${pageSize}, ${bound}: $next, ${list.args}) {
      totalCount nodes { id } pageInfo { ${info} } } }`;
    const rest = [...(wanted.ids ?? [])];
    let next: string | null = null;
    do {
      const result = await send(query, { next });
      expectErrors(result, wanted.errors);
      if (wanted.errors !== undefined) break;
      const { totalCount, nodes, pageInfo } = page.parse(result.data?.['page']);
      expect({ ids: nodes.map(({ id }) => id), totalCount, hasMore: pageInfo.hasMore }, query).toEqual({
        ids: rest.splice(size === 'first' ? 0 : -pageSize, pageSize),
        totalCount: wanted.ids?.length,
        hasMore: rest.length > 0,
      });
      next = pageInfo.next;
    } while (rest.length > 0);
  }
}

async function expectList(list: string, { orderedBy, ...wanted }: Answer, send: Send): Promise<void> {
  const [, name = list, args = ''] = /^(\w+)\((.*)\)$/s.exec(list) ?? [];
  if (orderedBy === undefined || wanted.ids !== undefined) await expectPages({ name, args }, wanted, send);
  for (const [order, ids] of Object.entries(orderedBy ?? {}))
    await expectPages({ name, args: `${args} orderBy: ${orderOf(order.split(', '))}` }, { ids }, send);
}

const refusalsOfGateway = new Set(['GRAPHQL_VALIDATION_FAILED', 'BAD_USER_INPUT', 'FORBIDDEN']);

/** Without the role, each mutation fails that the gateway does not refuse by itself. */
function errorsWithoutRole({ errors }: Answer, { data }: Response): Answer['errors'] {
  if (errors?.every(({ code }) => refusalsOfGateway.has(code))) return errors;
  return Object.keys(data ?? { none: null }).map((field) => ({
    code: 'NOT_AVAILABLE',
    message: 'roles.records',
    path: [field],
  }));
}

/** Runs the steps of one case against a kind of space that has these traits. */
export async function runCase(
  steps: readonly Step[],
  traits: readonly Trait[],
  sendAs: (permissions?: readonly string[]) => Send,
): Promise<void> {
  const bound: Bound = {};
  for (const step of steps) {
    const send = sendAs(step.permissions);
    const exception = Object.entries(step.except).find(([key]) => traits.some((trait) => trait === key));
    const wanted = exception?.[1] ?? step;
    if ('list' in step) {
      await expectList(step.list, wanted, send);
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

import { z } from 'zod';
import { memoize } from '../../base/memoize.js';
import { sortDistinct } from '../../base/sort-distinct.js';
import type { Space } from '../../records/model/space.js';
import {
  buildChoiceSchema,
  buildFunctionSchema,
  buildWritableSpaceSchema,
  describeProblems,
  isolationLevels,
  type CodeSettings,
  decideCodeDefaults,
  listDefaultPermissions,
  nameSchema,
  buildRowsSchema,
  permissionsSchema,
  type CustomOperation,
  type NamedCode,
} from '../declaration.js';
import { findPathProblem, toPathShape } from './paths.js';

/* Validates what a project declares with `route` of api.ts. */

const routeMethods = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE'] as const;

/** True for the methods that must not change anything. */
export const isSafeMethod = (method: string): boolean => method === 'GET' || method === 'HEAD';

/** A validated HTTP route of the project. */
export interface Route
  extends
    NamedCode,
    Pick<
      CustomOperation,
      | 'permissions'
      | 'hasDefaultPermissions'
      | 'rows'
      | 'cost'
      | 'isolation'
      | 'readOwnWrites'
      | 'writes'
      | 'run'
    > {
  /** Has HEAD if it has GET. */
  readonly methods: readonly string[];
  /** The path below `/routes`, such as `/invoices/:id`. */
  readonly path: string;
  readonly isPublic: boolean;
  /** True if its pages may submit forms, and if it accepts forms from any page. */
  readonly forms: boolean;
  /** The headers that must be equal in a retry: in lower case, and sorted. */
  readonly callerHeaders: readonly string[];
}

interface RouteProject extends CodeSettings {
  readonly spaces: readonly Space[];
}

const pathSchema = z.string("must be a path, such as '/invoices/:id'").superRefine((path, context) => {
  const problem = findPathProblem(path);
  if (problem !== null) context.addIssue(problem);
});

const headerNameProblem = "must be the name of a header, such as 'x-api-key'";
const headerNameSchema = z
  .string(headerNameProblem)
  .regex(/^[\w!#$%&'*+.^`|~-]+$/, headerNameProblem)
  .toLowerCase();

function buildDeclarationSchema({ spaces, isSelectOnly = false }: RouteProject) {
  const methods = z.array(buildChoiceSchema(routeMethods)).min(1, 'must not be empty');
  const declaration = z.strictObject({
    method: z.preprocess((given) => [given].flat(), methods),
    path: pathSchema,
    public: z.boolean('must be true or false').default(false),
    forms: z.boolean('must be true or false').default(false),
    callerHeaders: z.array(headerNameSchema, "must be a list, such as ['x-api-key']").default([]),
    permission: permissionsSchema.optional(),
    rows: buildRowsSchema(spaces).optional(),
    cost: z.int().nonnegative().optional(),
    isolation: buildChoiceSchema(isolationLevels).optional(),
    readOwnWrites: z.boolean('must be true or false').optional(),
    writes: z
      .array(buildWritableSpaceSchema(spaces), 'must list the spaces that the route changes')
      .default([]),
  });

  return declaration.superRefine(
    ({ method, public: isPublic, forms, permission, rows, isolation, writes }, context) => {
      const refuse = (key: string, message: string) =>
        context.addIssue({ code: 'custom', path: [key], message });
      const onlyReads = method.every(isSafeMethod);
      if (isPublic && permission !== undefined)
        refuse('permission', 'cannot be checked with public: true, which reads no token');
      if (forms && !isPublic) refuse('forms', 'needs public: true, because a form sends no token');
      if (!isPublic && rows !== undefined && rows !== 'visible' && permission === undefined)
        refuse('permission', "is required with rows: 'all'; [] allows every client that has a token");
      if (onlyReads && writes.length > 0)
        refuse('writes', 'GET and HEAD cannot write: use POST, and for a link in a mail forms: true');
      if (onlyReads && isolation !== undefined) refuse('isolation', 'is only for methods that can write');
      if (isSelectOnly && writes.length > 0)
        refuse('writes', 'needs the role roles.records, which the nodes lack');
    },
  );
}

const getDeclarationSchema = memoize(buildDeclarationSchema);

/** Validates what `route` has returned. Returns the route, or a message for each problem. */
export function parseRoute(given: NamedCode, project: RouteProject): Route | string[] {
  const schema = z.object({
    name: nameSchema,
    declaration: getDeclarationSchema(project),
    run: buildFunctionSchema('must be a function'),
  });
  const { data, error } = schema.safeParse(given);
  if (error !== undefined) return describeProblems(error, given);

  const { method, public: isPublic, permission, writes, isolation, ...options } = data.declaration;
  const defaultPermissions = isPublic ? [] : listDefaultPermissions(writes, project.spaces);
  const defaults = decideCodeDefaults(project);
  return {
    ...options,
    name: given.name,
    place: given.place,
    run: data.run,
    methods: [...new Set(method.includes('GET') ? [...method, 'HEAD'] : method)],
    isPublic,
    callerHeaders: sortDistinct(options.callerHeaders ?? []),
    hasDefaultPermissions: permission === undefined && !isPublic,
    permissions: permission ?? defaultPermissions,
    isolation: isolation ?? defaults.isolation,
    readOwnWrites: options.readOwnWrites ?? defaults.readOwnWrites,
    writes: [...new Set(writes)],
  };
}

/** Each request must match one route, and each name must stand for one route in metrics and in the history. */
export function findRouteConflicts(routes: readonly Route[]): string[] {
  return routes.flatMap((route, index) =>
    routes.slice(0, index).flatMap((earlier) => describeConflict(route, earlier) ?? []),
  );
}

function describeConflict({ name, place, path, methods }: Route, earlier: Route): string | null {
  if (name === earlier.name) return `${place}: ${name} is also a route of ${earlier.place}: rename one`;

  const sharedMethod = methods.find((method) => earlier.methods.includes(method));
  if (sharedMethod === undefined || toPathShape(path) !== toPathShape(earlier.path)) return null;
  return `${place}: ${name}: ${sharedMethod} ${path} is also served by ${earlier.name} of ${earlier.place}: change the method or the path`;
}

import { z } from 'zod';
import { memoize } from '../base/memoize.js';
import { isPermission } from '../records/declaration/declared-entries.js';
import type { CodeKind } from '../records/model/errors.js';
import { isNameOfSpace, listSpaceNames } from '../records/model/former-names.js';
import { listDeclaredFieldPermissions } from '../records/model/permissions.js';
import { findSpace, type Space } from '../records/model/space.js';

/*
 * Validates the custom operations that a project declares with `query`, `mutation` and `field` of api.ts. The project's code is loaded
 * without a type check, so any value can be wrong.
 */

/** The validated type of an argument or a result, which a project writes as `t.string` or `t.list(t.int)`. */
export type TypeShape =
  | { readonly kind: 'scalar'; readonly name: string }
  | { readonly kind: 'enum'; readonly name: string; readonly names: readonly string[] }
  | { readonly kind: 'nullable'; readonly of: TypeShape; readonly isOptional?: boolean | undefined }
  | { readonly kind: 'list'; readonly of: TypeShape; readonly max: number }
  | { readonly kind: 'row'; readonly space: Space }
  | FilterShape
  | { readonly kind: 'object' | 'input'; readonly name: string; readonly fields: ShapesByName };

export interface FilterShape {
  readonly kind: 'filter';
  readonly space: Space;
  /** The spaces to which relations can lead. */
  readonly spaces: readonly Space[];
}

export type ShapesByName = Readonly<Record<string, TypeShape>>;

export type ProjectFunction = (...args: unknown[]) => unknown;

export const isolationLevels = ['serializable', 'none'] as const;
export type Isolation = (typeof isolationLevels)[number];

/** The settings of config.yaml for custom code. Undefined stands for a missing key. */
export interface CodeSettings {
  readonly isolation?: Isolation | undefined;
  readonly isSelectOnly?: boolean | undefined;
}

/** Returns what mutations, routes and tasks have unless they declare otherwise. Nodes in select-only mode have no transactions. */
export function decideCodeDefaults({ isolation, isSelectOnly = false }: CodeSettings): {
  readonly isolation: Isolation;
  readonly readOwnWrites: boolean;
} {
  return {
    isolation: isolation ?? (isSelectOnly ? 'none' : 'serializable'),
    readOwnWrites: !isSelectOnly,
  };
}

/** A validated query, mutation or computed field of the project. */
export interface CustomOperation {
  readonly root: 'Query' | 'Mutation' | 'Field';
  /** The space whose GraphQL type has this computed field. Undefined for a query or a mutation. */
  readonly space?: Space | undefined;
  readonly name: string;
  /** An error, never thrown, whose stack has the line of the declaration. All exports of one operation share this object. */
  readonly origin: Error;
  /** The file and line of the declaration, such as `operations/salaries.ts:3`. */
  readonly place: string;
  readonly description?: string | undefined;
  readonly args: ShapesByName;
  readonly returns: TypeShape;
  readonly permissions: readonly string[];
  /** True if `permissions` are the default, by which a client gains no access through the operation. */
  readonly hasDefaultPermissions?: boolean;
  /** The spaces whose row-level rules the operation bypasses: all, or the listed ones. Undefined acts like `visible`. */
  readonly rows?: 'all' | 'visible' | { readonly all: readonly Space[] } | undefined;
  /** The limit for the total cost of the reads in one call. Without it, their rows are limited: database/read-budget.ts. */
  readonly cost?: number | undefined;
  /** The isolation that the operation declares, or for a mutation the project's default. */
  readonly isolation?: Isolation | undefined;
  /** True if the reads of `run` see its earlier writes. */
  readonly readOwnWrites?: boolean | undefined;
  /** True if a read that would miss an earlier write fails. The commit of a mutation with two functions cannot verify a read between its writes. */
  readonly refusesStaleReads?: boolean | undefined;
  /** The spaces that a mutation can change. Empty for other operations. */
  readonly writes: readonly Space[];
  readonly run: ProjectFunction;
  /** Builds the result of a mutation after the commit. Undefined if `run` returns the result. */
  readonly result?: ProjectFunction | undefined;
}

/** What messages call a function of the project. */
export type NamedCode = Pick<CustomOperation, 'name' | 'place'>;

/** A function of the project that gets a `db`. Queries, computed fields and a route that serves a GET or HEAD can only read. */
export interface DatabaseUser
  extends
    NamedCode,
    Pick<
      CustomOperation,
      | 'args'
      | 'hasDefaultPermissions'
      | 'rows'
      | 'cost'
      | 'writes'
      | 'isolation'
      | 'readOwnWrites'
      | 'refusesStaleReads'
      | 'run'
    > {
  readonly root: CustomOperation['root'] | 'Task' | 'Route' | 'GetRoute';
  /** Set for a task that runs for each row of a space. */
  readonly each?: object | undefined;
  /** True for a task that its caller can follow and cancel. */
  readonly tracked?: boolean | undefined;
}

const codeKindsByRoot: Readonly<Record<DatabaseUser['root'], CodeKind>> = {
  Query: 'query',
  Field: 'query',
  GetRoute: 'query',
  Mutation: 'mutation',
  Route: 'route',
  Task: 'task',
};

/** A computed field and a route for GET count as queries, because they can only read. */
export const getCodeKind = ({ root, each }: Pick<DatabaseUser, 'root' | 'each'>): CodeKind =>
  each === undefined ? codeKindsByRoot[root] : 'each';

/** Returns the GraphQL schema coordinate of an operation, such as `Mutation.pay` or `Article.isLiked`. */
export const getOperationCoordinate = ({ root, space, name }: CustomOperation): string =>
  `${space?.names.type ?? root}.${name}`;

/**
 * Returns the operations, plus copies of the computed fields of renamed spaces. Such a space has two GraphQL types, for its
 * former and its present name. A field that is declared for only one of these types is copied to the other type.
 */
export function copyFieldsToRenamedTypes(
  operations: readonly CustomOperation[],
  spaces: readonly Space[],
): readonly CustomOperation[] {
  const declaredCoordinates = new Set(operations.map(getOperationCoordinate));
  const copies = operations.flatMap((operation) => {
    const declaredSpace = operation.space;
    if (declaredSpace === undefined) return [];
    const aliases = spaces.filter(({ name }) => isNameOfSpace(name, declaredSpace));
    return aliases.map((space) => ({ ...operation, space }));
  });
  const missingCopies = copies.filter((copy) => !declaredCoordinates.has(getOperationCoordinate(copy)));
  return [...operations, ...missingCopies];
}

/** The most rows that a computed field gets at once, and the default `max` of a list. Equals the size of the largest page. */
export const maxRowsPerCall = 200;

/** Matches an identifier that GraphQL does not reserve: no leading `__`, and not `true`, `false` or `null`. */
const graphqlNamePattern = /^(?!__|(true|false|null)$)[A-Za-z_]\w*$/;
const invalidNameMessage = 'must be a GraphQL name: letters, digits and _';
export const nameSchema = z.string(invalidNameMessage).regex(graphqlNamePattern, invalidNameMessage);

export const buildFunctionSchema = (message: string) =>
  z.custom<ProjectFunction>((value) => typeof value === 'function', message);

export const buildChoiceSchema = <const Name extends string>(names: readonly Name[]) =>
  z.enum(names, { error: ({ input }) => `must be one of ${names.join(', ')}, not ${String(input)}` });

/** Accepts one permission or a list. custom-permissions.ts checks that these permissions exist. */
export const permissionsSchema = z.preprocess(
  (given) => [given].flat(),
  z.array(z.custom<string>(isPermission, 'must have the form salaries:read')),
);

/** Builds a schema that accepts the present or former name of a space, and outputs the space. */
export function buildSpaceSchema(spaces: readonly Space[]) {
  const names = new Set(spaces.flatMap(listSpaceNames));
  return buildChoiceSchema([...names]).transform((name) => findSpace(name, spaces));
}

export const buildWritableSpaceSchema = (spaces: readonly Space[]) =>
  buildSpaceSchema(spaces).refine(
    ({ isReadOnly }) => !isReadOnly,
    'must not be a space with read_only: true',
  );

export const buildListedRowsSchema = (spaces: readonly Space[]) =>
  z.strictObject(
    { all: z.array(buildSpaceSchema(spaces)).min(1) },
    `must list declared spaces, such as { all: ['${spaces[0]?.name}'] }`,
  );

export const buildRowsSchema = (spaces: readonly Space[]) =>
  z.union([z.enum(['all', 'visible']), buildListedRowsSchema(spaces)], {
    error: ({ input }) =>
      typeof input === 'string'
        ? `must be one of all, visible, not ${input}`
        : `must list declared spaces, such as { all: ['${spaces[0]?.name}'] }`,
  });

/** Lists the filters among some types, at every depth. */
export function listFilterShapes(shapes: readonly TypeShape[]): readonly FilterShape[] {
  return shapes.flatMap((shape) => {
    if (shape.kind === 'filter') return shape;
    if ('of' in shape) return listFilterShapes([shape.of]);
    return 'fields' in shape ? listFilterShapes(Object.values(shape.fields)) : [];
  });
}

export const bypassedFilterProblem = {
  path: ['rows'],
  error:
    "must not bypass the space of a t.filter, which would reveal hidden rows: list only other spaces, as in { all: ['notes'] }",
};

/** True if a client's filter would select from rows that are hidden from the client. */
export function hasBypassedFilter({ args, rows }: Pick<CustomOperation, 'args' | 'rows'>): boolean {
  if (rows === undefined || rows === 'visible') return false;
  const filters = listFilterShapes(Object.values(args));
  return filters.some(
    ({ space }) => rows === 'all' || rows.all.some(({ name }) => isNameOfSpace(name, space)),
  );
}

/** Builds the recursive schema for the types of results (`object`) or of arguments (`input`). */
export function buildShapeSchema(kind: 'object' | 'input', spaces: readonly Space[]): z.ZodType<TypeShape> {
  const isResult = kind === 'object';
  const innerShape = z.lazy(() => shape);
  const fields = z
    .record(nameSchema, innerShape)
    .refine((shapes) => Object.keys(shapes).length > 0, 'must not be empty');
  const enumValues = z
    .array(nameSchema)
    .min(1)
    .transform((names) => [...new Set(names)]);
  const space = buildSpaceSchema(spaces);
  const shapeOfSpace = isResult
    ? z.object({ kind: z.literal('row'), space })
    : z.object({ kind: z.literal('filter'), space, spaces: z.custom<readonly Space[]>().default(spaces) });

  const shape: z.ZodType<TypeShape> = z.discriminatedUnion(
    'kind',
    [
      z.object({ kind: z.literal('scalar'), name: nameSchema }),
      z.object({ kind: z.literal('enum'), name: nameSchema, names: enumValues }),
      z.object({ kind: z.literal('nullable'), of: innerShape, isOptional: z.boolean().optional() }),
      z.object({ kind: z.literal('list'), of: innerShape, max: z.int().positive().default(maxRowsPerCall) }),
      z.object({ kind: z.literal(kind), name: nameSchema, fields }),
      shapeOfSpace,
    ],
    `must be a type for ${isResult ? 'results' : 'arguments'}, such as t.string or t.${kind}(…)`,
  );
  return shape;
}

/** True if an argument stays undefined when the client omits it. */
export function isOptional(shape: TypeShape): boolean {
  if (shape.kind !== 'nullable') return false;
  return shape.isOptional === true || isOptional(shape.of);
}

const nullDefaultProblem =
  'must not be t.nullable in a mutation, where an omitted argument would become null and erase a stored value: use t.optional, and expect undefined as well as null';

/** Lists the paths of the arguments and input fields that are null if they are omitted. An item of a list cannot be omitted. */
function listNullDefaults(shapes: ShapesByName): string[][] {
  return Object.entries(shapes).flatMap(([name, shape]) => {
    const nestedPaths = listNullDefaults(getInputFields(shape)).map((path) => [name, ...path]);
    return shape.kind === 'nullable' && !isOptional(shape) ? [[name], ...nestedPaths] : nestedPaths;
  });
}

function getInputFields(shape: TypeShape): ShapesByName {
  if ('of' in shape) return getInputFields(shape.of);
  return 'fields' in shape ? shape.fields : {};
}

/** Builds the schema for the `declaration` argument of `query`, `mutation` or `field`. */
function buildDeclarationSchema(root: CustomOperation['root'], spaces: readonly Space[]) {
  const isMutation = root === 'Mutation';
  const args = z
    .record(nameSchema, buildShapeSchema('input', spaces))
    .refine(
      (shapes) => !(isMutation && 'idempotencyKey' in shapes),
      'every mutation has idempotencyKey already',
    )
    .superRefine((shapes, context) => {
      if (!isMutation) return;
      for (const path of listNullDefaults(shapes))
        context.addIssue({ code: 'custom', path, message: nullDefaultProblem });
    });
  const isolation =
    root === 'Field' ? z.never('is for queries and mutations only') : buildChoiceSchema(isolationLevels);

  const declaration = z.strictObject({
    description: z.string().optional(),
    args: args.default({}),
    returns: buildShapeSchema('object', spaces),
    permission: permissionsSchema.optional(),
    rows: buildRowsSchema(spaces).optional(),
    cost: z.int().nonnegative().optional(),
    isolation: isolation.optional(),
    writes: isMutation
      ? z.array(buildWritableSpaceSchema(spaces), 'must list the spaces that the mutation changes')
      : z.never('only a mutation can write').optional(),
  });
  return declaration
    .refine(({ rows = 'visible', permission }) => rows === 'visible' || permission !== undefined, {
      path: ['permission'],
      error: "is required with rows: 'all'; [] allows every client",
    })
    .refine((options) => !hasBypassedFilter(options), bypassedFilterProblem);
}

function buildOperationSchema(root: CustomOperation['root'], spaces: readonly Space[]) {
  const result = buildFunctionSchema('must be a function, after the one that writes: (written) => result');
  return z.object({
    name: nameSchema,
    space: root === 'Field' ? buildSpaceSchema(spaces) : z.undefined().optional(),
    declaration: buildDeclarationSchema(root, spaces),
    run: buildFunctionSchema('must be a function'),
    result: result.optional(),
  });
}

/** Building a schema takes far longer than using it, so all operations of a project share these schemas. */
const operationSchemas = {
  Query: memoize((spaces: readonly Space[]) => buildOperationSchema('Query', spaces)),
  Mutation: memoize((spaces: readonly Space[]) => buildOperationSchema('Mutation', spaces)),
  Field: memoize((spaces: readonly Space[]) => buildOperationSchema('Field', spaces)),
};

/** Keys that api.ts adds. Messages omit them from paths, because they do not appear in the project's code. */
const internalKeys = ['declaration', 'of', 'kind'];

/** Returns a message for each problem in the declaration of an operation or a task. */
export function describeProblems({ issues }: z.ZodError, { name, place }: NamedCode): string[] {
  return issues.map(({ path, message }) => {
    const visiblePath = path.filter((key) => !internalKeys.includes(String(key)));
    return `${place}: ${[name, ...visiblePath].join('.')}: ${message}`;
  });
}

/** Validates what `query`, `mutation` or `field` has returned. Returns the operation, or a message for each problem. */
export function parseCustomOperation(
  given: Pick<CustomOperation, 'root' | 'name' | 'origin' | 'place'>,
  project: CodeSettings & { readonly spaces: readonly Space[] },
): CustomOperation | string[] {
  const { root, origin, place } = given;
  const { data, error } = operationSchemas[root](project.spaces).safeParse(given);
  if (error !== undefined) return describeProblems(error, given);

  const { declaration, ...operation } = data;
  const { permission, writes = [], ...options } = declaration;
  const defaults = decideCodeDefaults(project);
  const hasTwoFunctions = root === 'Mutation' && operation.result !== undefined;
  const writesExistingSpace = writes.some(({ isExisting }) => isExisting);
  return {
    ...operation,
    ...options,
    // A query that was written without isolation could exceed its limits.
    isolation: options.isolation ?? (root === 'Mutation' ? defaults.isolation : undefined),
    readOwnWrites: root === 'Mutation' && !hasTwoFunctions,
    refusesStaleReads: hasTwoFunctions && defaults.readOwnWrites && !writesExistingSpace,
    root,
    origin,
    place,
    // If a space were listed twice, each of its writes would be sent twice.
    writes: [...new Set(writes)],
    hasDefaultPermissions: permission === undefined,
    permissions: permission ?? listDefaultPermissions(writes, project.spaces),
  };
}

/**
 * Returns the permissions that an operation requires if it has no option `permission`. They cover everything that its code
 * could read or write, so that a client gains no access by calling the operation.
 */
export function listDefaultPermissions(
  writtenSpaces: readonly Space[],
  allSpaces: readonly Space[],
): readonly string[] {
  const writePermissions = writtenSpaces.map(({ name }) => `${name}:write`);
  const readPermissions = allSpaces.flatMap(({ name, fields }) => [
    `${name}:read`,
    ...listDeclaredFieldPermissions(fields),
  ]);
  return [...writePermissions, ...readPermissions];
}

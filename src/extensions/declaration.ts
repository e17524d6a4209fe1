import { z } from 'zod';
import { permissionsWith } from '../auth/field-permissions.js';
import { isNameOfSpace, listSpaceNames } from '../records/model/former-names.js';
import { fieldPermissionsOf } from '../records/model/permissions.js';
import { findSpace, type Space } from '../records/model/space.js';

/** A checked `Type` of api.ts. */
export type Shape =
  | { readonly kind: 'scalar'; readonly name: string }
  | { readonly kind: 'enum'; readonly name: string; readonly names: readonly string[] }
  | { readonly kind: 'nullable'; readonly of: Shape; readonly isOptional?: boolean | undefined }
  | { readonly kind: 'list'; readonly of: Shape; readonly max: number }
  | { readonly kind: 'row'; readonly space: Space }
  | { readonly kind: 'object' | 'input'; readonly name: string; readonly fields: Shapes };

export type Shapes = Readonly<Record<string, Shape>>;

type ProjectFunction = (...args: unknown[]) => unknown;

export const isolations = ['serializable', 'none'] as const;
export type Isolation = (typeof isolations)[number];

/** A checked query, mutation or computed field of the project. */
export interface OwnOperation {
  readonly root: 'Query' | 'Mutation' | 'Field';
  /** The space whose type has a field. */
  readonly space?: Space | undefined;
  readonly name: string;
  /** Created by the call that declares it, which it identifies. */
  readonly origin: Error;
  /** Such as `operations/salaries.ts:3`. */
  readonly place: string;
  readonly description?: string | undefined;
  readonly args: Shapes;
  readonly returns: Shape;
  readonly permissions: readonly string[];
  readonly rows?: 'all' | 'visible' | undefined;
  readonly cost: number;
  /** Of a mutation: its own, or that of the project. Absent if neither is declared. */
  readonly isolation?: Isolation | undefined;
  readonly writes: readonly Space[];
  readonly run: ProjectFunction;
  readonly result?: ProjectFunction | undefined;
}

/** Such as `Mutation.pay` or `Article.isLiked`. */
export const coordinateOf = ({ root, space, name }: OwnOperation): string =>
  `${space?.names.type ?? root}.${name}`;

/** Adds for each computed field of a renamed space the same field of its other type. */
export function withFieldsOfOtherTypes(
  operations: readonly OwnOperation[],
  spaces: readonly Space[],
): readonly OwnOperation[] {
  const coordinates = new Set(operations.map(coordinateOf));
  const copies = operations.flatMap((operation) => {
    const others = spaces.filter((other) => operation.space && isNameOfSpace(other.name, operation.space));
    return others.map((space) => Object.assign({}, operation, { space }));
  });
  return [...operations, ...copies.filter((copy) => !coordinates.has(coordinateOf(copy)))];
}

/** The size of the largest page. */
export const maxRows = 200;
// Twenty pages, or a count and ten pages.
const defaultCost = 200;

const nameRule = 'must be a GraphQL name: letters, digits and _';
const graphqlName = z.string(nameRule).regex(/^(?!__|(true|false|null)$)[A-Za-z_]\w*$/, nameRule);
const aFunction = (rule: string) => z.custom<ProjectFunction>((value) => typeof value === 'function', rule);
const oneOf = <const Name extends string>(names: readonly Name[]) =>
  z.enum(names, { error: ({ input }) => `must be one of ${names.join(', ')}, not ${String(input)}` });
const spaceIn = (spaces: readonly Space[]) =>
  oneOf([...new Set(spaces.flatMap(listSpaceNames))]).transform((name) => findSpace(name, spaces));

/** The types of results (`object`) or of arguments (`input`). */
function shapeOf(kind: 'object' | 'input', spaces: readonly Space[]): z.ZodType<Shape> {
  const of = z.lazy(() => shape);
  const fields = z.record(graphqlName, of).refine((all) => Object.keys(all).length > 0, 'must not be empty');
  const names = z
    .array(graphqlName)
    .min(1)
    .transform((all) => [...new Set(all)]);
  const shape: z.ZodType<Shape> = z.discriminatedUnion(
    'kind',
    [
      z.object({ kind: z.literal('scalar'), name: graphqlName }),
      z.object({ kind: z.literal('enum'), name: graphqlName, names }),
      z.object({ kind: z.literal('nullable'), of, isOptional: z.boolean().optional() }),
      z.object({ kind: z.literal('list'), of, max: z.int().positive().default(maxRows) }),
      z.object({ kind: z.literal(kind), name: graphqlName, fields }),
      ...(kind === 'object' ? [z.object({ kind: z.literal('row'), space: spaceIn(spaces) })] : []),
    ],
    `must be a type for ${kind === 'object' ? 'results' : 'arguments'}, such as t.string or t.${kind}(…)`,
  );
  return shape;
}

function schemaOf(root: OwnOperation['root'], spaces: readonly Space[]) {
  const isMutation = root === 'Mutation';
  const permissions = z.array(oneOf(permissionsWith(spaces)));
  const declaration = z.strictObject({
    description: z.string().optional(),
    args: z
      .record(graphqlName, shapeOf('input', spaces))
      .refine(
        (args) => !(isMutation && 'idempotencyKey' in args),
        'every mutation has idempotencyKey already',
      )
      .default({}),
    returns: shapeOf('object', spaces),
    permission: z.preprocess((given) => [given].flat(), permissions).optional(),
    rows: oneOf(['all', 'visible']).optional(),
    cost: z.int().nonnegative().default(defaultCost),
    isolation: (isMutation ? oneOf(isolations) : z.never('is for mutations only')).optional(),
    writes: isMutation
      ? z.array(
          spaceIn(spaces).refine(({ isReadOnly }) => !isReadOnly, 'must not be a space with read_only: true'),
          'must list the spaces that the mutation changes',
        )
      : z.never('only a mutation can write').optional(),
  });
  const result = aFunction('must be a function, after the one that writes: (written) => result');
  return z.object({
    name: graphqlName,
    space: root === 'Field' ? spaceIn(spaces) : z.undefined().optional(),
    declaration: declaration.refine(({ rows, permission }) => rows !== 'all' || permission !== undefined, {
      path: ['permission'],
      error: "is required with rows: 'all'; [] allows every client",
    }),
    run: aFunction('must be a function'),
    result: isMutation ? result : result.optional(),
  });
}

/** Checks what `query`, `mutation` or `field` has returned: no compiler has checked its types. Returns the problems if there are any. */
export function parseOperation(
  given: Pick<OwnOperation, 'root' | 'name' | 'origin' | 'place'>,
  { spaces, isolation }: { readonly spaces: readonly Space[]; readonly isolation?: Isolation | undefined },
): OwnOperation | string[] {
  const { root, name, origin, place } = given;
  const { data, error } = schemaOf(root, spaces).safeParse(given);
  if (error !== undefined) {
    return error.issues.map(({ path, message }) => {
      const written = path.filter((key) => !['declaration', 'of', 'kind'].includes(String(key)));
      return `${place}: ${[name, ...written].join('.')}: ${message}`;
    });
  }
  const { declaration, ...functions } = data;
  const { permission, writes = [], ...others } = declaration;
  return {
    ...functions,
    ...others,
    isolation: others.isolation ?? isolation,
    root,
    origin,
    place,
    // A step is sent once for each entry of its space.
    writes: [...new Set(writes)],
    permissions: permission ?? reachOf(writes, spaces),
  };
}

/** The permissions for everything that a function can do. A client that has them gains nothing through it. */
const reachOf = (writes: readonly Space[], spaces: readonly Space[]): readonly string[] => [
  ...writes.map(({ name }) => `${name}:write`),
  ...spaces.flatMap(({ name, fields }) => [`${name}:read`, ...fieldPermissionsOf(fields)]),
];

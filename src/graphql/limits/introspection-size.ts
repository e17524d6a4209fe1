import {
  getIntrospectionQuery,
  getOperationAST,
  parse,
  type DocumentNode,
  type GraphQLSchema,
  type OperationDefinitionNode,
} from 'graphql';
import type { ValidOperation } from '../documents.js';
import {
  metaFields,
  type FieldPlan,
  type OperationPlan,
  type SelectionPlan,
  type Shape,
} from '../execution/plan.js';
import { isIterable } from '../execution/values.js';

interface IntrospectionSize {
  /** The exact number of values in the response. */
  readonly size: number;
  /** The largest size that is allowed. */
  readonly max: number;
}

/**
 * Measures operations that only read the schema; null for others, and for those with variables or directives. A tool reads the
 * whole schema at once, however large it is. So the estimated cost of that is allowed, two to three times its size, and `leastMax` in any
 * case.
 */
export function createIntrospectionMeter(
  schema: GraphQLSchema,
  {
    plan,
    costOf,
    leastMax,
  }: {
    readonly plan: (document: DocumentNode, operation: OperationDefinitionNode) => OperationPlan | null;
    readonly costOf: (measured: ValidOperation) => number;
    readonly leastMax: number;
  },
): (operation: Pick<ValidOperation, 'document' | 'operation'>) => IntrospectionSize | null {
  const sizes = new WeakMap<OperationDefinitionNode, IntrospectionSize | null>();
  let max: number | null = null;

  function measure(document: DocumentNode, operation: OperationDefinitionNode): IntrospectionSize | null {
    const planned = plan(document, operation);
    const hasVariables = (operation.variableDefinitions ?? []).length > 0;
    if (planned === null || hasVariables || !readsOnlySchema(planned.root)) return null;
    max ??= Math.max(leastMax, costOfAll());
    return { size: new ValueCounter(schema, max).count(planned.root, undefined), max };
  }

  function costOfAll(): number {
    const document = parse(getIntrospectionQuery(everything));
    const operation = getOperationAST(document);
    return operation == null ? 0 : costOf({ document, operation, variables: null });
  }

  return ({ document, operation }) => {
    let size = sizes.get(operation);
    if (size === undefined) sizes.set(operation, (size = measure(document, operation)));
    return size;
  };
}

const everything = {
  specifiedByUrl: true,
  directiveIsRepeatable: true,
  schemaDescription: true,
  inputValueDeprecation: true,
  oneOf: true,
};

function readsOnlySchema({ fields }: SelectionPlan): boolean {
  const names = fields.flatMap((field) => ('typeName' in field ? [] : field.name));
  return names.length > 0 && names.every((name) => metaFields.has(name));
}

/** Counts the values under a type only once for each selection, so the work is small even if the response would be huge. */
class ValueCounter {
  readonly #schema: GraphQLSchema;
  readonly #maxVisits: number;
  #visits = 0;
  readonly #counts = new Map<SelectionPlan, Map<unknown, number>>();

  constructor(schema: GraphQLSchema, maxVisits: number) {
    this.#schema = schema;
    this.#maxVisits = maxVisits;
  }

  /** Infinity if there are more values to visit than allowed. */
  count(selection: SelectionPlan, source: unknown): number {
    let bySource = this.#counts.get(selection);
    if (bySource === undefined) this.#counts.set(selection, (bySource = new Map()));
    const known = bySource.get(source);
    if (known !== undefined) return known;
    let sum = 0;
    for (const field of selection.fields) {
      this.#visits += 1;
      if (this.#visits > this.#maxVisits || sum === Infinity) return Infinity;
      sum += 'typeName' in field ? 1 : this.#countIn(field.shape, this.#resolve(field, source));
    }
    bySource.set(source, sum);
    return sum;
  }

  #countIn(shape: Shape, value: unknown): number {
    if (shape.kind === 'nonNull') return this.#countIn(shape.of, value);
    if (value == null || shape.kind === 'leaf') return 1;
    if (shape.kind === 'object') return 1 + this.count(shape.selection, value);
    let sum = 0;
    for (const item of isIterable(value) ? value : []) {
      sum += this.#countIn(shape.item, item);
      if (sum === Infinity) break;
    }
    return sum;
  }

  /** The resolvers of introspection need no context. */
  #resolve({ resolve, argumentsOf }: FieldPlan, source: unknown): unknown {
    return resolve === null
      ? null
      : Reflect.apply(resolve, undefined, [source, argumentsOf({}), null, { schema: this.#schema }]);
  }
}

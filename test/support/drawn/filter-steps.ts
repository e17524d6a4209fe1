import {
  getNullableType,
  isListType,
  type GraphQLInputType,
  type GraphQLSchema,
  assertInputObjectType,
} from 'graphql';
import { expect } from 'vitest';
import { toApi } from './api-values.js';
import { isList, pascalCase, toMap, type Space, type User, type Value } from './declaration.js';
import { listCodes, type Project } from './project.js';
import { drawUsefulFilter } from './read-steps.js';

/* Tests `t.filter`: it selects the rows that a list would show, and refuses a condition without a value at any place. */

type Path = readonly (string | number)[];

/** Lists the places of all keys of input objects. */
function listPaths(value: Value, path: Path = []): readonly Path[] {
  if (isList(value)) return value.flatMap((item, index) => listPaths(item, [...path, index]));
  return Object.entries(toMap(value)).flatMap(([key, item]) => [
    [...path, key],
    ...listPaths(item, [...path, key]),
  ]);
}

const operators = new Set(['eq', 'ne', 'in', 'gt', 'gte', 'lt', 'lte', 'startsWith', 'contains', 'isNull']);

/** The values that leave a key without a condition. Undefined is an omitted variable. */
function listBlanks(key: string | number | undefined, value: Value): readonly (Value | undefined)[] {
  const isSubstring = key === 'contains' || key === 'startsWith' || key === 'search';
  const hasOperators = Object.keys(toMap(value)).some((name) => operators.has(name));
  return [undefined, null, ...(isSubstring ? [''] : []), ...(hasOperators ? [{}] : [])];
}

function getAt(value: Value, [key, ...rest]: Path): Value {
  if (key === undefined) return value;
  return getAt((isList(value) ? value[Number(key)] : toMap(value)[key]) ?? null, rest);
}

/** Writes out the way to one place of a value in the document. That place, and all that is beside the way, are variables. */
class Argument {
  readonly definitions: string[] = [];
  readonly variables: Record<string, Value | undefined> = {};
  readonly #replacement: Value | undefined;

  constructor(replacement: Value | undefined) {
    this.#replacement = replacement;
  }

  print(value: Value, type: GraphQLInputType, [step, ...rest]: Path): string {
    if (step === undefined) return this.#addVariable(this.#replacement, type);
    const printPart = (key: string | number, part: Value, partType: GraphQLInputType) =>
      key === step ? this.print(part, partType, rest) : this.#addVariable(part, partType);

    const container = getNullableType(type);
    if (isListType(container) && isList(value))
      return `[${value.map((item, index) => printPart(index, item, container.ofType)).join(', ')}]`;
    const fields = Object.values(assertInputObjectType(container).getFields()).filter(
      ({ name }) => name in toMap(value),
    );
    return `{ ${fields.map((field) => `${field.name}: ${printPart(field.name, toMap(value)[field.name] ?? null, field.type)}`).join(', ')} }`;
  }

  #addVariable(value: Value | undefined, type: GraphQLInputType): string {
    const name = `v${this.definitions.length}`;
    this.definitions.push(`$${name}: ${String(type)}`);
    this.variables[name] = value;
    return `$${name}`;
  }
}

/** Counts a drawn selection, and then tries it with a missing value at one place of each kind. */
export async function countSelection(
  project: Project,
  schema: GraphQLSchema,
  { user, space }: { user: User; space: Space },
): Promise<void> {
  const sight = project.sightOf({ user });
  const filters = project.dice.repeat(1, 2, () => drawUsefulFilter(project, sight, space));
  const selection = toApi({ filters });
  const name = pascalCase(space.name);
  const type = assertInputObjectType(schema.getType(`${name}Selection`));
  const send = (path: Path, replacement: Value | undefined) => {
    const argument = new Argument(replacement);
    const text = argument.print(selection, type, path);
    return project.post(
      user,
      `query (${argument.definitions.join(', ')}) { count: count${name}(selection: ${text}) }`,
      argument.variables,
    );
  };

  const paths = listPaths(selection);
  const intactPath = project.dice.oneOf(paths);
  const response = await send(intactPath, getAt(selection, intactPath));
  if (!sight.canFilter(space, { and: filters })) return expect(listCodes(response)).toEqual(['FORBIDDEN']);
  expect(response).toEqual({ data: { count: sight.select(space, { and: filters }).length } });

  // The list `filters` itself is required by its type.
  const mistakes = paths
    .slice(1)
    .flatMap((path) => listBlanks(path.at(-1), getAt(selection, path)).map((blank) => ({ path, blank })));
  const describe = ({ path, blank }: (typeof mistakes)[number]) => {
    const way = path
      .filter((step) => typeof step === 'string')
      .map((key) => (['and', 'or', 'not', 'search'].includes(key) ? key : 'key'));
    return `${JSON.stringify(blank)} at ${way.join('.')}`;
  };
  for (let number = 0; number < 4; number += 1) {
    const mistake = project.chooseRarest(mistakes, describe);
    if (mistake !== undefined)
      expect(listCodes(await send(mistake.path, mistake.blank))).toEqual(['BAD_USER_INPUT']);
  }
}

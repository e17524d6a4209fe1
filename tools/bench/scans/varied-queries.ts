import type { GeneratedTable } from '../../testkit/generated-table.js';
import { SeededRandom } from '../../testkit/random.js';
import type { ListQuery } from './answers.js';
import { type Field, allFields, declareFields, generateValues } from './fields.js';

/* Queries of many shapes on spaces of many layouts. They fill a node's JIT compiler with traces, as a real application does. */

interface VariedSpace extends GeneratedTable {
  readonly fields: readonly Field[];
  readonly declaration: object;
  readonly parent: VariedSpace | undefined;
}

const spaceCount = 20;
const queryCount = 1_000;
const smallRowCount = 500;
const numericTypes = ['unsigned', 'integer', 'decimal', 'double', 'number'];

/** Each space refers to the previous space. Every fifth gets more rows, so that its scans yield. */
export function generateVariedSpaces(extraRowCount: number): readonly VariedSpace[] {
  const random = new SeededRandom(3);
  const spaces: VariedSpace[] = [];
  for (let number = 1; number <= spaceCount; number++) {
    const fields = random.sample(allFields, random.between(5, 14));
    const parent = spaces.at(-1);
    const references = parent ? [{ name: 'parent_id', type: 'unsigned', references: parent.name }] : [];
    const indexes = [random.sample(fields, 2).map(({ name }) => name)];
    spaces.push({
      name: `set${number}items`,
      fields,
      parent,
      declaration: { indexes, fields: [...declareFields(fields), ...references] },
      rowCount: smallRowCount + (number % 5 === 0 ? extraRowCount : 0),
      generateRow: (id) => ({
        id,
        ...generateValues(fields, random),
        ...(parent && { parent_id: random.between(1, parent.rowCount) }),
      }),
    });
  }
  return spaces;
}

/** Any two queries differ in more than their strings and numbers. */
export function generateVariedQueries(spaces: readonly VariedSpace[]): readonly ListQuery[] {
  const random = new SeededRandom(4);
  const byShape = new Map<string, ListQuery>();
  while (byShape.size < queryCount) {
    for (const space of random.sample(spaces, 1)) {
      const query = generateQuery(space, random);
      const shape = Object.values(query)
        .join()
        .replaceAll(/"[^"]*"|-?\b\d[\d.]*/g, '?');
      byShape.set(shape, query);
    }
  }
  return [...byShape.values()];
}

function generateQuery(space: VariedSpace, random: SeededRandom): ListQuery {
  const { name: list, fields } = space;
  const args = `filter: ${generateFilter(space, { random, depth: 2 })}`;
  const kind = random.pick(['count', 'page', 'groups']);
  if (kind === 'count') return { list, args, selection: 'totalCount' };
  if (kind === 'groups') return { list, args, selection: generateGroups(fields, random) };

  let order = 'null';
  for (const { name } of random.sample(fields, random.between(0, 3)))
    order = `{ field: ${name.toUpperCase()}, direction: ${random.pick(['ASC', 'DESC'])}, thenBy: ${order} }`;
  const size = `${random.pick(['first', 'last'])}: ${random.between(1, 50)}`;
  const selected = random.sample(fields, 3).map(({ name }) => name);
  return {
    list,
    args: `${args}, ${size}, orderBy: ${order}`,
    selection: `nodes { id ${selected.join(' ')} }`,
  };
}

function generateGroups(fields: readonly Field[], random: SeededRandom): string {
  const grouped = random.sample(fields, random.between(0, 2));
  const by = grouped.map(({ name, keys }) => {
    const period = keys.type.startsWith('date') ? random.pick(['_MONTH', '_YEAR']) : '';
    return name.toUpperCase() + period;
  });
  const numbers = fields.filter(({ keys }) => numericTypes.includes(keys.type));
  const aggregates = random
    .sample(numbers, random.between(0, 3))
    .map(({ name }) => `${random.pick(['sum', 'average', 'min', 'max'])} { ${name} }`);
  const order = random.pick(['null', '{ count: true, direction: DESC }']);
  const hasTime = grouped.some(({ keys }) => keys.type === 'datetime');
  const zone = hasTime ? `, timeZone: "${random.pick(['UTC', 'America/New_York', '+05:30'])}"` : '';
  return `groups(by: [${by.join()}], orderBy: ${order}${zone}, first: 10) { count ${aggregates.join(' ')} }`;
}

function generateFilter(
  space: VariedSpace,
  { random, depth }: { readonly random: SeededRandom; readonly depth: number },
): string {
  const nest = (inner: VariedSpace) => generateFilter(inner, { random, depth: depth - 1 });
  const shape = depth === 0 ? 'fields' : random.pick(['fields', 'fields', 'and', 'or', 'not', 'parent']);
  if (shape === 'and' || shape === 'or') return `{ ${shape}: [${nest(space)}, ${nest(space)}] }`;
  if (shape === 'not') return `{ not: ${nest(space)} }`;
  if (shape === 'parent' && space.parent) return `{ parent: ${nest(space.parent)} }`;
  const fields = random.sample(space.fields, random.pick([1, 1, 2]));
  return `{ ${fields.map((field) => `${field.name}: { ${generateCondition(field, random)} }`).join()} }`;
}

function generateCondition(field: Field, random: SeededRandom): string {
  const operator = random.pick(listOperators(field));
  const generateLiteral = () => {
    const value = field.generate(random);
    return 'values' in field.keys ? String(value) : JSON.stringify(value);
  };
  if (operator === 'isNull') return `isNull: ${random.pick([true, false])}`;
  if (operator === 'in')
    return `in: [${Array.from({ length: random.between(1, 6) }, generateLiteral).join()}]`;
  if (operator === 'contains' || operator === 'startsWith') {
    const [word] = String(field.generate(random)).split(' ');
    return `${operator}: ${JSON.stringify(word)}`;
  }
  return `${operator}: ${generateLiteral()}`;
}

function listOperators({ keys, isNullable }: Field): readonly [string, ...string[]] {
  const operators: [string, ...string[]] = ['eq', 'ne'];
  if (isNullable) operators.push('isNull');
  if (keys.type === 'boolean') return operators;
  operators.push('in');
  if (keys.type === 'uuid' || 'values' in keys) return operators;
  operators.push('gt', 'gte', 'lt', 'lte');
  if (keys.type === 'string') operators.push('contains', 'startsWith');
  return operators;
}

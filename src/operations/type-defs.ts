import { fieldPermissionsOf } from '../auth/field-permissions.js';
import { builtInNamesWith, graphqlNamesOf, namesOfScalar } from '../records/model/names.js';
import type { Space } from '../records/model/space.js';
import type { OwnOperation, Shape, Shapes } from './declaration.js';

/** All types in the arguments and the result, at every depth. */
export const shapesOf = ({ args, returns }: OwnOperation): Shape[] =>
  [...Object.values(args), returns].flatMap(withInner);

function withInner(shape: Shape): Shape[] {
  if ('of' in shape) return withInner(shape.of);
  return [shape, ...('fields' in shape ? Object.values(shape.fields).flatMap(withInner) : [])];
}

function printType(shape: Shape): string {
  if (shape.kind === 'nullable') return printType(shape.of).replace(/!$/, '');
  if (shape.kind === 'list') return `[${printType(shape.of)}]!`;
  return `${shape.kind === 'row' ? shape.space.names.type : shape.name}!`;
}

const printFields = (fields: Shapes): string[] =>
  Object.entries(fields).map(([name, shape]) => `${name}: ${printType(shape)}`);

function printDefinition(shape: Shape): string {
  if (shape.kind === 'enum') return `enum ${shape.name} { ${shape.names.join()} }`;
  if (!('fields' in shape)) return '';
  return `${shape.kind === 'input' ? 'input' : 'type'} ${shape.name} { ${printFields(shape.fields).join()} }`;
}

const keyArgument =
  '"A retry with the same key changes nothing, and gets the first result." idempotencyKey: String';

function printOperation({ root, name, description, args, returns }: OwnOperation): string {
  const all = [...printFields(args), ...(root === 'Mutation' ? [keyArgument] : [])];
  // A failed mutation must not remove the results of the others from the response.
  const type = printType(root === 'Mutation' ? { kind: 'nullable', of: returns } : returns);
  const field = `${name}${all.length === 0 ? '' : `(${all.join()})`}: ${type}`;
  return `extend type ${root} { ${description === undefined ? '' : JSON.stringify(description)} ${field} }`;
}

/** The operations and their types in the schema language, without the enums that exist already. */
export const typeDefsOf = (operations: readonly OwnOperation[], exists: (type: string) => boolean): string =>
  [
    ...new Set(
      operations
        .flatMap(shapesOf)
        .filter((shape) => shape.kind !== 'enum' || !exists(shape.name))
        .map(printDefinition),
    ),
    ...operations.map(printOperation),
  ].join('\n');

/** An operation can use the enum of a field, by declaring the same name and values. */
const enumOwnersOf = (space: Space) =>
  space.fields.flatMap(({ index, enumName, values }) => {
    if (enumName === null || values === null) return [];
    const place = `spaces.${space.name}.fields[${index}].values`;
    return namesOfScalar({ name: enumName }).map(
      (name) => [name, { place, meaning: name === enumName ? values.join() : '' }] as const,
    );
  });

/** A problem for each name of an operation or a type that has two meanings. */
export function findNameConflicts(operations: readonly OwnOperation[], spaces: readonly Space[]): string[] {
  const taken = [
    ...builtInNamesWith(spaces.flatMap(({ fields }) => fields)),
    ...operations.flatMap(shapesOf).flatMap((shape) => (shape.kind === 'scalar' ? shape.name : [])),
    ...Object.keys(fieldPermissionsOf(spaces)),
    ...spaces.flatMap(({ names }) => graphqlNamesOf(names)),
  ];
  const owners = new Map([
    ...taken.map((name) => [name, { place: 'the gateway', meaning: '' }] as const),
    ...spaces.flatMap(enumOwnersOf),
  ]);
  const problems: string[] = [];
  const claim = (name: string, meaning: string, place: string): void => {
    const owner = owners.get(name) ?? { place, meaning };
    owners.set(name, owner);
    if (owner.meaning !== meaning) problems.push(`${place}: ${name} is already defined by ${owner.place}`);
  };
  for (const [index, operation] of operations.entries()) {
    const { root, name, place } = operation;
    claim(`${root}.${name}`, String(index), place);
    for (const shape of shapesOf(operation)) {
      if (shape.kind === 'enum') claim(shape.name, shape.names.join(), place);
      if ('fields' in shape) claim(shape.name, JSON.stringify(shape), place);
    }
  }
  return problems;
}

import { clusterPermissionsOf } from '../auth/field-permissions.js';
import { fixedNamesOf, Names, namesOfScalar } from '../records/model/names.js';
import { mutationNamesOf, relationNameOf, type Space } from '../records/model/space.js';
import { coordinateOf, type OwnOperation, type Shape, type Shapes } from './declaration.js';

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

function printOperation({ root, space, name, description, args, returns }: OwnOperation): string {
  const all = [...printFields(args), ...(root === 'Mutation' ? [keyArgument] : [])];
  // A failed mutation must not remove the results of the others from the response, nor a field its page.
  const type = printType(root === 'Query' ? returns : { kind: 'nullable', of: returns });
  const mark = root === 'Field' && returns.kind !== 'nullable' ? '@semanticNonNull' : '';
  const field = `${name}${all.length === 0 ? '' : `(${all.join()})`}: ${type} ${mark}`;
  return `extend type ${space?.names.type ?? root} { ${description === undefined ? '' : JSON.stringify(description)} ${field} }`;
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

/** A problem for each name of an operation or a type that has two meanings. */
export function findNameConflicts(operations: readonly OwnOperation[], spaces: readonly Space[]): string[] {
  const names = new Names([
    ...fixedNamesOf(spaces),
    ...spaces.flatMap(mutationNamesOf).map((name) => `Mutation.${name}`),
    ...spaces.flatMap((space) => memberNamesOf(space).map((name) => `${space.names.type}.${name}`)),
    ...Object.keys(clusterPermissionsOf(spaces)),
    ...operations.flatMap(shapesOf).flatMap((shape) => (shape.kind === 'scalar' ? shape.name : [])),
  ]);
  for (const space of spaces) claimEnums(space, names);
  const problems: string[] = [];
  for (const operation of operations) {
    const { place } = operation;
    const claim = (wanted: string, meaning?: string): void => {
      const owner = names.claim(wanted, { place, meaning });
      if (owner !== null) problems.push(`${place}: ${wanted} is already defined by ${owner}`);
    };
    claim(coordinateOf(operation));
    for (const shape of shapesOf(operation)) {
      if (shape.kind === 'enum') claim(shape.name, shape.names.join());
      if ('fields' in shape) claim(shape.name, JSON.stringify(shape));
    }
  }
  return problems;
}

const memberNamesOf = ({ fields, referrers }: Space): readonly string[] => [
  'id',
  ...[...fields, ...referrers].map(({ graphqlName }) => graphqlName),
  ...fields.filter(({ references }) => references !== null).map(relationNameOf),
];

/** An operation can use the enum of a field, by declaring the same name and values. */
function claimEnums(space: Space, names: Names): void {
  for (const { index, enumName, values } of space.fields) {
    const place = `spaces.${space.name}.fields[${index}].values`;
    for (const name of enumName === null ? [] : namesOfScalar({ name: enumName }))
      names.claim(name, { place, meaning: name === enumName ? values?.join() : undefined });
  }
}

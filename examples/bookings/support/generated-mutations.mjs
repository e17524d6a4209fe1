// Builds inputs for the generated mutations from the GraphQL schema, so a new space or relation is tested too.

const typeReference = 'kind name ofType { kind name ofType { kind name ofType { name } } }';
const introspection = `{
  __schema {
    mutationType { fields { name args { name type { ${typeReference} } } } }
    types { name enumValues { name } inputFields { name type { ${typeReference} } } }
  }
}`;

const samples = {
  name: 'New',
  title: 'New',
  text: 'New',
  slug: 'new',
  user: 'new',
  bookedBy: 'new',
  email: 'new@example.com',
  content: 'AA==',
  reference: 'new',
  cents: 1,
  startsAt: '2030-05-06T10:00:00Z',
  endsAt: '2030-05-06T11:00:00Z',
};

const nameOf = (type) => type.name ?? nameOf(type.ofType);
const isList = (type) => type.kind === 'LIST' || type.ofType?.kind === 'LIST';
const isRequired = ({ type }) => type.kind === 'NON_NULL';

/** Stands for the id of a row, until `withIds` chooses its organization. */
const anyId = Symbol('id');

/** Resolves to each generated mutation, with one input for each key of an upsert and for each path to children. */
export async function listGeneratedMutations(client) {
  const { __schema: schema } = await client.request(introspection);
  const types = new Map(schema.types.map((type) => [type.name, type]));
  return schema.mutationType.fields.flatMap(({ name, args }) => {
    const argument = args.find((candidate) => candidate.name === 'input');
    if (!argument) return [];
    const inputType = nameOf(argument.type);
    const keyField = types.get(inputType).inputFields.find((field) => field.name === 'by');
    const keys = keyField ? types.get(nameOf(keyField.type)).enumValues.map((key) => key.name) : [undefined];
    const inputs = keys.flatMap((by) => inputsOf(types, inputType, by).map((input) => ({ ...input, by })));
    return [{ name, inputType, inputs }];
  });
}

function inputsOf(types, typeName, by) {
  const fields = types
    .get(typeName)
    .inputFields.filter(({ name }) => !['expected', 'increment'].includes(name));
  const row = {};
  for (const field of fields) {
    const isNewId = field.name === 'id' && !isRequired(field) && by !== 'ID';
    const isText = ['name', 'title', 'text'].includes(field.name);
    if (nameOf(field.type) === 'ID' && !isNewId) row[field.name] = anyId;
    else if (isRequired(field) || isText) row[field.name] = samples[field.name];
  }

  const nested = fields.filter(({ type }) => types.get(nameOf(type)).inputFields);
  const withNested = nested.flatMap(({ name, type }) =>
    inputsOf(types, nameOf(type), by).map((input) => ({ ...row, [name]: isList(type) ? [input] : input })),
  );
  const isOnlyContainer = nested.some(isRequired) || Object.keys(row).length === 0;
  return isOnlyContainer ? withNested : [row, ...withNested];
}

/** Replaces each id by that of a row of Acme, but the id at the position `boltAt` by that of a row of Bolt. */
export function withIds(template, boltAt) {
  let idCount = 0;
  const json = JSON.stringify(template, (_key, value) => {
    if (value !== anyId) return value;
    const id = idCount === boltAt ? 2 : 1;
    idCount += 1;
    return id;
  });
  return { input: JSON.parse(json), idCount };
}

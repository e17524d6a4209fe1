// Edits the schemas of several gateways in place, so that they compose: node combine-subgraphs.mjs staff.graphql shop.graphql
// The first gateway keeps the root fields that all have, such as `topology` and `node`. No two may have a space of the same name.
import { readFileSync, writeFileSync } from 'node:fs';
import { Kind, parse, print, visit } from 'graphql';

const paths = process.argv.slice(2);
const documents = paths.map((path) => parse(readFileSync(path, 'utf8')));
const rootTypes = new Set(['Query', 'Mutation', 'Subscription']);
// A router would split a transaction, and cannot follow a live query. Without their definitions, it refuses both.
const directOnly = new Set(['transaction', 'live']);
const shareable = { kind: Kind.DIRECTIVE, name: { kind: Kind.NAME, value: 'shareable' } };

const findTypes = (name, among) =>
  among
    .flatMap(({ definitions }) => definitions)
    .filter((type) => type.kind === Kind.OBJECT_TYPE_DEFINITION && type.name.value === name);

function withoutRepeatedFields(root, earlierDocuments) {
  const earlierFields = findTypes(root.name.value, earlierDocuments).flatMap(({ fields }) => fields);
  const taken = new Set(earlierFields.map(({ name }) => name.value));
  if (root.name.value === 'Subscription') taken.add('live');
  return { ...root, fields: root.fields.filter(({ name }) => !taken.has(name.value)) };
}

for (const [index, document] of documents.entries()) {
  const edited = visit(document, {
    DirectiveDefinition: ({ name }) => (directOnly.has(name.value) ? null : undefined),
    ObjectTypeDefinition: {
      leave(type) {
        if (rootTypes.has(type.name.value)) return withoutRepeatedFields(type, documents.slice(0, index));
        const isCommon = findTypes(type.name.value, documents).length > 1;
        return isCommon ? { ...type, directives: [shareable] } : undefined;
      },
    },
  });
  writeFileSync(paths[index], print(edited));
}

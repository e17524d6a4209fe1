/* Composes the subgraphs in the given files. Prints the errors, and the directives and root fields that clients get. */
import { readFileSync } from 'node:fs';
import { composeServices } from '@apollo/composition';
import { parse } from 'graphql';

const subgraphs = process.argv.slice(2).map((path) => ({
  name: path.replace('.graphql', ''),
  url: 'http://127.0.0.1',
  typeDefs: parse(readFileSync(path, 'utf8')),
}));
const { errors = [], schema } = composeServices(subgraphs);
const api = schema?.toAPISchema().toGraphQLJSSchema();
const result = {
  errors: errors.map(({ message }) => message),
  directives: api?.getDirectives().map(({ name }) => name),
  queries: Object.keys(api?.getQueryType().getFields() ?? {}),
};
process.stdout.write(JSON.stringify(result));

/* Composes the gateway at the given URL with a subgraph of 500 reviews, and prints the URL of the router. */
import { readFileSync } from 'node:fs';
import { ApolloGateway, IntrospectAndCompose, RemoteGraphQLDataSource } from '@apollo/gateway';
import { ApolloServer } from '@apollo/server';
import { startStandaloneServer } from '@apollo/server/standalone';
import { buildSubgraphSchema } from '@apollo/subgraph';
import { parse } from 'graphql';

const [url, token] = process.argv.slice(2);
const listen = { host: '127.0.0.1', port: 0 };

const all = Array.from({ length: 500 }, (_, at) => ({
  text: `Review ${at + 1}`,
  author: { id: `${at + 1}` },
}));
const typeDefs = parse(readFileSync('reviews.graphql', 'utf8'));
const resolvers = {
  Query: { reviews: () => all },
  Employee: { reviews: ({ id }) => all.filter(({ author }) => author.id === id) },
};
const schema = buildSubgraphSchema([{ typeDefs, resolvers }]);
const reviews = await startStandaloneServer(new ApolloServer({ schema }), { listen });

const gateway = new ApolloGateway({
  supergraphSdl: new IntrospectAndCompose({
    subgraphs: [
      { name: 'employees', url },
      { name: 'reviews', url: reviews.url },
    ],
    introspectionHeaders: { authorization: `Bearer ${token}` },
  }),
  buildService: (subgraph) =>
    new RemoteGraphQLDataSource({
      ...subgraph,
      willSendRequest({ request, context: { authorization } }) {
        if (authorization !== undefined) request.http.headers.set('authorization', authorization);
      },
    }),
});
const router = await startStandaloneServer(new ApolloServer({ gateway }), {
  listen,
  context: async ({ req }) => ({ authorization: req.headers.authorization }),
});
process.stdout.write(`Router at ${router.url}\n`);

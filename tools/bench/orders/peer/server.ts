import { ApolloServer } from '@apollo/server';
import fastifyApollo from '@as-integrations/fastify';
import Fastify from 'fastify';
import { Pool } from 'pg';
import { delivery, newOrder, orderStatus, payment, stockLevel } from './orders.js';
import { type Context, inTransaction } from './transactions.js';

/* The five transactions on Apollo Server and PostgreSQL. The header `x-isolation` chooses `serializable` or `row locks`. */

const typeDefs = `
  scalar Decimal
  input LineInput { item: Int!  supplier: Int!  quantity: Int! }
  type PlacedLine { name: String!  price: Decimal!  amount: Decimal!  stock: Int!  brand: Boolean! }
  type Placed { number: Int!  total: Decimal!  lastName: String!  credit: String!  lines: [PlacedLine!]! }
  type Paid { warehouseAddress: String!  districtAddress: String!  customer: Int!  lastName: String!  balance: Decimal! }
  type StatusLine { itemId: Int!  quantity: Int!  amount: Decimal!  delivered: Boolean! }
  type Status { balance: Decimal!  number: Int!  carrier: Int  lines: [StatusLine!]! }
  type Query {
    orderStatus(warehouse: Int!, district: Int!, customer: Int, lastName: String): Status!
    stockLevel(warehouse: Int!, district: Int!, threshold: Int!): Int!
  }
  type Mutation {
    newOrder(warehouse: Int!, district: Int!, customer: Int!, lines: [LineInput!]!): Placed
    payment(warehouse: Int!, district: Int!, customerDistrict: Int!, customer: Int, lastName: String, amount: Decimal!): Paid
    delivery(warehouse: Int!, carrier: Int!): [String!]
  }
`;

const resolvers = {
  Query: {
    orderStatus: inTransaction('read only', orderStatus),
    stockLevel: inTransaction('read only', stockLevel),
  },
  Mutation: {
    newOrder: inTransaction('read write', newOrder),
    payment: inTransaction('read write', payment),
    delivery: inTransaction('read write', delivery),
  },
};

// The default of ten connections. They stay open between rounds, with their prepared statements.
const pool = new Pool({ connectionString: process.env['DATABASE_URL'], idleTimeoutMillis: 0 });
const apollo = new ApolloServer<Context>({ typeDefs, resolvers });
await apollo.start();
const app = Fastify();
await app.register(fastifyApollo(apollo), {
  context: async ({ headers }) => ({ pool, isSerializable: headers['x-isolation'] === 'serializable' }),
});
await app.listen({ host: '127.0.0.1', port: Number(process.env['PORT']) });

import { ApolloServer } from '@apollo/server';
import fastifyApollo from '@as-integrations/fastify';
import Fastify from 'fastify';
import { Pool } from 'pg';
import { type Context, inTransaction, type Sql } from '../orders/peer/transactions.js';

/* Transfers on Apollo Server and PostgreSQL. Rows are locked in the order of their ids, so no deadlock occurs. */

interface Transfer {
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}

const typeDefs = `
  type Query { isReady: Boolean }
  type Mutation {
    transferInCode(from: ID!, to: ID!, amount: Int!): Boolean!
    transferByIncrements(from: ID!, to: ID!, amount: Int!): Boolean!
  }
`;

async function transferInCode(sql: Sql, { from, to, amount }: Transfer): Promise<boolean> {
  const accounts = await sql.run<{ id: number; balance: number }>(
    'select id, balance from accounts where id in ($1, $2) order by id for update',
    [from, to],
  );
  const payer = accounts.find(({ id }) => id === Number(from));
  const payee = accounts.find(({ id }) => id === Number(to));
  if (payer === undefined || payee === undefined || payer.balance < amount) return false;

  const update = 'update accounts set balance = $2 where id = $1';
  await sql.run(update, [from, payer.balance - amount]);
  await sql.run(update, [to, payee.balance + amount]);
  return true;
}

async function transferByIncrements(sql: Sql, { from, to, amount }: Transfer): Promise<boolean> {
  const increments = [
    [from, -amount],
    [to, amount],
  ];
  if (Number(from) > Number(to)) increments.reverse();
  for (const values of increments)
    await sql.run('update accounts set balance = balance + $2 where id = $1', values);
  return true;
}

const resolvers = {
  Mutation: {
    transferInCode: inTransaction('read write', transferInCode),
    transferByIncrements: inTransaction('read write', transferByIncrements),
  },
};

// The default of ten connections. They stay open between rounds, with their prepared statements.
const pool = new Pool({ connectionString: process.env['DATABASE_URL'], idleTimeoutMillis: 0 });
const apollo = new ApolloServer<Context>({ typeDefs, resolvers });
await apollo.start();
const app = Fastify();
await app.register(fastifyApollo(apollo), { context: async () => ({ pool, isSerializable: false }) });
await app.listen({ host: '127.0.0.1', port: Number(process.env['PORT']) });

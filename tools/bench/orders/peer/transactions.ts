import { setTimeout as delay } from 'node:timers/promises';
import { GraphQLError } from 'graphql';
import { DatabaseError, type Pool, type PoolClient, type QueryResultRow } from 'pg';

export interface Context {
  readonly pool: Pool;
  /** If false, a mutation locks the rows that it will update. */
  readonly isSerializable: boolean;
}

/** The limits and pauses of the gateway. */
const timeoutMs = 10_000;
const maxConflicts = 100;
const maxPauseMs = 20;
/** A serialization failure, and a deadlock. */
const conflictCodes: ReadonlySet<unknown> = new Set(['40001', '40P01']);

/** By their SQL, which is constant. */
const statementNames = new Map<string, string>();

/** Runs prepared statements in one transaction. */
export class Sql {
  /** Ends a `select` of rows that will be updated. */
  readonly lock: string;
  readonly #client: PoolClient;

  constructor(client: PoolClient, lock: string) {
    this.#client = client;
    this.lock = lock;
  }

  async run<Row extends QueryResultRow>(text: string, values: unknown[]): Promise<Row[]> {
    const name = statementNames.get(text) ?? `statement${statementNames.size}`;
    statementNames.set(text, name);
    return (await this.#client.query<Row>({ name, text, values })).rows;
  }

  /** Rejects if there is no row. */
  async get<Row extends QueryResultRow>(text: string, values: unknown[]): Promise<Row> {
    const [row] = await this.run<Row>(text, values);
    if (row === undefined) throw new Error(`No row for ${text}`);
    return row;
  }
}

/** Returns a resolver that runs `work` in a transaction, and repeats it after a conflict. */
export function inTransaction<Args>(
  access: 'read only' | 'read write',
  work: (sql: Sql, args: Args) => Promise<unknown>,
) {
  return async (_source: unknown, args: Args, { pool, isSerializable }: Context): Promise<unknown> => {
    const deadlineAt = performance.now() + timeoutMs;
    const level = isSerializable ? 'serializable' : 'read committed';
    const lock = isSerializable || access === 'read only' ? '' : 'for no key update';
    const client = await pool.connect();
    try {
      for (let conflicts = 0; conflicts <= maxConflicts && performance.now() < deadlineAt; conflicts += 1) {
        try {
          await client.query(`begin isolation level ${level} ${access}`);
          const result = await work(new Sql(client, lock), args);
          await client.query('commit');
          return result;
        } catch (error) {
          await client.query('rollback');
          if (!(error instanceof DatabaseError && conflictCodes.has(error.code))) throw error;
        }
        if (conflicts > 0) await delay(Math.random() * Math.min(conflicts, maxPauseMs));
      }
      throw new GraphQLError('Too many conflicts', { extensions: { code: 'CONFLICT' } });
    } finally {
      client.release();
    }
  };
}

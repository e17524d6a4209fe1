import { randomUUID } from 'node:crypto';
import TarantoolConnection from 'tarantool-driver';
import { CompleteReplies } from './complete-replies.js';

/** As in the GraphQL schema. */
export interface Employee {
  readonly id: string;
  readonly name: string;
  readonly position: string;
  readonly salary: number;
}

/** The cluster generates the id. */
export type NewEmployee = Omit<Employee, 'id'>;

/** A row of the space. */
export type Row = readonly [id: number, name: string, position: string, salary: number];

interface Answer<Result> {
  readonly results: readonly Result[];
  /** The key at which the node has stopped an incomplete page. */
  readonly scanned_to?: unknown;
}

const space = 'employees';

/** The default of the gateway. */
const writeTimeoutMs = 10_000;

/** Calls the stored functions of the gateway, over one connection to the leader. */
export class Employees {
  readonly #connection: TarantoolConnection;
  readonly #socket: CompleteReplies;

  private constructor(connection: TarantoolConnection, socket: CompleteReplies) {
    this.#connection = connection;
    this.#socket = socket;
  }

  /** Connects to the node that the environment names: TARANTOOL_HOST, _PORT, _USER and _PASSWORD. */
  static async connect(): Promise<Employees> {
    const { TARANTOOL_HOST, TARANTOOL_PORT, TARANTOOL_USER, TARANTOOL_PASSWORD } = process.env;
    const connection = new TarantoolConnection({
      username: TARANTOOL_USER ?? '',
      password: TARANTOOL_PASSWORD ?? '',
      lazyConnect: true,
      retryStrategy: null,
      enableOfflineQueue: false,
      reserveHosts: [],
      nonWritableHostPolicy: null,
    });
    const socket = new CompleteReplies({ host: TARANTOOL_HOST ?? '127.0.0.1', port: Number(TARANTOOL_PORT) });
    connection.connector = {
      connect: (callback) => callback(null, socket),
      disconnect: () => socket.destroy(),
    };
    await connection.connect();
    return new Employees(connection, socket);
  }

  /** The rows that exist; calls again for the ids that a node has not reached in time. */
  async get(ids: readonly number[]): Promise<readonly Row[]> {
    const { results } = await this.#read<Row | null>({ kind: 'rows', space, ids });
    const rows = results.filter((row) => row !== null);
    return results.length === ids.length ? rows : [...rows, ...(await this.get(ids.slice(results.length)))];
  }

  /** The first rows after `after`, by id; calls again if a node returns fewer. */
  async page(limit: number, after: unknown = null): Promise<readonly Row[]> {
    const scan = {
      kind: 'page',
      space,
      order: 'id',
      descending: false,
      filter: {},
      limit,
      after,
    };
    const { results, scanned_to: scannedTo = null } = await this.#read<readonly Row[]>(scan);
    const [rows] = results;
    if (rows === undefined) return this.page(limit, after);
    if (scannedTo === null || rows.length >= limit) return rows;
    return [...rows, ...(await this.page(limit - rows.length, scannedTo))];
  }

  async add({ name, position, salary }: NewEmployee): Promise<Row> {
    const {
      rows: [row],
    } = await this.#call<{ readonly rows: readonly Row[] }>('records.write', {
      op: 'write',
      space,
      request_id: randomUUID(),
      // The node runs on this host, and so has the same monotonic clock.
      expires_at: Number(process.hrtime.bigint()) / 1e9 + writeTimeoutMs / 1_000,
      operation: 'add',
      arguments: { rows: [[null, name, position, salary]] },
    });
    if (row === undefined) throw new Error('Nothing was added');
    return row;
  }

  close(): void {
    this.#socket.destroy();
  }

  async #read<Result>(read: object): Promise<Answer<Result>> {
    // As for the gateway, the node must be the leader.
    const request = { op: 'read', reads: [read], consistency: 'leader' };
    const { answers } = await this.#call<{ readonly answers: [Answer<Result>] }>('records.pages', request);
    return answers[0];
  }

  async #call<Reply>(fn: string, request: object): Promise<Reply> {
    // IPROTO_CALL_16 wraps each result of a function in a tuple.
    const [[reply]] = await this.#connection.call<[[Reply & { readonly status: string }]]>(fn, request);
    if (reply.status !== 'ok') throw new Error(`${fn} returned ${JSON.stringify(reply)}`);
    return reply;
  }
}

export function toEmployee([id, name, position, salary]: Row): Employee {
  return { id: String(id), name, position, salary };
}

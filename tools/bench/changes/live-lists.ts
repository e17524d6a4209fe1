import { once } from 'node:events';
import { WebSocket } from 'ws';
import { waitFor } from '../../testkit/wait-for.js';

export const rowsPerList = 5;
const listsPerSocket = 100;
const timeoutMs = 120_000;

const query = `query ($team: String) @live {
  employees(filter: { position: { eq: $team } }, first: ${rowsPerList}) { nodes { id name salary } }
}`;

/** A Lua expression of `id`: an employee of one of so many teams, whose name is the time in microseconds. */
export const teamMember = (teams: number, id = 'id'): string =>
  `{${id}, ('%d'):format(1e6 * require('clock').time()), 'Team ' .. (${id} - 1) % ${teams}, 1000}`;

/** A different live list for each team. */
export class LiveLists {
  /** Grows with each result. */
  received = 0;
  /** From the write of the first row of each result. */
  delaysMs: number[] = [];
  #problem: string | null = null;

  /** Resolves when each has its first result. */
  static async open(url: string, count: number, releases: AsyncDisposableStack): Promise<LiveLists> {
    const lists = new LiveLists();
    for (let first = 0; first < count; first += listsPerSocket) {
      const socket = new WebSocket(`${url.replace('http', 'ws')}/graphql`, 'graphql-transport-ws');
      releases.defer(async () => socket.terminate());
      await once(socket, 'open');
      socket.send('{"type":"connection_init"}');
      await once(socket, 'message');
      socket.on('message', (data: Buffer) => lists.#receive(data.toString()));
      for (let team = first; team < Math.min(count, first + listsPerSocket); team += 1) {
        const payload = { query, variables: { team: `Team ${team}` } };
        socket.send(JSON.stringify({ id: String(team), type: 'subscribe', payload }));
      }
    }
    await lists.waitForResults(count);
    return lists;
  }

  /** Rejects after an error, or a time limit. */
  async waitForResults(count: number): Promise<void> {
    await waitFor(`${count} results have arrived`, () => this.#problem !== null || this.received >= count, {
      timeoutMs,
    });
    if (this.#problem !== null) throw new Error(`A live list has failed: ${this.#problem}`);
  }

  #receive(message: string): void {
    const micros = /"name":"(\d+)"/.exec(message)?.[1];
    if (micros === undefined || message.includes('"errors"')) this.#problem ??= message;
    this.received += 1;
    this.delaysMs.push(performance.timeOrigin + performance.now() - Number(micros) / 1_000);
  }
}

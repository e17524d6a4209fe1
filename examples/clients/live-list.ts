import type { Client } from 'graphql-ws';
import { request } from './fetch.js';

type Row = { id: string; name: string };
type Page = { nodes: Row[]; changesCursor: string; pageInfo: { hasNextPage: boolean; endCursor: string } };
type Change = { cursor: string; id: string; employee: Row | null };

const list = `query ($after: String) { page: employees(first: 100, after: $after) {
  nodes { id name } changesCursor pageInfo { hasNextPage endCursor } } }`;
const query = `subscription ($after: String) {
  change: employeeChanged(after: $after) { cursor id employee { id name } } }`;

async function load(url: string, after?: string): Promise<Page> {
  const { page } = await request<{ page: Page }>(url, { query: list, variables: { after } });
  const rest = page.pageInfo.hasNextPage ? (await load(url, page.pageInfo.endCursor)).nodes : [];
  return { ...page, nodes: [...page.nodes, ...rest] }; // With the cursor of the first page.
}

/** Calls `show` with all employees, and again after each change, until the socket is disposed. The socket needs `createSocketOptions`. */
export async function followEmployees(url: string, socket: Client, show: (rows: Row[]) => void) {
  const { nodes, changesCursor } = await load(url);
  const rows = new Map(nodes.map((row) => [row.id, row]));
  const variables = { after: changesCursor };
  show(nodes);
  try {
    for await (const { data, errors } of socket.iterate<{ change: Change }>({ query, variables })) {
      if (data == null) throw errors;
      const { id, employee } = data.change;
      if (employee === null) rows.delete(id);
      else rows.set(id, employee);
      show([...rows.values()]);
    }
  } catch (errors) {
    if (!Array.isArray(errors) || errors[0].extensions?.code !== 'CURSOR_EXPIRED') throw errors;
    await new Promise((resolve) => setTimeout(resolve, 1_000 * Math.random())); // Not all clients at once.
    await followEmployees(url, socket, show);
  }
}

import type { Recorded } from './releases.js';

type Ask = (query: string, variables: object) => Promise<unknown>;

interface Page {
  readonly pageInfo: { readonly endCursor: string };
}

const texts = ['Jürgen Groß', '李小龍', 'محمد', 'O’Hara "Ann" \\ \'x\'', '👩🏽‍🚀', 'x'.repeat(200)];

/** Writes rows of each type of field, and records what a client gets. `snapshot` is called between the writes. */
export async function record(ask: Ask, types: readonly RecordedType[], snapshot: () => Promise<unknown>) {
  const recorded: Recorded[] = [];
  const send = async (query: string, variables: object): Promise<unknown> => {
    const data = await ask(query, variables);
    recorded.push({ query, variables, data });
    return Object.values(Object(data))[0];
  };
  for (const type of types) await writeRows(type, send);
  await snapshot();
  for (const { name, fields, last } of types) {
    await send(mutation('add', name, fields), { input: { ...last, idempotencyKey: `${name}-last` } });
  }
  for (const type of types) await readRows(type, send);
  return recorded;
}

/** A declared type: its fields, rows to add, and one more. */
export interface RecordedType {
  readonly name: string;
  readonly fields: string;
  readonly rows: readonly object[];
  readonly last: object;
}

/** Employees, which every release has. */
export const employees: RecordedType = {
  name: 'Employee',
  fields: 'id name position salary',
  rows: texts.map((name, index) => ({ name, position: texts.at(-1 - index), salary: index * 1000 })),
  last: { id: '9007199254740991', name: 'Last', position: 'Last', salary: 2_147_483_647 },
};

const lower = (name: string): string => name.charAt(0).toLowerCase() + name.slice(1);

const mutation = (verb: string, name: string, fields: string): string => {
  const field = `${verb}${name}`;
  const input = `${verb.charAt(0).toUpperCase()}${field.slice(1)}Input!`;
  return `mutation ($input: ${input}) { ${field}(input: $input) { bookmark ${lower(name)} { ${fields} } } }`;
};

async function writeRows({ name, fields, rows, last }: RecordedType, send: Ask): Promise<void> {
  const ids: unknown[] = [];
  for (const [index, row] of rows.entries()) {
    const input = { ...row, idempotencyKey: `${name}-${index}` };
    const payload = await send(mutation('add', name, fields), { input });
    ids.push(Object(payload)[lower(name)].id);
  }
  const { id: _, ...changes } = Object(last);
  const [changed, removed] = ids;
  const update = { ...changes, id: changed, idempotencyKey: `${name}-changed` };
  await send(mutation('update', name, fields), { input: update });
  await send(mutation('remove', name, fields), { input: { id: removed, idempotencyKey: `${name}-removed` } });
  const list = `${lower(name)}s`;
  for (const [verb, item] of [
    ['Update', { ...changes, id: changed }],
    ['Remove', { id: changed }],
  ] as const) {
    const field = `${lower(verb)}${name}s(input: $input) { ${list} { ${fields} } }`;
    const input = { [list]: [item], idempotencyKey: `${name}-batch-${verb}` };
    await send(`mutation ($input: ${verb}${name}sInput!) { ${field} }`, { input });
  }
}

async function readRows({ name, fields }: RecordedType, send: Ask): Promise<void> {
  const query = `query ($first: Int, $after: String) { ${lower(name)}s(first: $first, after: $after) {
    totalCount nodes { ${fields} } pageInfo { endCursor } } }`;
  await send(query, { first: 200 });
  const page = await send(query, { first: 2 });
  const { pageInfo }: Page = Object(page);
  await send(query, { first: 200, after: pageInfo.endCursor });
}

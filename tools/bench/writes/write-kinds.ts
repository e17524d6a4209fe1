import { findFreePorts } from '../../testkit/free-ports.js';
import { writeOperations } from '../../testkit/private-config.js';
import { type BenchTarget, type TargetOptions, startGateway } from '../harness/bench-targets.js';
import type { CheckedRequest } from '../harness/check-response.js';
import { type ComparePlan, type Output, compare } from '../harness/compare.js';
import { type ClusterResults, LeaderCpu } from '../harness/leader-cpu.js';
import { summarize } from '../harness/results.js';
import { type Workload, many, mutation } from '../harness/workloads.js';
import { addConstrainedRows, buildConstrainedInput, constrainedSpaces } from './constrained.js';
import { loopSpaces } from './loops.js';
import { ownMutations, ownOperations, readRepetitions } from './own-mutations.js';

const accountCount = 1_000;
/** Each row gets two values in turn, so that every update changes it. */
const requestCount = 2 * accountCount;
const childCount = 3;
const baseline = 'update';
const removal = `remove with ${childCount} children`;

const key = { name: 'id', type: 'unsigned' };
const title = { name: 'title', type: 'string' };
const account = [key, { name: 'email', type: 'string', unique: true }, { name: 'balance', type: 'integer' }];
const childOf = (parent: string) => ({
  fields: [key, title, { name: 'parent_id', type: 'unsigned', references: parent, on_remove: 'cascade' }],
});

/** Orders are added, carts are removed. */
export const writeSpaces = {
  accounts: { fields: account },
  timed_accounts: {
    fields: [...account, { name: 'updated_at', type: 'datetime', is_nullable: true, on_update: 'now' }],
  },
  orders: { fields: [key, title] },
  order_items: childOf('orders'),
  carts: { fields: [key, title] },
  cart_items: childOf('carts'),
  ...constrainedSpaces,
  ...loopSpaces,
};

/** The request with this index, for the row with this id. */
type Write = (id: number, index: number) => CheckedRequest;

const updates: Readonly<Record<string, Write>> = {
  [baseline]: (id, balance) => requestOf('updateAccount', { id, balance }),
  'update with on_update': (id, balance) => requestOf('updateTimedAccount', { id, balance }),
  increment: (id) => requestOf('updateAccount', { id, increment: { balance: 1 } }),
  upsert: (id, index) => requestOf('upsertAccount', { by: 'EMAIL', email: `${id}@a.org`, balance: -index }),
  'transaction of 2 updates': (id, balance) =>
    requestOf('updateAccount', { id, balance }, { id: accountCount + id, balance }),
  ...ownMutations,
};

const orderItems = Array.from({ length: childCount }, () => ({ title: 'Item' }));
const writes: Readonly<Record<string, Write>> = {
  ...updates,
  [`add with ${childCount} children`]: () => requestOf('addOrder', { title: 'Order', orderItems }),
  [removal]: (_, index) => requestOf('removeCart', { id: index + 1 }),
  'update of 7 fields': (id, index) =>
    requestOf('updateFreeBooking', buildConstrainedInput(id, index < accountCount)),
  'the same with all constraints': (id, index) =>
    requestOf('updateBooking', buildConstrainedInput(id, index < accountCount)),
};

const spreads = [
  { name: 'many rows', rows: accountCount, kinds: writes },
  { name: 'one row', rows: 1, kinds: updates },
];

/** Compares the kinds of writes with an ordinary update. The cluster must have `writeSpaces`. Rejects like `compare`. */
export async function measureWrites(
  options: TargetOptions,
  plan: ComparePlan,
  output: Output,
): Promise<readonly ClusterResults[]> {
  const { cluster } = options;
  for (const space of ['accounts', 'timed_accounts'])
    await cluster.addRows(space, 2 * accountCount, `{id, id .. '@a.org', 0}`);
  await addConstrainedRows(cluster, accountCount);
  await writeOperations(cluster.configPath, ownOperations);
  const [port = 0] = await findFreePorts(1);
  const address = `127.0.0.1:${port}`;
  const gateway = await startGateway(options, { METRICS_ADDRESS: address });
  const cpu = new LeaderCpu();
  const results: ClusterResults[] = [];
  for (const { name, rows, kinds } of spreads) {
    const workloadOf = (write: Write): Workload => ({
      name,
      requests: many((index) => write((index % rows) + 1, index), requestCount),
    });
    const successes = new Map<string, number>();
    // Each kind is a target that sends its own requests: `compare` and `summarize` relate targets.
    const targets = Object.entries(kinds).map(([kind, write]) => {
      const own = workloadOf(write);
      const run: BenchTarget['run'] = async (_, limits) => {
        const report = await gateway.run(own, limits);
        successes.set(kind, (successes.get(kind) ?? 0) + report.latenciesMs.length);
        return report;
      };
      const target = cpu.watch({ ...gateway, name: kind, run }, cluster.leaderPids);
      return kind === removal ? withCarts(target, options) : target;
    });
    const before = await readRepetitions(address);
    const measurements = await compare(targets, { ...plan, workloads: [{ ...mutation, name }] }, output);
    const after = await readRepetitions(address);
    for (const each of summarize(measurements, baseline)) {
      const repetitions = (after(each.target) - before(each.target)) / (successes.get(each.target) ?? 0);
      results.push({ ...cpu.complete(each), repetitions });
    }
  }
  return results;
}

/** Stores the carts before each run, which ends early if it has removed all. */
function withCarts(target: BenchTarget, { cluster }: TargetOptions): BenchTarget {
  const run: BenchTarget['run'] = async (workload, limits) => {
    await cluster.addRows('carts', requestCount, `{id, 'Cart'}`);
    await cluster.addRows('cart_items', requestCount * childCount, `{id, 'Item', id % ${requestCount} + 1}`);
    return target.run(workload, { ...limits, maxResponses: requestCount });
  };
  return { ...target, run };
}

/** Several inputs make a transaction. */
export function requestOf(name: string, ...inputs: readonly object[]): CheckedRequest {
  const type = `${name.charAt(0).toUpperCase()}${name.slice(1)}`;
  const variables = Object.fromEntries(inputs.map((input, index) => [`m${index}`, input]));
  const aliases = Object.keys(variables);
  const parameters = aliases.map((alias) => `$${alias}: ${type}Input!`).join(', ');
  const fields = aliases.map((alias) => `${alias}: ${name}(input: $${alias}) { __typename }`).join(' ');
  const query = `mutation (${parameters}) ${inputs.length > 1 ? '@transaction' : ''} { ${fields} }`;
  const data = Object.fromEntries(aliases.map((alias) => [alias, { __typename: `${type}Payload` }]));
  return { body: JSON.stringify({ query, variables }), expected: JSON.stringify({ data }) };
}

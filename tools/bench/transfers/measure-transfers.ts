import { alignColumns } from '../../../src/base/terminal.js';
import { writeOperations } from '../../testkit/private-config.js';
import { SeededRandom } from '../../testkit/random.js';
import { BenchCluster, type ClusterOptions } from '../harness/bench-cluster.js';
import {
  type BenchTarget,
  LoadError,
  assertExamined,
  comparisonFlags,
  createTarget,
  gatewayName,
  startGateway,
  startLoadProcess,
} from '../harness/bench-targets.js';
import { type ComparePlan, type Output, compare } from '../harness/compare.js';
import { format, formatRatio } from '../harness/format-results.js';
import { type Measurement, type Results, summarize } from '../harness/results.js';
import { type Workload, many } from '../harness/workloads.js';
import { startPostgresPeer } from '../orders/postgres.js';
import { twoServersSuffix } from '../orders/rounds.js';

/*
 * `npm run bench -- --transfers`: money moves between two accounts, on one node and on one PostgreSQL with row locks. Each has one
 * server in front of it, and then two.
 */

const accountCount = 20_000;
/** No account can run out of money during a run. */
const firstBalance = 1_000_000_000;
const clientCount = 64;
const requestCount = 10_000;
/** With the exponent 1.5, the first account is in more than half of all transfers. */
const spreads = {
  'even accounts': { exponent: 0, count: accountCount },
  'hot accounts': { exponent: 1.5, count: accountCount },
  'four accounts': { exponent: 0, count: 4 },
};
const mutations = { code: 'transferInCode', increments: 'transferByIncrements' };
const peerName = 'PostgreSQL';

const accounts = {
  fields: [
    { name: 'id', type: 'unsigned' },
    { name: 'balance', type: 'integer', min: 0 },
  ],
};

const operations = `
import { mutation, t } from 'employee-gateway';
const transfer = { args: { from: t.id, to: t.id, amount: t.int }, returns: t.boolean, writes: ['accounts'], isolation: 'serializable' };

export const transferInCode = mutation(transfer, async ({ from, to, amount }, db) => {
  const [payer, payee] = await Promise.all([db.accounts.get(from), db.accounts.get(to)]);
  if (payer === null || payee === null || payer.balance < amount) return false;
  await db.accounts.update(from, { balance: payer.balance - amount });
  await db.accounts.update(to, { balance: payee.balance + amount });
  return true;
});

export const transferByIncrements = mutation(transfer, async ({ from, to, amount }, db) => {
  await db.accounts.update(from, {}, { increment: { balance: -amount } });
  await db.accounts.update(to, {}, { increment: { balance: amount } });
  return true;
});`;

const createAccounts = `
  create table accounts (id int primary key, balance int not null check (balance >= 0));
  insert into accounts select generate_series(1, ${accountCount}), ${firstBalance};
  analyze`;

interface Bank {
  readonly server: Omit<BenchTarget, 'run'>;
  readonly secondUrl: string;
  readonly sumBalances: () => Promise<number>;
  readonly countChangedAccounts: () => Promise<number>;
}

const hasTwo = ({ target }: Measurement) => target.endsWith(twoServersSuffix);

/** Resolves to the report. Rejects with LoadError if a transfer fails, or if the sum of the balances changes. */
export async function measureTransfers(
  plan: ComparePlan,
  options: ClusterOptions,
  output: Output,
): Promise<string> {
  const { terminal } = output;
  const peer = await terminal.showProgress('Loading PostgreSQL', startPeerBank(options));
  const banks = [await terminal.showProgress('Loading one node', startOwnBank(options)), peer];

  const load = await startLoadProcess(options.releases);
  const servers = banks.flatMap(({ server, secondUrl }) => [
    server,
    { ...server, name: server.name + twoServersSuffix, secondUrl },
  ]);
  const targets = servers.map((server) => createTarget(server, load, clientCount));
  const measurements = await compare(targets, { ...plan, workloads: listWorkloads() }, output);

  for (const { server, sumBalances, countChangedAccounts } of banks) {
    assertExamined(`changed accounts in ${server.name}`, await countChangedAccounts());
    const surplus = (await sumBalances()) - accountCount * firstBalance;
    if (surplus !== 0) throw new LoadError(`the balances of ${server.name} have changed by ${surplus}`);
  }
  return render([
    ...summarize(
      measurements.filter((each) => !hasTwo(each)),
      peerName,
    ),
    ...summarize(measurements.filter(hasTwo), peerName + twoServersSuffix),
  ]);
}

async function startOwnBank({ tarantool, directory, releases }: ClusterOptions): Promise<Bank> {
  const cluster = await BenchCluster.start(tarantool, directory, {
    names: ['instance001'],
    spaces: { accounts },
  });
  releases.defer(() => cluster.stop());
  await cluster.addRows('accounts', accountCount, `{id, ${firstBalance}}`);
  await writeOperations(cluster.configPath, operations);

  const sum = 'return box.space.accounts:pairs():map(function(row) return row.balance end):sum()';
  const countChanged = `return box.space.accounts:pairs():filter(function(row) return row.balance ~= ${firstBalance} end):length()`;
  const gatewayOptions = { cluster, directory, releases, nodeFlags: comparisonFlags };
  return {
    server: await startGateway(gatewayOptions),
    secondUrl: (await startGateway(gatewayOptions)).url,
    sumBalances: async () => Number(await cluster.evaluate(sum)),
    countChangedAccounts: async () => Number(await cluster.evaluate(countChanged)),
  };
}

async function startPeerBank(options: ClusterOptions): Promise<Bank> {
  const { client, url, serverPid, second } = await startPostgresPeer('transfers/peer-server.js', options);
  await client.query(createAccounts);

  async function sumBalances(): Promise<number> {
    const { rows } = await client.query<{ sum: string }>('select sum(balance) from accounts');
    return Number(rows[0]?.sum);
  }
  async function countChangedAccounts(): Promise<number> {
    const sql = `select count(*) from accounts where balance <> ${firstBalance}`;
    const { rows } = await client.query<{ count: string }>(sql);
    return Number(rows[0]?.count);
  }
  const server = { name: peerName, url, pid: serverPid };
  return { server, secondUrl: second.url, sumBalances, countChangedAccounts };
}

function listWorkloads(): readonly Workload[] {
  return Object.entries(mutations).flatMap(([style, mutation]) =>
    Object.entries(spreads).map(([spread, distribution]) => {
      const drawAccount = createZipfDraw(distribution);
      return {
        name: `${style}, ${spread}`,
        requests: many(() => drawRequest(mutation, drawAccount), requestCount),
      };
    }),
  );
}

function drawRequest(mutation: string, drawAccount: () => number) {
  const from = drawAccount();
  let to = drawAccount();
  while (to === from) to = drawAccount();
  const query = `mutation ($from: ID!, $to: ID!) { done: ${mutation}(from: $from, to: $to, amount: 1) }`;
  return { body: JSON.stringify({ query, variables: { from, to } }), expected: '{"data":{"done":true}}' };
}

/** Returns a function that draws the id of an account. The weight of an id is `id ** -exponent`. */
function createZipfDraw({
  exponent,
  count,
}: {
  readonly exponent: number;
  readonly count: number;
}): () => number {
  const random = new SeededRandom(1);
  let totalWeight = 0;
  const runningTotals = Array.from({ length: count }, (_, index) => {
    totalWeight += (index + 1) ** -exponent;
    return totalWeight;
  });
  return () => {
    const drawn = random.next() * totalWeight;
    return runningTotals.findIndex((total) => total > drawn) + 1;
  };
}

function render(results: readonly Results[]): string {
  const table = [['', 'server', 'transfers/s', `x ${peerName}`, 'p50 ms', 'p99 ms']];
  for (const { workload, target, perSecond, ratio, p50Ms, p99Ms } of results) {
    const relative = target.startsWith(gatewayName) ? formatRatio(ratio) : '';
    table.push([workload, target, format(perSecond), relative, format(p50Ms), format(p99Ms)]);
  }
  return ['', ...alignColumns(table), '', 'The sum of the balances is unchanged in both databases.'].join(
    '\n',
  );
}

import type { ClusterOptions } from '../harness/bench-cluster.js';
import {
  type BenchTarget,
  type LoadLimits,
  createTarget,
  startLoadProcess,
} from '../harness/bench-targets.js';
import type { Output } from '../harness/compare.js';
import type { Workload } from '../harness/workloads.js';
import type { PagesPlan } from './arguments.js';
import {
  type RandomValues,
  generateTables,
  pickUsualVisit,
  reviewerCount,
  usualOrgCount,
} from './dataset.js';
import { type LoadedGateway, startLoadedGateway } from './gateway.js';
import { type LabeledReport, renderOutcomes } from './report.js';
import { generatePageWorkload, generateWorkload } from './requests.js';

/** Requests of one kind, with a load process of their own. */
interface Sender {
  readonly target: BenchTarget;
  readonly workload: Workload;
  readonly pauseMs: number;
}

/** Not among the users who send the other requests. */
const heavyUser = 1_000;
const heavyConnections = 200;
/** At most 200 reads and 200 writes per second, which do not saturate the leader themselves. */
const lightConnections = 8;
const lightPauseMs = 40;

/** Custom code without a `cost`, whose scans only the limit of examined rows stops. */
const operations = `import { query, t } from 'employee-gateway';
export const scans = query({ args: { text: t.string }, returns: t.json, permission: [] }, ({ text }, db) =>
  Promise.all(Array.from({ length: 200 }, (_, index) => db.reviews.count({ body: { contains: text + index } }))),
);`;

/** The variables differ between requests, because the gateway sends equal reads once. */
const expensiveReads = [
  {
    name: 'contains',
    query: `query($text: String!) { reviews(first: 20, filter: { body: { contains: $text } }) { nodes { id } } }`,
    pickVariables: (random: RandomValues) => ({ text: random.words(2) }),
  },
  {
    name: 'sum',
    query: `query($user: ID!) { reviews(filter: { userId: { ne: $user } }) { groups { sum { rating } } } }`,
    pickVariables: (random: RandomValues) => ({ user: random.upTo(reviewerCount) }),
  },
  {
    name: 'order without index',
    query: `query($user: ID!) {
      reviews(first: 20, filter: { userId: { ne: $user } }, orderBy: { field: RATING }) { nodes { id } }
    }`,
    pickVariables: (random: RandomValues) => ({ user: random.upTo(reviewerCount) }),
  },
  {
    name: 'many small lists',
    query: `query($text: String!) {
      issues(first: 100) { nodes { comments(filter: { body: { ne: $text } }) { totalCount } } }
    }`,
    pickVariables: (random: RandomValues) => ({ text: random.words(1) }),
  },
  {
    // Nearly as many counts as the default MAX_COST allows.
    name: 'most counts',
    query: `query($text: String!) {
      issues(first: 150) { nodes {
        a: comments(filter: { body: { ne: $text } }) { totalCount }
        b: comments(filter: { body: { contains: $text } }) { totalCount }
      } }
    }`,
    pickVariables: (random: RandomValues) => ({ text: random.words(1) }),
  },
  {
    name: 'scans of custom code',
    query: 'query($text: String!) { scans(text: $text) }',
    pickVariables: (random: RandomValues) => ({ text: random.words(2) }),
  },
];

/** Times reads by id and writes while one user sends expensive reads, and repeats each refused read at once. Resolves to the report. */
export async function measureOverload(
  plan: PagesPlan,
  options: ClusterOptions,
  output: Output,
): Promise<string> {
  const gateway = await startLoadedGateway(generateTables(usualOrgCount), { ...options, operations }, output);
  const others = await startOtherUsers(gateway, options);
  const heavyTarget = createTarget(
    gateway.target,
    await startLoadProcess(options.releases),
    heavyConnections,
  );
  const token = gateway.tokens.sign(heavyUser);
  const warmUp = { durationMs: plan.warmUpMs, maxResponses: 2_000, allowsErrors: true };
  // A full run outlasts REQUEST_TIMEOUT_MS, so that it shows the requests that wait until their deadline.
  const limits = { durationMs: 2 * plan.rounds * plan.measureMs, maxResponses: Infinity, allowsErrors: true };

  for (const { target, workload } of others) await target.run(workload, warmUp);
  const loads = await runTogether('none', others, limits);
  for (const { name, query, pickVariables } of expensiveReads) {
    output.signal.throwIfAborted();
    const workload = generateWorkload('expensive reads', (random) => ({
      query,
      variables: pickVariables(random),
      token,
    }));
    const single = await heavyTarget.run(workload, { ...warmUp, connections: 1 });
    loads.push({ labels: [name, 'one expensive read at a time'], report: single });
    const isInSchema = single.errorCodes?.get(0) !== 'BAD_USER_INPUT';
    if (!isInSchema) continue;
    const running = runTogether(name, [{ target: heavyTarget, workload, pauseMs: 0 }, ...others], limits);
    loads.push(...(await output.terminal.showProgress(`Overloading the leader: ${name}`, running)));
  }
  return renderOutcomes([`load on ${heavyConnections} connections`, 'requests'], loads);
}

async function startOtherUsers(
  { target, tokens }: LoadedGateway,
  { releases }: ClusterOptions,
): Promise<readonly Sender[]> {
  const reads = generateWorkload('reads by id of others', (random) => {
    const { user, issue } = pickUsualVisit(random);
    return {
      query: 'query($id: ID!) { issue(id: $id) { title status } }',
      variables: { id: issue },
      token: tokens.sign(user),
    };
  });
  const writes = { ...generatePageWorkload('comment', { tokens }), name: 'writes of others' };
  const senders: Sender[] = [];
  for (const workload of [reads, writes]) {
    const load = await startLoadProcess(releases);
    senders.push({ target: createTarget(target, load, lightConnections), workload, pauseMs: lightPauseMs });
  }
  return senders;
}

function runTogether(
  label: string,
  senders: readonly Sender[],
  limits: LoadLimits,
): Promise<LabeledReport[]> {
  const runs = senders.map(async ({ target, workload, pauseMs }) => ({
    labels: [label, workload.name],
    report: await target.run(workload, { ...limits, pauseMs }),
  }));
  return Promise.all(runs);
}

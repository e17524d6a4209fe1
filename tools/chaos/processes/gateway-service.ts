/** The script of a `SeparateGateway`. */
import { readConfiguration } from '../../../src/config/configuration.js';
import { createGateway, type Gateway } from '../../../src/gateway.js';
import { isElection } from '../../../src/leadership/elections.js';
import { openLogFile } from '../../../src/observability/log.js';
import { getFirstShard } from '../../../src/shards/shards.js';
import { serve, toSystemTime } from './messages.js';

/** A leader that the gateway has found. */
export interface FoundLeader {
  readonly name: string;
  readonly at: number;
}

let gateway: Gateway | undefined;
const foundLeaders: FoundLeader[] = [];

function getShard() {
  if (gateway === undefined) throw new Error('The gateway has not been started');
  return getFirstShard(gateway.shards);
}

const service = {
  /** Resolves to the URL. */
  async start({ environment, logPath }: { environment: NodeJS.ProcessEnv; logPath: string }) {
    const configuration = await readConfiguration(environment);
    gateway = await createGateway(configuration, openLogFile(logPath, configuration.settings).logger);
    getShard().replicaSet.onLeadership(({ leader }) => {
      if (leader !== null) foundLeaders.push({ name: leader, at: toSystemTime(performance.now()) });
    });
    return (await gateway.start()).url;
  },

  readState() {
    const { name, replicaSet } = getShard();
    const { view, counts, history } = replicaSet;
    const elections = history.filter((event) => isElection(event, history)).length;
    return { clusterName: name, view, counts, elections };
  },

  findLeaderAfter: ({ since, other }: { since: number; other: string }): FoundLeader | null =>
    foundLeaders.find(({ name, at }) => at > since && name !== other) ?? null,

  stop: () => gateway?.stop(),
};

export type GatewayService = typeof service;

serve(service);

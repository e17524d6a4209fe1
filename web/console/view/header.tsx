import { useEffect, useState } from 'preact/hooks';
import { servedPages } from '../../page-headers.js';
import { rejectToken } from '../../token-store.js';
import { usePageAccess, ViewAs } from '../../view-as.js';
import { viewerOf } from '../../viewer.js';
import type { TopologyState } from '../graphql/operations.js';
import type { Address } from '../state/address.js';
import { formatDuration, formatTime, formatUptime } from '../state/format.js';
import { lastLeaderlessInterval } from '../state/leader-intervals.js';
import type { LiveState } from '../state/live-state.js';
import { clusterStatusOf, detailsOf, sicknessLabels } from '../state/messages.js';
import { Button } from './button.js';
import { dropDrafts, signOut } from './drafts.js';
import { HealthLabels } from './health-labels.js';
import { useNow, useToken } from './hooks.js';
import { ProjectHeading } from './project-heading.js';
import { Tabs } from './tabs.js';

const pages = [
  ['GraphiQL', './graphiql'],
  ['Playground', './playground'],
  ['Schema', './schema.graphql'],
] as const;

export function Header({ live, address }: { live: LiveState; address: Address }) {
  const isCluster = address.view === 'cluster';
  const { tone, headline } = clusterStatusOf(live);
  const problems = problemsOf(live);
  return (
    <header class={isCluster ? 'top' : 'top compact'}>
      <div class="bar">
        <ProjectHeading status={headline} />
        <Tabs
          label="Views"
          tabs={[
            { name: 'Data', to: { ...address, view: 'data' }, isCurrent: !isCluster },
            { name: 'Cluster', to: { ...address, view: 'cluster' }, isCurrent: isCluster },
          ]}
        />
        <nav class="pages" aria-label="Other pages">
          {useServedPages().map(([name, href]) => (
            <a key={name} href={href}>
              {name}
            </a>
          ))}
        </nav>
        <ViewAs onChange={dropDrafts} />
        <TokenButton />
        <ConnectionState link={live.link} hasProblems={problems.length > 0} />
      </div>
      <div class={`cluster-status ${tone}`} data-testid="cluster-status">
        <p class="headline">
          <span class="status-dot" aria-hidden="true" />
          {headline}
        </p>
        <p class="muted">{detailsOfAll(live)}</p>
        <LastFailover live={live} />
        {live.link === 'live' && <HealthLabels topologies={live.snapshot?.topologies ?? []} />}
      </div>
      {live.link === 'lost' && <DisconnectedNotice live={live} />}
      {problems.length > 0 && <DeclarationProblems problems={problems} />}
    </header>
  );
}

/** Long enough for a user who was in another window. The Cluster view has the older ones. */
const failoverShownMs = 10 * 60_000;

/** An election can be over in less time than it takes to see it. */
function LastFailover({ live: { snapshot, receivedAt } }: { live: LiveState }) {
  const now = useNow(60_000);
  const elections = snapshot?.history.filter(({ isElection }) => isElection) ?? [];
  const last = lastLeaderlessInterval(elections);
  if (snapshot === null || last?.from == null) return null;
  if (Date.parse(snapshot.at) - last.at + now - receivedAt > failoverShownMs) return null;
  return (
    <p class="failover" data-testid="failover">
      Failover at {formatTime(new Date(last.at).toISOString(), snapshot.at)}: {last.from} to {last.to},{' '}
      {formatDuration(last.ms)} without a leader
      {last.reason !== null && ` (${last.from} resigned: ${sicknessLabels[last.reason]})`}
    </p>
  );
}

/** A visitor is never asked for a token, so it needs a way to the form. */
function TokenButton() {
  const { token } = useToken();
  const access = usePageAccess();
  if (token === null) {
    return access?.withoutToken === 'visitor' ? (
      <Button kind="small" onPress={() => rejectToken(null, 'Enter a token')}>
        Enter token
      </Button>
    ) : null;
  }
  return viewerOf(token) === null ? (
    <Button kind="small" onPress={signOut}>
      Clear token
    </Button>
  ) : null;
}

/** Each once: the shards share their declaration. */
function problemsOf({ snapshot }: LiveState): TopologyState['declarationProblems'] {
  const all = snapshot?.topologies.flatMap(({ declarationProblems }) => declarationProblems) ?? [];
  return [...new Map(all.map((problem) => [problem.path + problem.message, problem])).values()];
}

/** All pages until the response of the gateway: usually all are served. */
function useServedPages(): readonly (typeof pages)[number][] {
  const [served, setServed] = useState<ReadonlySet<string> | null>(null);
  useEffect(() => void servedPages().then(setServed), []);
  return served === null ? pages : pages.filter(([, href]) => served.has(href.slice(1)));
}

function detailsOfAll({ snapshot, link }: LiveState): string {
  if (snapshot !== null) return detailsOf(snapshot.topologies);
  return link === 'forbidden' ? 'Requires the permission cluster:read' : 'Connecting to the gateway…';
}

const linkLabels = {
  connecting: 'Connecting',
  live: 'Live',
  degraded: 'Live, with problems',
  lost: 'Connection lost',
};

function ConnectionState({ link, hasProblems }: { link: LiveState['link']; hasProblems: boolean }) {
  if (link === 'forbidden') return null;
  const state = link === 'live' && hasProblems ? 'degraded' : link;
  return (
    <span class={`link ${state}`} role="status" data-testid="link">
      {linkLabels[state]}
    </span>
  );
}

function DisconnectedNotice({ live: { problem, snapshot, receivedAt } }: { live: LiveState }) {
  const now = useNow(1_000);
  return (
    <p class="banner" data-testid="lost">
      <strong role="alert">{problem}</strong>{' '}
      {snapshot !== null && `Showing the cluster as it was ${formatUptime((now - receivedAt) / 1_000)} ago. `}
      Reconnecting automatically.
    </p>
  );
}

function DeclarationProblems({ problems }: { problems: TopologyState['declarationProblems'] }) {
  return (
    <div class="banner" role="alert">
      <strong>Problems of the spaces in config.yaml; everything else works:</strong>
      <ul>
        {problems.map(({ path, message }) => (
          <li key={path + message}>
            <code>{path}</code>: {message}
          </li>
        ))}
      </ul>
    </div>
  );
}

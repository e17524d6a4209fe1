import { askForSignIn } from '../../token-store.js';
import { usePageAccess, ViewAs } from '../../view-as.js';
import { decodeViewer } from '../../viewer.js';
import { writeOutageTexts } from '../../write-status.js';
import type { TopologyState } from '../graphql/operations.js';
import type { ConsoleAddress } from '../state/address.js';
import { formatTime, formatUptime } from '../state/format.js';
import { findLastLeaderlessInterval } from '../state/leaderless-interval.js';
import type { LiveState } from '../state/live-state.js';
import {
  describeCause,
  describeClusterStatus,
  describeLeaderlessTime,
  describeTopologyDetails,
  hasQuorum,
  isPlannedCause,
} from '../state/messages.js';
import { Button } from './button.js';
import { dropDrafts, signOut } from './drafts.js';
import { useIsPageServed, useNow, useToken } from './hooks.js';
import { lazy } from './lazy.js';
import { ProjectHeading } from './project-heading.js';
import { Tabs } from './tabs.js';

const Account = lazy(async () => (await import('./sign-in/account.js')).Account);
const HealthLabels = lazy(async () => (await import('./health-labels.js')).HealthLabels);

export type ConsoleTab = 'data' | 'tasks' | 'cluster';

interface Props {
  readonly live: LiveState;
  readonly address: ConsoleAddress;
  readonly tab: ConsoleTab;
  readonly hasTasksTab: boolean;
  /** True if the user may see the expensive operations, which the Cluster view lists. */
  readonly seesOperations: boolean;
}

const tabNames = { data: 'Data', tasks: 'Tasks', cluster: 'Cluster' };

/**
 * The top of every view: navigation, the status of the cluster, and the problems of the declaration.
 * `live` has the last snapshot of the cluster, and in `link` the state of the connection to the gateway.
 */
export function ConsoleHeader({ live, address, tab, hasTasksTab, seesOperations }: Props) {
  const isCluster = tab === 'cluster';
  // A user who may not read the cluster is told so only in the Cluster view, to which a link can lead.
  const showsCluster = isCluster || live.link !== 'forbidden';
  const tabs: ConsoleTab[] = ['data'];
  if (hasTasksTab) tabs.push('tasks');
  if (showsCluster || seesOperations) tabs.push('cluster');
  const { tone, headline } = describeClusterStatus(live);
  const problems = listDeclarationProblems(live);
  const topologies = live.snapshot?.topologies ?? [];
  const lacksQuorum = !topologies.every(hasQuorum);

  return (
    <header class={isCluster ? 'top' : 'top compact'} data-no-quorum={lacksQuorum || undefined}>
      <div class="bar">
        <ProjectHeading status={showsCluster ? headline : null} />
        <Tabs
          label="Views"
          tabs={tabs.map((view) => ({
            name: tabNames[view],
            to: { ...address, view },
            isCurrent: view === tab,
          }))}
        />
        <ConnectionState live={live} hasProblems={problems.length > 0 || lacksQuorum} />
        {!showsCluster && <WriteOutageNotice outage={live.writeOutage} />}
        <PageLinks />
        <ViewAs onChange={dropDrafts} />
        <TokenButton />
      </div>
      {showsCluster && (
        <div class={`cluster-status ${tone}`} data-testid="cluster-status">
          <p class="headline">
            <span class="status-dot" aria-hidden="true" />
            {headline}
          </p>
          <WriteOutageNotice outage={live.writeOutage} />
          {live.link === 'lost' ? (
            <DisconnectedNotice live={live} />
          ) : (
            <p class="muted">{describeClusterDetails(live)}</p>
          )}
          {live.link !== 'lost' && live.writeOutage === null && <LastFailover live={live} />}
          {live.link === 'live' && topologies.some(mayNeedHealthLabel) && (
            <HealthLabels topologies={topologies} />
          )}
        </div>
      )}
      {problems.length > 0 && <DeclarationProblems problems={problems} />}
    </header>
  );
}

/** False for a healthy replica set without an archive, whose first view need not load the labels. */
const mayNeedHealthLabel = ({ archive, nodes }: TopologyState): boolean =>
  archive !== null || nodes.some(({ via, health }) => via !== null || health?.sickness != null);

/** GraphiQL stays in this tab, because only this tab has the token that GraphiQL shares with the console. */
const otherPages = [
  { name: 'GraphiQL', path: '/graphiql' },
  { name: 'Playground', path: '/playground', target: '_blank' },
  { name: 'Schema', path: '/schema.graphql' },
];

/** Links to the other pages that the gateway serves. */
function PageLinks() {
  const isPageServed = useIsPageServed();
  const pages = otherPages.filter(({ path }) => isPageServed(path));
  return (
    <nav class="pages" aria-label="Other pages">
      {pages.map(({ name, path, target }) => (
        <a key={name} href={`.${path}`} target={target}>
          {name}
        </a>
      ))}
    </nav>
  );
}

/** How long the header mentions a failover: enough for a user who was in another window. */
const failoverShownMs = 10 * 60_000;

/** Reports a recent failover, re-election or planned change, because an election can be over before the user notices it. */
function LastFailover({ live: { snapshot, receivedAt } }: { live: LiveState }) {
  const now = useNow(60_000);
  if (snapshot === null) return null;

  const elections = snapshot.history.filter(({ isElection }) => isElection);
  const failover = findLastLeaderlessInterval(elections);
  if (failover === null || failover.from === null) return null;

  // The clocks of the gateway and the browser can differ, so each duration is measured on a single clock.
  const failoverToSnapshotMs = Date.parse(snapshot.at) - failover.at;
  const snapshotAgeMs = now - receivedAt;
  if (failoverToSnapshotMs + snapshotAgeMs > failoverShownMs) return null;

  const time = formatTime(new Date(failover.at).toISOString(), snapshot.at);
  const isReelection = failover.from === failover.to;
  const outcome = isReelection ? `${failover.to} leads again` : `${failover.from} to ${failover.to}`;
  const summary = `at ${time}: ${outcome}, ${describeLeaderlessTime(failover.ms)}`;
  if (isPlannedCause(failover.cause)) {
    return (
      <p class="failover planned" data-testid="failover">
        {failover.cause === 'TRANSFERRED' ? 'Transfer' : 'Shutdown'}
        <span class="failover-details"> {summary}</span>{' '}
      </p>
    );
  }
  return (
    <p class="failover" data-testid="failover">
      {isReelection ? 'Re-election' : 'Failover'}
      <span class="failover-details">{` ${summary} (${failover.from} ${describeCause(failover)})`}</span>{' '}
    </p>
  );
}

/** Offers to sign in or out, to enter an access token, or to clear the token that was entered. */
function TokenButton() {
  const { token, session } = useToken();
  const access = usePageAccess();

  if (session !== null) return <Account userName={session.userName} />;
  if (token === null) {
    // A gateway that admits anonymous visitors never asks for a token, so they need this button to reach the form.
    if (access?.withoutToken !== 'visitor') return null;
    return (
      <Button kind="small" onPress={() => askForSignIn(null)}>
        {access.signInClient === null ? 'Enter token' : 'Sign in'}
      </Button>
    );
  }

  // A token from "View as", with which a developer impersonates a user, is changed in that dialog and not here.
  const isImpersonating = decodeViewer(token) !== null;
  if (isImpersonating) return null;
  return (
    <Button kind="small" onPress={signOut}>
      Clear token
    </Button>
  );
}

/** Lists the problems of the spaces in config.yaml, without duplicates: several shards can report the same problem. */
function listDeclarationProblems({ snapshot }: LiveState): TopologyState['declarationProblems'] {
  const problems = snapshot?.topologies.flatMap(({ declarationProblems }) => declarationProblems) ?? [];
  const problemsByText = new Map(problems.map((problem) => [problem.path + problem.message, problem]));
  return [...problemsByText.values()];
}

function describeClusterDetails({ snapshot, link }: LiveState): string {
  if (snapshot !== null) return describeTopologyDetails(snapshot.topologies);
  return link === 'forbidden' ? 'Requires the permission cluster:read' : 'Connecting to the gateway…';
}

const linkLabels = {
  connecting: 'Connecting',
  live: 'Online',
  degraded: 'Online, with problems',
  blocked: 'Writes blocked',
  lost: 'Connection lost',
};

function ConnectionState({
  live: { link, writeOutage },
  hasProblems,
}: {
  live: LiveState;
  hasProblems: boolean;
}) {
  if (link === 'forbidden') return null;

  let state: keyof typeof linkLabels = link;
  const isBlocked = writeOutage !== null && writeOutage !== 'partial';
  if (link === 'live' && isBlocked) state = 'blocked';
  else if (link === 'live' && hasProblems) state = 'degraded';
  return (
    <span class={`link ${state}`} role="status" data-testid="link">
      {linkLabels[state]}
    </span>
  );
}

function DisconnectedNotice({ live: { problem, snapshot, receivedAt } }: { live: LiveState }) {
  const now = useNow(1_000);
  const snapshotAgeSeconds = (now - receivedAt) / 1_000;
  return (
    <p class="lost-notice" data-testid="lost" title={problem ?? undefined}>
      <strong role="alert">{problem}</strong>{' '}
      <span class="lost-details">
        {snapshot !== null && `Showing the cluster as it was ${formatUptime(snapshotAgeSeconds)} ago. `}
        Reconnecting automatically.
      </span>
    </p>
  );
}

/** The element always exists, because screen readers announce only changes within a status. */
function WriteOutageNotice({ outage }: { outage: LiveState['writeOutage'] }) {
  const texts = outage === null ? null : writeOutageTexts[outage];
  return (
    <p class="write-outage" role="status" data-testid="write-outage" title={texts?.details}>
      {texts !== null && (
        <>
          <strong>{texts.headline}</strong> <span class="outage-details">{texts.details}</span>
        </>
      )}
    </p>
  );
}

function DeclarationProblems({ problems }: { problems: TopologyState['declarationProblems'] }) {
  return (
    <div class="banner" role="alert">
      <strong>The spaces in config.yaml have problems. Everything else works.</strong>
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

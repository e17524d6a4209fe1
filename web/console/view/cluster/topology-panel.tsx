import { useState } from 'preact/hooks';
import { actOnNode, type NodeProcessAction, type LocalNodeInfo } from '../../api/local-nodes.js';
import { queryGateway } from '../../api/query.js';
import { type ArchiveState, type NodeState, TransferLeadership } from '../../graphql/operations.js';
import { ApiError } from '../../graphql/response.js';
import { describeArchive, isArchiveBehind } from '../../state/archive.js';
import { listHealthNotices } from '../../state/health-notices.js';
import type { LiveState } from '../../state/live-state.js';
import { findLeaderlessStart, type ShardSnapshot } from '../../state/shard-state.js';
import { describeError } from '../../state/messages.js';
import { findDeviatingNodes } from '../../state/releases.js';
import { NoLeaderNotice } from './no-leader-notice.js';
import { DeviationNotice, type NodeActions, NodeTable } from './node-table.js';
import { StreamTable } from './stream-table.js';
import { TopologyDrawing } from './topology-drawing.js';
import { useLocalNodes } from './use-local-nodes.js';

interface Props {
  readonly live: LiveState<ShardSnapshot>;
  /** The nodes of all shards, which are compared to find nodes with another version or schema. */
  readonly allNodes: readonly NodeState[];
  /** True if the user may transfer the leadership, and control the processes of a local development cluster. */
  readonly canManage: boolean;
  /** Passes a message to screen readers. */
  readonly onAnnounce: (message: string) => void;
}

/** Shows the nodes of one replica set as a drawing and as tables, and lets the user act on them. */
export function TopologyPanel({ live, allNodes, canManage, onAnnounce }: Props) {
  const { snapshot } = live;
  const managedTopology = canManage && snapshot !== null ? snapshot.topology : null;
  const { localNodes, updateLocalNodes } = useLocalNodes(managedTopology);
  const { actions, problem } = useNodeActions(onAnnounce, updateLocalNodes);
  const deviating = {
    package: findDeviatingNodes(allNodes, 'packageVersion'),
    declaration: findDeviatingNodes(allNodes, 'declarationHash'),
  };

  return (
    <section class="panel topology" aria-labelledby="topology-title">
      <div class="topology-heading">
        <h2 id="topology-title" tabIndex={-1}>
          Topology{snapshot?.topology.shard != null && ` of ${snapshot.topology.shard}`}
        </h2>
        {snapshot?.topology.leader === null && (
          <NoLeaderNotice topology={snapshot.topology} leaderlessSince={findLeaderlessStart(live)} />
        )}
      </div>
      {snapshot === null ? (
        <TopologyPlaceholder link={live.link} />
      ) : (
        <>
          <TopologyDrawing topology={snapshot.topology} />
          <NodeTable
            snapshot={snapshot}
            deviating={deviating}
            localNodes={localNodes}
            canManage={canManage}
            actions={actions}
          />
          {/* Notices come after the table, so that they do not move its buttons. */}
          {problem !== null && (
            <p class="problem" role="alert">
              {problem}
            </p>
          )}
          {listHealthNotices([snapshot.topology]).map(({ label, explanation, isSevere }) => (
            <p key={label} class={isSevere ? 'notice health severe' : 'notice health'}>
              {explanation}
            </p>
          ))}
          <DeviationNotice deviating={deviating} />
          <StreamTable topology={snapshot.topology} />
          <ArchiveLine archive={snapshot.topology.archive} />
        </>
      )}
    </section>
  );
}

/** Shows the age of the continuous backup. An archive that is behind has a warning instead. */
function ArchiveLine({ archive }: { archive: ArchiveState | null }) {
  if (archive === null || isArchiveBehind(archive)) return null;
  return <p class="notice muted">{describeArchive(archive)}</p>;
}

/** Fills the panel while there is no snapshot. `link` is the state of the connection to the gateway. */
function TopologyPlaceholder({ link }: { link: LiveState['link'] }) {
  if (link === 'forbidden') return <p class="muted">No permission to view the nodes.</p>;
  return <div class="placeholder drawing" aria-hidden="true" />;
}

const successPhrases: Readonly<Record<NodeProcessAction, string>> = {
  kill: 'was killed',
  freeze: 'was frozen',
  resume: 'was resumed',
  start: 'was started',
};

/** Returns the handlers for the buttons of the node table, and in `problem` why the last action has failed, or null. */
function useNodeActions(
  onSuccess: (message: string) => void,
  updateLocalNodes: (nodes: readonly LocalNodeInfo[]) => void,
) {
  const [isBusy, setIsBusy] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);

  async function runAndReport(request: () => Promise<string>): Promise<void> {
    setIsBusy(true);
    setProblem(null);
    try {
      const successMessage = await request();
      onSuccess(successMessage);
    } catch (error) {
      setProblem(describeActionFailure(error));
    } finally {
      setIsBusy(false);
    }
  }

  function makeLeader(nodeName: string): void {
    void runAndReport(async () => {
      await queryGateway(TransferLeadership, { to: nodeName });
      return `Leadership was transferred to ${nodeName}`;
    });
  }

  function controlProcess(nodeName: string, action: NodeProcessAction): void {
    void runAndReport(async () => {
      const nodes = await actOnNode(nodeName, action);
      updateLocalNodes(nodes);
      return `${nodeName} ${successPhrases[action]}`;
    });
  }

  const actions: NodeActions = { isBusy, makeLeader, controlProcess };
  return { actions, problem };
}

function describeActionFailure(error: unknown): string {
  // An operator needs the details of an outage.
  if (error instanceof ApiError)
    return error.code === 'CLUSTER_UNAVAILABLE' ? `${error.message}.` : describeError(error);
  return String(error).replace(/^Error: /, '');
}

import { useState } from 'preact/hooks';
import { actOnNode, type LocalAction } from '../../api/local-nodes.js';
import { query } from '../../api/query.js';
import { type NodeState, TransferLeadership } from '../../graphql/operations.js';
import { ApiError } from '../../graphql/response.js';
import { leaderlessSince, type LiveState, type ShardSnapshot } from '../../state/live-state.js';
import { describeError, listHealthNotices } from '../../state/messages.js';
import { deviatingNodes } from '../../state/releases.js';
import { useLocalNodes } from '../hooks.js';
import { Deviations, NodeTable } from './node-table.js';
import { StreamTable } from './stream-table.js';
import { TopologyDrawing } from './topology-drawing.js';

interface Props {
  readonly live: LiveState<ShardSnapshot>;
  /** Of all shards. */
  readonly allNodes: readonly NodeState[];
  readonly canManage: boolean;
  readonly onAnnounce: (message: string) => void;
}

const done: Readonly<Record<LocalAction, string>> = {
  kill: 'was killed',
  freeze: 'was frozen',
  resume: 'was resumed',
  start: 'was started',
};

export function TopologyPanel({ live, allNodes, canManage, onAnnounce }: Props) {
  const { snapshot } = live;
  const [busy, setBusy] = useState<string | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const [localNodes, setLocalNodes] = useLocalNodes(canManage ? (snapshot?.topology ?? null) : null);
  const deviating = {
    package: deviatingNodes(allNodes, 'packageVersion'),
    declaration: deviatingNodes(allNodes, 'declarationHash'),
  };

  async function run(name: string, action: () => Promise<string>): Promise<void> {
    setBusy(name);
    setProblem(null);
    try {
      onAnnounce(await action());
    } catch (error) {
      setProblem(error instanceof ApiError ? describeError(error) : String(error).replace(/^Error: /, ''));
    } finally {
      setBusy(null);
    }
  }

  const makeLeader = (to: string) =>
    run(to, async () => {
      await query(TransferLeadership, { to });
      return `Leadership was transferred to ${to}`;
    });
  const act = (name: string, action: LocalAction) =>
    run(name, async () => {
      setLocalNodes(await actOnNode(name, action));
      return `${name} ${done[action]}`;
    });

  return (
    <section class="panel topology" aria-labelledby="topology-title">
      <h2 id="topology-title" tabIndex={-1}>
        Topology{snapshot?.topology.shard != null && ` of ${snapshot.topology.shard}`}
      </h2>
      {snapshot === null ? (
        live.link === 'forbidden' ? (
          <p class="muted">No permission to view the nodes.</p>
        ) : (
          <div class="placeholder drawing" aria-hidden="true" />
        )
      ) : (
        <>
          <TopologyDrawing topology={snapshot.topology} leaderlessSince={leaderlessSince(live)} />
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
          <NodeTable
            snapshot={snapshot}
            deviating={deviating}
            localNodes={localNodes}
            canManage={canManage}
            busy={busy}
            onMakeLeader={(to) => void makeLeader(to)}
            onAct={(name, action) => void act(name, action)}
          />
          <Deviations deviating={deviating} />
          <StreamTable topology={snapshot.topology} />
        </>
      )}
    </section>
  );
}

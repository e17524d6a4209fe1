import type { NodeProcessAction, LocalNodeInfo } from '../../api/local-nodes.js';
import type { NodeState } from '../../graphql/operations.js';
import { formatTime, formatUptime } from '../../state/format.js';
import type { ShardSnapshot } from '../../state/shard-state.js';
import { describeLeaderRoute, describeNodeRole, sicknessLabels } from '../../state/messages.js';
import { Button } from '../button.js';

/** What the buttons of the table do. */
export interface NodeActions {
  /** True while an action is in flight. All buttons are disabled then. */
  readonly isBusy: boolean;
  readonly makeLeader: (nodeName: string) => void;
  readonly controlProcess: (nodeName: string, action: NodeProcessAction) => void;
}

/** The names of the nodes, across all shards, that differ from most other nodes. */
interface DeviatingNodes {
  /** The nodes that run another version of the gateway's package. */
  readonly package: readonly string[];
  /** The nodes that have another declaration of the spaces. */
  readonly declaration: readonly string[];
}

interface Props {
  readonly snapshot: ShardSnapshot;
  readonly deviating: DeviatingNodes;
  /** True if the user may transfer the leadership. */
  readonly canManage: boolean;
  /** The processes of the nodes, if `npm start` runs them on a developer's machine. Otherwise null. */
  readonly localNodes: readonly LocalNodeInfo[] | null;
  readonly actions: NodeActions;
}

/** Lists the nodes of one replica set, with buttons to transfer the leadership and to control local processes. */
export function NodeTable({ snapshot, deviating, canManage, localNodes, actions }: Props) {
  const { nodes, leader } = snapshot.topology;
  const canTransferLeadership = canManage && leader !== null;
  return (
    <div class="scroll">
      <table class="nodes">
        <caption class="visually-hidden">Nodes</caption>
        <thead>
          <tr>
            <th scope="col">Node</th>
            <th scope="col">State</th>
            <th scope="col">Version</th>
            <th scope="col">Package</th>
            <th scope="col">Uptime</th>
            <th scope="col">
              <span class="visually-hidden">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {nodes.map((node) => (
            <NodeRow
              key={node.name}
              node={node}
              now={snapshot.at}
              processState={localNodes?.find(({ name }) => name === node.name)?.state}
              canMakeLeader={canTransferLeadership && isHealthyFollower(node)}
              deviating={deviating}
              actions={actions}
            />
          ))}
        </tbody>
      </table>
    </div>
  );
}

const isHealthyFollower = (node: NodeState): boolean =>
  node.reachable && !node.writable && node.health?.sickness == null;

/** Names all deviating nodes. The table cannot mark them all, because it shows only one shard. */
export function DeviationNotice({ deviating }: { deviating: DeviatingNodes }) {
  const sentences = [];
  for (const aspect of ['package', 'declaration'] as const) {
    const nodeNames = deviating[aspect];
    if (nodeNames.length > 0) sentences.push(`The ${aspect} differs on ${nodeNames.join(', ')}.`);
  }
  return sentences.length === 0 ? null : <p class="notice deviations">{sentences.join(' ')}</p>;
}

interface NodeRowProps {
  readonly node: NodeState;
  /** The time of the snapshot, in ISO 8601. */
  readonly now: string;
  /** The state of the node's process. Undefined unless the node runs locally. */
  readonly processState: LocalNodeInfo['state'] | undefined;
  readonly canMakeLeader: boolean;
  readonly deviating: DeviatingNodes;
  readonly actions: NodeActions;
}

function NodeRow(props: NodeRowProps) {
  const { node, deviating } = props;
  const { name, uri, version, uptimeSeconds } = node;
  const roleClass = node.writable ? 'leader' : node.role.toLowerCase();
  // Tarantool reports a version such as `3.2.1-0-g219c4de1a`.
  const versionWithoutBuild = version?.split('-')[0];
  const markIfDeviating = (value: string | null, deviatingNames: readonly string[]) =>
    deviatingNames.includes(name) ? <mark>≠ {value ?? 'none'}</mark> : value;

  return (
    <tr class={roleClass} data-testid={`node-${name}`}>
      <th scope="row">
        {name} <span class="muted">{uri}</span>
      </th>
      <StateCell {...props} />
      <td class="version">{versionWithoutBuild ?? '–'}</td>
      <td class="package">
        {markIfDeviating(node.packageVersion, deviating.package) ?? '–'}{' '}
        <span class="muted" title="Hash of the declared spaces">
          {markIfDeviating(node.declarationHash, deviating.declaration)}
        </span>
      </td>
      <td class="uptime">{uptimeSeconds === null ? '–' : formatUptime(uptimeSeconds)}</td>
      <ActionsCell {...props} />
    </tr>
  );
}

/** Shows the role of a node. Warns if the node is unhealthy, or if the gateway reaches it only `via` another node. */
function StateCell({ node, now, processState }: NodeRowProps) {
  const sickness = node.health?.sickness;
  return (
    <td>
      <span class="role">{describeNodeRole(node)}</span>{' '}
      <span class="muted">{processState === 'frozen' ? 'frozen' : describeAvailability(node, now)}</span>
      {sickness != null && <mark class="ailment">{sicknessLabels[sickness.reason]}</mark>}
      {node.via !== null && <mark class="ailment">{describeLeaderRoute(node.via)}</mark>}
    </td>
  );
}

function describeAvailability(node: NodeState, now: string): string {
  const { reachable, readOnlyReason, lastSeenAt, writable, health } = node;
  if (!reachable) {
    return lastSeenAt === null ? 'never reached' : `last seen ${formatTime(lastSeenAt, now)}`;
  }
  if (writable) return health?.sickness == null ? 'writable' : 'writes are slow or fail';
  return readOnlyReason === null ? '' : `read-only: ${readOnlyReason}`;
}

const actionsByProcessState: Readonly<Record<LocalNodeInfo['state'], readonly NodeProcessAction[]>> = {
  running: ['freeze', 'kill'],
  frozen: ['resume', 'kill'],
  ended: ['start'],
};

const actionLabels = { freeze: 'Freeze', resume: 'Resume', kill: 'Kill', start: 'Start' };

/** An action puts another button under the pointer, such as Kill in place of Start. The second click of a double click is not meant for it. */
function ignoreRepeatedClick(event: MouseEvent): void {
  if (event.detail > 1) event.stopPropagation();
}

/** A held key would likewise press each button that gets the focus. */
function ignoreRepeatedKey(event: KeyboardEvent): void {
  if (event.repeat && event.key === 'Enter') event.preventDefault();
}

function ActionsCell({ node: { name }, processState, canMakeLeader, actions }: NodeRowProps) {
  return (
    <td class="actions" onClickCapture={ignoreRepeatedClick} onKeyDownCapture={ignoreRepeatedKey}>
      {canMakeLeader && (
        <Button kind="small" isDisabled={actions.isBusy} onPress={() => actions.makeLeader(name)}>
          Make leader<span class="visually-hidden"> {name}</span>
        </Button>
      )}
      {processState !== undefined &&
        actionsByProcessState[processState].map((action) => (
          <Button
            key={action}
            kind={action === 'kill' ? 'small danger' : 'small'}
            isDisabled={actions.isBusy}
            onPress={() => actions.controlProcess(name, action)}
          >
            {actionLabels[action]}
            <span class="visually-hidden"> {name}</span>
          </Button>
        ))}
    </td>
  );
}

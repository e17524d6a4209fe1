import type { LocalAction, LocalNode } from '../../api/local-nodes.js';
import type { NodeState } from '../../graphql/operations.js';
import { formatTime, formatUptime } from '../../state/format.js';
import type { ShardSnapshot } from '../../state/live-state.js';
import { describeWay, roleOf, sicknessLabels } from '../../state/messages.js';
import { Button } from '../button.js';

interface Actions {
  /** The node with an action in progress. */
  readonly busy: string | null;
  readonly onMakeLeader: (to: string) => void;
  readonly onAct: (name: string, action: LocalAction) => void;
}

/** The names of the nodes of all shards that differ from most others. */
interface Deviating {
  readonly deviating: Readonly<Record<'package' | 'declaration', readonly string[]>>;
}

interface Props extends Actions, Deviating {
  readonly snapshot: ShardSnapshot;
  readonly canManage: boolean;
  readonly localNodes: readonly LocalNode[] | null;
}

export function NodeTable({ snapshot: { topology, at }, localNodes, canManage, ...rest }: Props) {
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
          {topology.nodes.map((node) => {
            const local = localNodes?.find(({ name }) => name === node.name) ?? null;
            const isHealthyFollower = node.reachable && !node.writable && node.health?.sickness == null;
            const canLead = canManage && topology.leader !== null && isHealthyFollower;
            return <Row key={node.name} node={node} now={at} local={local} canLead={canLead} {...rest} />;
          })}
        </tbody>
      </table>
    </div>
  );
}

/** Names the nodes that differ, which can be in another shard than the shown one. */
export function Deviations({ deviating }: Deviating) {
  const texts = Object.entries(deviating).flatMap(([what, names]) =>
    names.length === 0 ? [] : `Another ${what} is on ${names.join(', ')}.`,
  );
  return texts.length === 0 ? null : <p class="notice deviations">{texts.join(' ')}</p>;
}

interface RowProps extends Actions, Deviating {
  readonly node: NodeState;
  readonly local: LocalNode | null;
  readonly now: string;
  readonly canLead: boolean;
}

function Row({ node, now, local, canLead, deviating, busy, onMakeLeader, onAct }: RowProps) {
  const { name, uri, version, uptimeSeconds, writable, via } = node;
  const sickness = node.health?.sickness;
  const marked = (names: readonly string[], value: string | null) =>
    names.includes(name) ? <mark>≠ {value ?? 'none'}</mark> : value;
  const kind = writable ? 'leader' : node.role.toLowerCase();
  return (
    <tr class={kind} data-testid={`node-${name}`}>
      <th scope="row">
        {name} <span class="muted">{uri}</span>
      </th>
      <td>
        <span class="role">{roleOf(node)}</span>{' '}
        <span class="muted">{local?.state === 'frozen' ? 'frozen' : detailOf(node, now)}</span>
        {sickness != null && <mark class="ailment">{sicknessLabels[sickness.reason]}</mark>}
        {via !== null && <mark class="ailment">{describeWay(via)}</mark>}
      </td>
      <td class="version">{version?.split('-')[0] ?? '–'}</td>
      <td class="package">
        {marked(deviating.package, node.packageVersion) ?? '–'}{' '}
        <span class="muted" title="Hash of the declared spaces">
          {marked(deviating.declaration, node.declarationHash)}
        </span>
      </td>
      <td class="uptime">{uptimeSeconds === null ? '–' : formatUptime(uptimeSeconds)}</td>
      <td class="actions">
        {canLead && (
          <Button kind="small" isDisabled={busy !== null} onPress={() => onMakeLeader(name)}>
            Make leader<span class="visually-hidden"> {name}</span>
          </Button>
        )}
        {local !== null &&
          actionsOf[local.state].map(([action, label]) => (
            <Button
              key={action}
              kind={action === 'kill' ? 'small danger' : 'small'}
              isDisabled={busy !== null}
              onPress={() => onAct(name, action)}
            >
              {label}
              <span class="visually-hidden"> {name}</span>
            </Button>
          ))}
      </td>
    </tr>
  );
}

const actionsOf: Readonly<Record<LocalNode['state'], readonly (readonly [LocalAction, string])[]>> = {
  running: [
    ['freeze', 'Freeze'],
    ['kill', 'Kill'],
  ],
  frozen: [
    ['resume', 'Resume'],
    ['kill', 'Kill'],
  ],
  ended: [['start', 'Start']],
};

function detailOf(node: NodeState, now: string): string {
  const { reachable, readOnlyReason, lastSeenAt, writable, health } = node;
  if (!reachable) {
    return lastSeenAt === null ? 'never reached' : `last seen ${formatTime(lastSeenAt, now)}`;
  }
  if (writable) return health?.sickness == null ? 'writable' : 'writes are slow or fail';
  return readOnlyReason === null ? '' : `read-only: ${readOnlyReason}`;
}

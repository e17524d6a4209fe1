import type { NodeState, TopologyState } from '../../graphql/operations.js';
import { formatDuration, formatLag } from '../../state/format.js';
import { describeTopology, hasQuorum, roleOf, shorten } from '../../state/messages.js';
import {
  type Canvas,
  type Point,
  type Stream,
  layOutStreams,
  canvasFor,
  layOutNodes,
} from '../../state/topology-layout.js';
import { useMedia, useNow } from '../hooks.js';

interface Props {
  readonly topology: TopologyState;
  readonly leaderlessSince: number | null;
}

export function TopologyDrawing({ topology, leaderlessSince }: Props) {
  const { nodes } = topology;
  const canvas = canvasFor(nodes.length, useMedia('(max-width: 640px)') ? 'narrow' : 'wide');
  const centres = layOutNodes(nodes.length, canvas);
  const streams = layOutStreams(topology, canvas);
  return (
    <svg
      class="drawing"
      viewBox={`0 0 ${canvas.width} ${canvas.height}`}
      role="img"
      aria-label={describeTopology(topology)}
      data-testid="drawing"
    >
      <defs>
        {['follows', 'broken', 'other', 'unknown', 'leading'].map((kind) => (
          <marker key={kind} id={`tip-${kind}`} class={`tip ${kind}`} {...tip}>
            <path d="M0 0 8 4 0 8Z" />
          </marker>
        ))}
      </defs>
      {streams.map((stream) => (
        <Arrow key={`${stream.from} ${stream.to}`} stream={stream} />
      ))}
      {streams.map((stream) => (
        <Lag key={`${stream.from} ${stream.to}`} stream={stream} />
      ))}
      {nodes.map((node, index) => {
        const centre = centres[index];
        return centre && <Node key={node.name} node={node} centre={centre} canvas={canvas} />;
      })}
      {topology.leader === null && (
        <NoLeaderNotice canvas={canvas} topology={topology} since={leaderlessSince} />
      )}
    </svg>
  );
}

const tip = {
  viewBox: '0 0 8 8',
  refX: 7,
  refY: 4,
  markerWidth: 7,
  markerHeight: 7,
  markerUnits: 'userSpaceOnUse',
  orient: 'auto',
} as const;

function Arrow({ stream: { from, to, start, end, state, isFromLeader, isMinor } }: { stream: Stream }) {
  const kind = isFromLeader && state === 'follows' ? 'leading' : state;
  const line = { x1: start.x, y1: start.y, x2: end.x, y2: end.y };
  return (
    <line
      class={`stream ${kind} ${isMinor ? 'minor' : ''}`}
      data-from={from}
      data-to={to}
      {...line}
      marker-end={`url(#tip-${kind})`}
    />
  );
}

function Lag({ stream: { label, state, lag, isFromLeader } }: { stream: Stream }) {
  const text =
    lag === null ? { follows: '', broken: 'broken', other: 'joining', unknown: '' }[state] : formatLag(lag);
  if (text === '' || label === null) return null;
  return (
    <text
      class={`lag ${state} ${isFromLeader ? 'leading' : ''}`}
      x={label.x}
      y={label.y + 4}
      text-anchor="middle"
    >
      {text}
    </text>
  );
}

/** Narrower nodes show only the role. */
const minWidthForTerm = 130;

function Node({ node, centre, canvas }: { node: NodeState; centre: Point; canvas: Canvas }) {
  const { nodeWidth: width, nodeHeight: height } = canvas;
  const kind = node.writable ? 'leader' : node.role.toLowerCase();
  const isSick = node.health?.sickness != null;
  const isWide = width >= minWidthForTerm;
  return (
    <g
      class={isSick ? `node ${kind} sick` : `node ${kind}`}
      data-node={node.name}
      data-role={node.role}
      transform={`translate(${centre.x - width / 2} ${centre.y - height / 2})`}
    >
      <title>{`${node.name}, ${node.uri}`}</title>
      <rect width={width} height={height} rx="10" />
      <text class="name" x={width / 2} y={height / 2 - 5} text-anchor="middle">
        {shorten(node.name, canvas.nameLength)}
      </text>
      <text class="role" x={width / 2} y={height / 2 + 16} text-anchor="middle">
        {describe(node, isWide)}
      </text>
    </g>
  );
}

function describe(node: NodeState, isWide: boolean): string {
  const role = node.role === 'LEADER' && !node.writable ? 'Elected' : roleOf(node);
  if (node.health?.sickness != null) return isWide ? `${role} · sick` : 'Sick';
  return node.reachable && node.term !== null && isWide ? `${role} · term ${node.term}` : role;
}

function NoLeaderNotice({
  canvas,
  topology,
  since,
}: {
  canvas: Canvas;
  topology: TopologyState;
  since: number | null;
}) {
  const now = useNow(100);
  const isElecting = hasQuorum(topology);
  const [width, height] = [canvas.width > 500 ? 230 : 190, 58];
  return (
    <g
      class={`no-leader ${isElecting ? 'electing' : 'no-quorum'}`}
      data-testid="no-leader"
      transform={`translate(${canvas.width / 2 - width / 2} ${canvas.height / 2 - height / 2 + 14})`}
    >
      <rect width={width} height={height} rx="29" />
      <text class="status" x={width / 2} y="25" text-anchor="middle">
        {isElecting ? 'Election in progress' : 'Quorum lost'}
      </text>
      <text class="duration" x={width / 2} y="44" text-anchor="middle">
        {since === null ? 'no leader yet' : `no leader for ${formatDuration(now - since)}`}
      </text>
    </g>
  );
}

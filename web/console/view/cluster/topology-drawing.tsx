import type { NodeState, TopologyState } from '../../graphql/operations.js';
import { formatLag } from '../../state/format.js';
import { describeNodeRole } from '../../state/messages.js';
import { truncateMiddle } from '../../state/truncate-middle.js';
import {
  type Canvas,
  type Point,
  type StreamArrowLayout,
  layOutStreams,
  chooseCanvas,
  layOutNodes,
} from '../../state/topology-layout.js';
import { useMediaQuery } from '../hooks.js';

/** Draws one replica set: a box for each node, and an arrow for each replication stream from one node to another. */
export function TopologyDrawing({ topology }: { readonly topology: TopologyState }) {
  const { nodes } = topology;
  const isNarrowScreen = useMediaQuery('(max-width: 640px)');
  const canvas = chooseCanvas(nodes.length, isNarrowScreen ? 'narrow' : 'wide');
  const centers = layOutNodes(nodes.length, canvas);
  const streams = layOutStreams(topology, canvas);

  return (
    <svg
      class="drawing"
      viewBox={`0 0 ${canvas.width} ${canvas.height}`}
      role="img"
      aria-label={describeTopology(topology)}
      data-testid="drawing"
    >
      <ArrowheadMarkers />
      {streams.map((stream) => (
        <StreamArrow key={`${stream.from} ${stream.to}`} stream={stream} />
      ))}
      {streams.map((stream) => (
        <StreamLabel key={`${stream.from} ${stream.to}`} stream={stream} />
      ))}
      {nodes.map((node, index) => {
        const center = centers[index];
        return center && <NodeBox key={node.name} node={node} center={center} canvas={canvas} />;
      })}
    </svg>
  );
}

/** The CSS classes of arrows: the state of the stream (`follows` means healthy), or `leading` for a healthy stream from the leader. */
const arrowKinds = ['follows', 'broken', 'other', 'unknown', 'leading'];

/** Defines an arrowhead for each kind of arrow, because an SVG marker does not inherit the color of its line. */
function ArrowheadMarkers() {
  return (
    <defs>
      {arrowKinds.map((kind) => (
        <marker
          key={kind}
          id={`tip-${kind}`}
          class={`tip ${kind}`}
          viewBox="0 0 8 8"
          refX={7}
          refY={4}
          markerWidth={7}
          markerHeight={7}
          markerUnits="userSpaceOnUse"
          orient="auto"
        >
          <path d="M0 0 8 4 0 8Z" />
        </marker>
      ))}
    </defs>
  );
}

function StreamArrow({ stream }: { stream: StreamArrowLayout }) {
  const { from, to, start, end, state, isFromLeader, isMinor } = stream;
  const kind = isFromLeader && state === 'follows' ? 'leading' : state;
  return (
    <line
      class={`stream ${kind} ${isMinor ? 'minor' : ''}`}
      data-from={from}
      data-to={to}
      x1={start.x}
      y1={start.y}
      x2={end.x}
      y2={end.y}
      marker-end={`url(#tip-${kind})`}
    />
  );
}

const streamStateLabels = { follows: '', broken: 'broken', other: 'joining', unknown: '' };

/** The distance in pixels from the center of a label or a box down to the baseline of each text. */
const baselineOffsets = { streamLabel: 4, nodeName: -5, nodeRole: 16 };

/** Labels an arrow with the replication lag, or else with the state of the stream, if the layout has room for a label. */
function StreamLabel({ stream }: { stream: StreamArrowLayout }) {
  const { label: position, state, lag, isFromLeader } = stream;
  const text = lag === null ? streamStateLabels[state] : formatLag(lag);
  if (text === '' || position === null) return null;

  return (
    <text
      class={`lag ${state} ${isFromLeader ? 'leading' : ''}`}
      x={position.x}
      y={position.y + baselineOffsets.streamLabel}
      text-anchor="middle"
    >
      {text}
    </text>
  );
}

function NodeBox({ node, center, canvas }: { node: NodeState; center: Point; canvas: Canvas }) {
  const { nodeWidth: width, nodeHeight: height } = canvas;
  const left = center.x - width / 2;
  const top = center.y - height / 2;
  const roleClass = node.writable ? 'leader' : node.role.toLowerCase();

  return (
    <g
      class={isSick(node) ? `node ${roleClass} sick` : `node ${roleClass}`}
      data-node={node.name}
      data-role={node.role}
      transform={`translate(${left} ${top})`}
    >
      <title>{`${node.name}, ${node.uri}`}</title>
      <rect width={width} height={height} rx="10" />
      <text class="name" x={width / 2} y={height / 2 + baselineOffsets.nodeName} text-anchor="middle">
        {truncateMiddle(node.name, canvas.nameLength)}
      </text>
      <text class="role" x={width / 2} y={height / 2 + baselineOffsets.nodeRole} text-anchor="middle">
        {formatNodeCaption(node, width)}
      </text>
    </g>
  );
}

/** True if the node reports a health problem. */
const isSick = (node: NodeState): boolean => node.health?.sickness != null;

/** The width in pixels that a box needs to show the election term or the health beside the role. */
const minWidthForDetails = 130;

function formatNodeCaption(node: NodeState, boxWidth: number): string {
  const hasRoomForDetails = boxWidth >= minWidthForDetails;
  // The full description, "Elected, not writable yet", is too long for a box.
  const isReadOnlyLeader = node.role === 'LEADER' && !node.writable;
  const role = isReadOnlyLeader ? 'Elected' : describeNodeRole(node);
  if (isSick(node)) return hasRoomForDetails ? `${role} · sick` : 'Sick';

  const isTermKnown = node.reachable && node.term !== null;
  return isTermKnown && hasRoomForDetails ? `${role} · term ${node.term}` : role;
}

/** Returns the text alternative of the drawing of a replica set. */
function describeTopology({ term, nodes }: TopologyState): string {
  const roles = nodes.map((node) => `${node.name}: ${describeNodeRole(node).toLowerCase()}`);
  return `Term ${term}. ${roles.join('. ')}. Details are in the tables below.`;
}

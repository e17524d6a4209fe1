import type { NodeState, StreamState, TopologyState } from '../graphql/operations.js';

/** Size of the drawing and of the nodes in it. */
export interface Canvas {
  readonly width: number;
  readonly height: number;
  readonly nodeWidth: number;
  readonly nodeHeight: number;
  /** Maximum characters of a node name. */
  readonly nameLength: number;
  /** Possible label positions along an arrow, from 0 to 1, best first; empty if there is no room for labels. */
  readonly labelAt: readonly number[];
}

/** Up to this number of nodes, every stream has a label and no arrows cross. */
const maxFewNodes = 3;

export function canvasFor(count: number, screen: 'wide' | 'narrow'): Canvas {
  const isFew = count <= maxFewNodes;
  if (screen === 'wide') {
    return isFew
      ? { width: 720, height: 330, nodeWidth: 168, nodeHeight: 66, nameLength: 17, labelAt: [0.5] }
      : {
          width: 720,
          height: 430,
          nodeWidth: 140,
          nodeHeight: 58,
          nameLength: 13,
          labelAt: [0.38, 0.5, 0.62],
        };
  }
  return isFew
    ? { width: 340, height: 350, nodeWidth: 100, nodeHeight: 60, nameLength: 11, labelAt: [0.5] }
    : { width: 340, height: 420, nodeWidth: 96, nodeHeight: 54, nameLength: 11, labelAt: [] };
}

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** Replication from one node to another, drawn as an arrow. */
export interface Stream {
  readonly from: string;
  readonly to: string;
  readonly start: Point;
  readonly end: Point;
  /** Centre of the lag label; null if there is no room. */
  readonly label: Point | null;
  readonly state: 'follows' | 'broken' | 'other' | 'unknown';
  readonly isFromLeader: boolean;
  /** Drawn faintly and without a label, to keep drawings of many nodes readable. */
  readonly isMinor: boolean;
  readonly lag: number | null;
}

/** Centres of the nodes on an ellipse, in configuration order, the first at the top. Pure. */
export function layOutNodes(count: number, canvas: Canvas): readonly Point[] {
  const centre = { x: canvas.width / 2, y: canvas.height / 2 };
  if (count === 1) return [centre];
  const rx = (canvas.width - canvas.nodeWidth) / 2 - 2;
  const ry = (canvas.height - canvas.nodeHeight) / 2 - 2;
  const raw = Array.from({ length: count }, (_, index) => {
    const angle = (index / count) * 2 * Math.PI - Math.PI / 2;
    return { x: Math.cos(angle), y: Math.sin(angle) };
  });
  // The points of an odd number of nodes do not reach all edges: stretch them to fill the canvas.
  const [left, right] = [Math.min(...raw.map(({ x }) => x)), Math.max(...raw.map(({ x }) => x))];
  const [top, bottom] = [Math.min(...raw.map(({ y }) => y)), Math.max(...raw.map(({ y }) => y))];
  return raw.map(({ x, y }) => ({
    x: centre.x + rx * scale(x, left, right),
    y: centre.y + ry * scale(y, top, bottom),
  }));
}

/** Both directions between each pair of nodes. Pure. */
export function layOutStreams(topology: TopologyState, canvas: Canvas): readonly Stream[] {
  const centres = layOutNodes(topology.nodes.length, canvas);
  const labels: Point[] = [];
  const isFree = (label: Point) =>
    centres.every((centre) => areApart(centre, label, canvas)) &&
    labels.every((other) => areApart(other, label, { nodeWidth: labelWidth, nodeHeight: labelHeight }));
  return topology.nodes.flatMap((from, i) =>
    topology.nodes.flatMap((to, j) => {
      const [a, b] = [centres[i], centres[j]];
      if (i === j || a === undefined || b === undefined) return [];
      const { state, lag } = streamBetween(from, to);
      const isFromLeader = topology.leader?.name === from.name;
      const isMinor = topology.nodes.length > maxFewNodes && !isFromLeader;
      const { start, end, at } = arrow(a, b, canvas);
      const isLong = Math.hypot(end.x - start.x, end.y - start.y) > labelWidth + 16;
      const label = isMinor || !isLong ? null : (canvas.labelAt.map(at).find(isFree) ?? null);
      if (label !== null) labels.push(label);
      return [{ from: from.name, to: to.name, start, end, label, state, lag, isFromLeader, isMinor }];
    }),
  );
}

/** Fits `123 ms`. */
const labelWidth = 54;
const labelHeight = 16;

/** True if a label does not overlap a box of this size. Points are centres. */
const areApart = (box: Point, label: Point, size: Pick<Canvas, 'nodeWidth' | 'nodeHeight'>): boolean =>
  Math.abs(box.x - label.x) >= (size.nodeWidth + labelWidth) / 2 ||
  Math.abs(box.y - label.y) >= (size.nodeHeight + labelHeight) / 2;

/** Uses the status that the receiver reports, or the sender's if the receiver is unreachable. */
function streamBetween(from: NodeState, to: NodeState): Pick<Stream, 'state' | 'lag'> {
  const received = to.replication.find(({ peer }) => peer === from.name)?.upstream ?? null;
  const sent = from.replication.find(({ peer }) => peer === to.name)?.downstream ?? null;
  const status = received ?? sent;
  return { state: stateOf(status), lag: status?.status === 'follow' ? (status.lagSeconds ?? null) : null };
}

export function stateOf(stream: StreamState | null): Stream['state'] {
  switch (stream?.status) {
    case undefined:
      return 'unknown';
    case 'follow':
      return 'follows';
    case 'stopped':
    case 'disconnected':
      return 'broken';
    default:
      return 'other';
  }
}

/** Half the distance between the two arrows of a pair. */
const arrowOffset = 6;
/** Between an arrow and a node. */
const gap = 7;

interface ArrowLayout extends Pick<Stream, 'start' | 'end'> {
  /** Position of a label beside the arrow, at a fraction of its length. */
  readonly at: (fraction: number) => Point;
}

/** Connects the edges of two nodes, to the right of the line between their centres. */
function arrow(a: Point, b: Point, canvas: Canvas): ArrowLayout {
  const length = Math.hypot(b.x - a.x, b.y - a.y);
  const along = { x: (b.x - a.x) / length, y: (b.y - a.y) / length };
  const right = { x: -along.y, y: along.x };
  const inset = toEdge(along, canvas);
  const at = (distance: number, sideways: number): Point => ({
    x: a.x + along.x * distance + right.x * sideways,
    y: a.y + along.y * distance + right.y * sideways,
  });
  // Labels are wider than high, so they need more distance from vertical arrows.
  const labelOffset = arrowOffset + 9 + Math.abs(right.x) * 16;
  return {
    start: at(inset + gap, arrowOffset),
    end: at(length - inset - gap, arrowOffset),
    at: (fraction) => at(length * fraction, labelOffset),
  };
}

/** Distance from the centre of a node to its edge in this direction. */
function toEdge({ x, y }: Point, { nodeWidth, nodeHeight }: Canvas): number {
  return Math.min(
    x === 0 ? Infinity : nodeWidth / 2 / Math.abs(x),
    y === 0 ? Infinity : nodeHeight / 2 / Math.abs(y),
  );
}

/** Maps `low` to -1 and `high` to 1; returns 0 if they are equal. */
function scale(value: number, low: number, high: number): number {
  return high - low < 1e-9 ? 0 : ((value - low) / (high - low)) * 2 - 1;
}

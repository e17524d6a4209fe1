import type { FieldDescription, RelationDescription, SpaceDescription } from '../../spaces.js';

/*
 * Lays out the diagram of relations: a box for each space, and an arrow for each reference field. Boxes stand in columns, each to the
 * left of the boxes that it refers to, unless there is no room for so many columns. An arrow reserves a lane in each column that it
 * passes, so that it crosses no box. A space is identified by `many`, its plural name. Lengths are in pixels.
 */

const minBoxWidth = 188;
const maxBoxWidth = 260;
export const titleHeight = 30;
export const lineHeight = 18;
const paddingBelowLines = 6;
const columnGap = 56;
/** How far an arrow within one column can reach into the gap on its right. */
const maxLoopWidth = 0.75 * columnGap;
const minColumnWidth = minBoxWidth + columnGap;
const verticalGap = 18;
/** The number of fields that a box shows. Keys and references are shown beyond that number too. */
const maxFieldsPerBox = 20;
/** The number of passes over the columns, which is enough for the order of their items to settle. */
const sweepCount = 8;

/** Something that takes room in a column: a box, or the lane of an arrow. */
interface Item {
  column: number;
  readonly height: number;
  /** The top edge. */
  y: number;
}

export interface SpaceBoxLayout extends Item {
  readonly space: SpaceDescription;
  /** The fields that have a line below the title. If the space has more fields, a last line counts them. */
  readonly fields: readonly FieldDescription[];
  /** The fields that have an arrow. */
  readonly references: readonly FieldDescription[];
}

/** A point at which an arrow touches an item. */
interface Port {
  readonly item: Item;
  /** The distance from the top of the item. */
  readonly offset: number;
}

/** The arrow for a reference `field` of the space `from`, which refers to the space `to`. */
export interface Arrow {
  readonly from: string;
  readonly field: string;
  readonly to: string;
  readonly onRemove: RelationDescription['onRemove'];
  /** The `d` attribute of an SVG path. */
  readonly path: string;
}

/** An arrow that has no coordinates yet, with the ports that it passes from start to end. */
interface Route extends Omit<Arrow, 'path'> {
  readonly ports: readonly Port[];
}

export const getLeftEdge = ({ column }: Item, boxWidth: number): number => column * (boxWidth + columnGap);

/** Returns the number of columns that fit into a width. With fewer than three columns, most arrows would run beside each other. */
export const countFittingColumns = (width: number): number =>
  Math.max(3, Math.floor((width + columnGap / 4) / minColumnWidth));

/**
 * Returns the positioned boxes and arrows, and the size of the diagram. With a `center`, the other spaces are its neighbors: only their
 * references to the center are shown.
 */
export function layOutRelations(
  spaces: readonly SpaceDescription[],
  maxColumns: number,
  center?: SpaceDescription,
) {
  const columns =
    center === undefined ? mergeColumns(assignColumns(spaces), maxColumns) : assignSides(spaces, center);
  const boxes = spaces.map((space) =>
    center === undefined || space === center
      ? createBox(space, columns)
      : createNeighborBox(space, columns, center),
  );
  const routes = boxes.flatMap((box) => createRoutes(box, boxes));

  // Parts that no arrow joins would drift apart in the sweeps, so each part is laid out alone, below the previous part.
  const connectedItems: Item[] = [];
  for (const part of splitIntoConnectedParts(routes)) {
    connectedItems.push(...positionConnectedItems(part, findFreeY(connectedItems)));
  }
  const unrelatedBoxes = boxes.filter((box) => !connectedItems.includes(box));
  positionUnrelatedBoxes(unrelatedBoxes, connectedItems, maxColumns);

  const allItems = [...connectedItems, ...unrelatedBoxes];
  // The boxes share the room of the unused columns, so that fewer names are shortened.
  const usedColumns = Math.max(...allItems.map(({ column }) => column)) + 1;
  const boxWidth = Math.min(maxBoxWidth, Math.floor((maxColumns * minColumnWidth) / usedColumns) - columnGap);
  return {
    boxWidth,
    boxes: boxes.toSorted((a, b) => a.column - b.column || a.y - b.y),
    arrows: routes.map(({ ports, ...arrow }): Arrow => ({ ...arrow, path: buildSvgPath(ports, boxWidth) })),
    width: Math.max(...allItems.map((item) => getLeftEdge(item, boxWidth))) + boxWidth + maxLoopWidth,
    height: Math.max(...allItems.map(({ y, height }) => y + height)),
  };
}

/** True if one space has a reference to another space. References of a space to itself do not count. */
export const refersTo = (from: SpaceDescription, to: SpaceDescription): boolean =>
  from !== to && from.fields.some(({ relation }) => relation?.many === to.many);

/** Returns the column of each space by its name. Two related spaces never share a column. In a cycle, one arrow points to the left. */
function assignColumns(spaces: readonly SpaceDescription[]): ReadonlyMap<string, number> {
  const columns = new Map<string, number>();
  const beforeFirstColumn = -1;

  /** Returns the column of a space. The first call assigns the column to the right of all spaces that refer to it. */
  function getOrAssignColumn(space: SpaceDescription): number {
    const assignedColumn = columns.get(space.many);
    if (assignedColumn !== undefined) return assignedColumn;

    // The provisional value ends the recursion if a cycle leads back to this space.
    columns.set(space.many, beforeFirstColumn);
    const referrers = spaces.filter((other) => refersTo(other, space));
    const column = Math.max(beforeFirstColumn, ...referrers.map(getOrAssignColumn)) + 1;
    columns.set(space.many, column);
    return column;
  }

  for (const space of spaces) getOrAssignColumn(space);

  // To shorten arrows, a space whose related spaces are all on its right moves next to the nearest of them.
  for (const space of spaces) {
    const relatedSpaces = spaces.filter((other) => refersTo(space, other) || refersTo(other, space));
    if (relatedSpaces.length === 0) continue;

    const leftmostRelatedColumn = Math.min(...relatedSpaces.map(getOrAssignColumn));
    if (leftmostRelatedColumn > getOrAssignColumn(space)) columns.set(space.many, leftmostRelatedColumn - 1);
  }
  return columns;
}

/** Returns the column of each space: on the right of `center` if the center refers to it, and otherwise on the left. */
function assignSides(
  spaces: readonly SpaceDescription[],
  center: SpaceDescription,
): ReadonlyMap<string, number> {
  const rightSide = spaces.filter((space) => refersTo(center, space));
  const leftSide = spaces.filter((space) => space !== center && !rightSide.includes(space));
  const columns = [leftSide, [center], rightSide].filter((column) => column.length > 0);
  return new Map(columns.flatMap((column, index) => column.map(({ many }) => [many, index] as const)));
}

/** Joins neighboring columns, so that there are at most `maxColumns`. Related spaces can then share a column. */
function mergeColumns(columns: ReadonlyMap<string, number>, maxColumns: number): ReadonlyMap<string, number> {
  const columnCount = Math.max(...columns.values()) + 1;
  if (columnCount <= maxColumns) return columns;
  return new Map(
    [...columns].map(([name, column]) => [name, Math.floor((column * maxColumns) / columnCount)]),
  );
}

/** Creates the box of a space. Its `y` is set later. */
function createBox(space: SpaceDescription, columns: ReadonlyMap<string, number>): SpaceBoxLayout {
  const references = space.fields.filter(({ relation }) => relation !== null && columns.has(relation.many));
  const fields = space.fields.filter(
    (field, index) => index < maxFieldsPerBox || field.isKey || references.includes(field),
  );
  const height = measureBox(space, fields);
  return { space, fields, references, column: columns.get(space.many) ?? 0, height, y: 0 };
}

/** Creates a small box, which has only the references to `center`. */
function createNeighborBox(
  space: SpaceDescription,
  columns: ReadonlyMap<string, number>,
  center: SpaceDescription,
): SpaceBoxLayout {
  const references = space.fields.filter(({ relation }) => relation?.many === center.many);
  const height = measureBox(space, references);
  return { space, fields: references, references, column: columns.get(space.many) ?? 0, height, y: 0 };
}

function measureBox(space: SpaceDescription, shownFields: readonly FieldDescription[]): number {
  const lineCount = shownFields.length < space.fields.length ? shownFields.length + 1 : shownFields.length;
  return titleHeight + lineCount * lineHeight + paddingBelowLines;
}

/** Creates a route for each reference of a box, from the middle of the reference's line to the middle of the target's title. */
function createRoutes(source: SpaceBoxLayout, boxes: readonly SpaceBoxLayout[]): readonly Route[] {
  return source.references.flatMap((field) => {
    const { name, relation } = field;
    const target = boxes.find(({ space }) => space.many === relation?.many);
    if (target === undefined || relation === null) return [];

    const lineIndex = source.fields.indexOf(field);
    const start = { item: source, offset: titleHeight + (lineIndex + 0.5) * lineHeight };
    const end = { item: target, offset: titleHeight / 2 };
    const ports = [start, ...createLanes(source.column, target.column), end];
    return [
      { from: source.space.many, field: name, to: target.space.many, onRemove: relation.onRemove, ports },
    ];
  });
}

/** Creates a lane in each column between two columns, and returns the ports of the lanes. */
function createLanes(fromColumn: number, toColumn: number): readonly Port[] {
  const step = Math.sign(toColumn - fromColumn);
  const ports: Port[] = [];
  for (let column = fromColumn + step; column !== toColumn; column += step) {
    ports.push({ item: { column, height: 0, y: 0 }, offset: 0 });
  }
  return ports;
}

const getPortY = ({ item, offset }: Port): number => item.y + offset;

function computeMean(values: readonly number[]): number {
  if (values.length === 0) return 0;
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

/** The part of an arrow between two consecutive ports. */
interface Segment {
  readonly from: Port;
  readonly to: Port;
}

function listSegments(ports: readonly Port[]): readonly Segment[] {
  return ports.flatMap((from, index) => {
    const to = ports[index + 1];
    return to === undefined ? [] : [{ from, to }];
  });
}

/** Returns the routes of each connected component of the diagram, the largest first. */
function splitIntoConnectedParts(routes: readonly Route[]): readonly (readonly Route[])[] {
  const parts: (readonly Route[])[] = [];
  for (const first of routes) {
    if (parts.some((part) => part.includes(first))) continue;

    // The loop also visits the spaces that are added to the set while it runs.
    const reached = new Set([first.from]);
    for (const name of reached) {
      for (const { from, to } of routes) {
        if (from === name) reached.add(to);
        if (to === name) reached.add(from);
      }
    }
    parts.push(routes.filter(({ from }) => reached.has(from)));
  }
  return parts.toSorted((a, b) => b.length - a.length);
}

const findFreeY = (items: readonly Item[]): number =>
  Math.max(0, ...items.map(({ y, height }) => y + height + 2 * verticalGap));

/** Sets `y` of all items that arrows touch, so that the arrows are as horizontal as possible. Returns these items. */
function positionConnectedItems(routes: readonly Route[], startY: number): readonly Item[] {
  const segments = routes.flatMap(({ ports }) => listSegments(ports));
  const allPorts = routes.flatMap(({ ports }) => ports);
  const items = [...new Set(allPorts.map(({ item }) => item))];
  const usedColumns = new Set(items.map(({ column }) => column));
  const leftToRight = [...usedColumns].toSorted((a, b) => a - b);

  // Each column adapts to its neighbors, in sweeps of alternating direction.
  for (let sweep = 0; sweep < sweepCount; sweep++) {
    const columns = sweep % 2 === 0 ? leftToRight : leftToRight.toReversed();
    for (const column of columns) {
      const columnItems = items.filter((item) => item.column === column);
      positionColumn(columnItems, segments);
    }
  }

  const top = Math.min(...items.map(({ y }) => y));
  for (const item of items) item.y = startY + Math.round(item.y - top);
  return items;
}

/** Returns the best `y` for an item. Each segment that touches the item would be horizontal at one `y`; the result is their mean. */
function computeIdealY(item: Item, segments: readonly Segment[]): number {
  const candidates: number[] = [];
  for (const { from, to } of segments) {
    if (from.item === to.item) continue;
    if (from.item === item) candidates.push(getPortY(to) - from.offset);
    if (to.item === item) candidates.push(getPortY(from) - to.offset);
  }
  return computeMean(candidates);
}

/** Sets `y` of the items of one column, close to their ideal positions but without overlaps. */
function positionColumn(items: readonly Item[], segments: readonly Segment[]): void {
  const placements = items.map((item) => {
    const idealY = computeIdealY(item, segments);
    return { item, idealY, idealCenter: idealY + item.height / 2 };
  });

  let nextFreeY = -Infinity;
  for (const { item, idealY } of placements.toSorted((a, b) => a.idealCenter - b.idealCenter)) {
    item.y = Math.max(nextFreeY, idealY);
    nextFreeY = item.y + item.height + verticalGap;
  }

  // Stacking has only pushed items down, so the whole column moves back up by the mean displacement.
  const displacement = computeMean(placements.map(({ item, idealY }) => item.y - idealY));
  for (const item of items) item.y -= displacement;
}

/** Sets `column` and `y` of the boxes without arrows. Each goes to the end of the shortest column below the connected items. */
function positionUnrelatedBoxes(
  boxes: readonly SpaceBoxLayout[],
  connectedItems: readonly Item[],
  columnCount: number,
): void {
  const top = findFreeY(connectedItems);
  const columnEnds = Array.from({ length: columnCount }, () => top);

  for (const box of boxes) {
    box.y = Math.min(...columnEnds);
    box.column = columnEnds.indexOf(box.y);
    columnEnds[box.column] = box.y + box.height + verticalGap;
  }
}

/** Returns a path of curves between the columns, joined by horizontal lines through the lanes. */
function buildSvgPath(ports: readonly Port[], boxWidth: number): string {
  const curves = listSegments(ports).map((segment) => buildCurve(segment, boxWidth));
  return `M${curves.join(' L')}`;
}

/** Returns the start point of a segment and its Bézier curve. A reference within one column is a loop on the right of its boxes. */
function buildCurve({ from, to }: Segment, boxWidth: number): string {
  const pointsLeft = to.item.column < from.item.column;
  const pointsRight = to.item.column > from.item.column;
  const isLoop = !pointsLeft && !pointsRight;

  const startX = getLeftEdge(from.item, boxWidth) + (pointsLeft ? 0 : boxWidth);
  const endX = getLeftEdge(to.item, boxWidth) + (pointsRight ? 0 : boxWidth);
  const startY = getPortY(from);
  const endY = getPortY(to);
  // A longer loop reaches further out, so that loops do not cover each other.
  const loopWidth = Math.min(maxLoopWidth, maxLoopWidth / 2 + Math.abs(endY - startY) / 10);
  // A curve reaches three quarters of the way to its control points.
  const controlX = isLoop ? startX + loopWidth / 0.75 : (startX + endX) / 2;
  return `${startX} ${startY} C${controlX} ${startY} ${controlX} ${endY} ${endX} ${endY}`;
}

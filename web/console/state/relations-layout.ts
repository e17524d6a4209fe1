import type { FieldDescription, SpaceDescription } from '../../spaces.js';

/*
 * Places spaces in columns, each to the left of those that it refers to. An arrow gets a lane of its own in each column that it
 * passes, so that it crosses no box. All functions are pure.
 */

export const boxWidth = 168;
export const titleHeight = 34;
export const lineHeight = 20;
const columnGap = 64;
const columnWidth = boxWidth + columnGap;
const gap = 18;
/** Enough for the order in the columns to settle. */
const sweeps = 8;

/** A box, or the lane of an arrow. */
interface Item {
  column: number;
  readonly height: number;
  y: number;
}

export interface Box extends Item {
  readonly space: SpaceDescription;
  /** One line each, below the title. */
  readonly references: readonly FieldDescription[];
}

/** Where an arrow touches an item, from its top. */
interface Port {
  readonly item: Item;
  readonly offset: number;
}

export interface Arrow {
  readonly from: string;
  readonly field: string;
  readonly to: string;
  /** For SVG. */
  readonly path: string;
}

export const leftOf = ({ column }: Item): number => column * columnWidth;

export function layOutRelations(spaces: readonly SpaceDescription[]) {
  const columns = columnsOf(spaces);
  const boxes = spaces.map((space): Box => {
    const references = space.fields.filter(({ relation }) => columns.has(relation?.many ?? ''));
    const height = titleHeight + references.length * lineHeight + (references.length > 0 ? 6 : 0);
    return { space, references, column: columns.get(space.many) ?? 0, height, y: 0 };
  });
  const routes = boxes.flatMap((from) =>
    from.references.flatMap(({ name, relation }, line) =>
      boxes
        .filter(({ space }) => space.many === relation?.many)
        .map((to) => ({
          from: from.space.many,
          field: name,
          to: to.space.many,
          ports: route(from, line, to),
        })),
    ),
  );
  const placed = arrange(routes.map(({ ports }) => ports));
  placeBelow(
    placed,
    boxes.filter((box) => !placed.includes(box)),
  );
  const all = [...placed, ...boxes];
  return {
    boxes: boxes.toSorted((a, b) => a.column - b.column || a.y - b.y),
    arrows: routes.map(({ ports, ...names }): Arrow => ({ ...names, path: pathOf(ports) })),
    width: Math.max(...all.map(leftOf)) + boxWidth + columnGap / 2,
    height: Math.max(...all.map(({ y, height }) => y + height)),
  };
}

const refers = (from: SpaceDescription, to: SpaceDescription): boolean =>
  from !== to && from.fields.some(({ relation }) => relation?.many === to.many);

/** Two related spaces never share a column. In a cycle, one arrow points to the left. */
function columnsOf(spaces: readonly SpaceDescription[]): ReadonlyMap<string, number> {
  const columns = new Map<string, number>();
  function columnOf(space: SpaceDescription): number {
    if (!columns.has(space.many)) {
      // A cycle ends here.
      columns.set(space.many, -1);
      const referrers = spaces.filter((other) => refers(other, space));
      columns.set(space.many, Math.max(-1, ...referrers.map(columnOf)) + 1);
    }
    return columns.get(space.many) ?? 0;
  }
  for (const space of spaces) columnOf(space);
  // A space with all its relations on the right moves next to them.
  for (const space of spaces) {
    const related = spaces.filter((other) => refers(space, other) || refers(other, space));
    const nearest = Math.min(...related.map(columnOf));
    if (related.length > 0 && nearest > columnOf(space)) columns.set(space.many, nearest - 1);
  }
  return columns;
}

/** From the line of the reference to the title of its target. */
function route(from: Box, line: number, to: Box): readonly Port[] {
  const distance = to.column - from.column;
  const lanes = Array.from({ length: Math.max(0, Math.abs(distance) - 1) }, (_, index) => ({
    item: { column: from.column + (index + 1) * Math.sign(distance), height: 0, y: 0 },
    offset: 0,
  }));
  const start = { item: from, offset: titleHeight + (line + 0.5) * lineHeight };
  return [start, ...lanes, { item: to, offset: titleHeight / 2 }];
}

const heightOf = ({ item, offset }: Port): number => item.y + offset;
const mean = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / (values.length || 1);

/** Moves each item towards the height at which its arrows would be level. Returns the items. */
function arrange(routes: readonly (readonly Port[])[]): readonly Item[] {
  const pulls = routes.flatMap((ports) =>
    ports.flatMap((port, index) =>
      [ports[index - 1], ports[index + 1]].flatMap((other) => (other === undefined ? [] : { port, other })),
    ),
  );
  const items = [...new Set(pulls.map(({ port }) => port.item))];
  const wantedBy = (item: Item) =>
    mean(
      pulls
        .filter(({ port, other }) => port.item === item && other.item !== item)
        .map(({ port, other }) => heightOf(other) - port.offset),
    );
  const columns = [...new Set(items.map(({ column }) => column))].toSorted((a, b) => a - b);
  for (let sweep = 0; sweep < sweeps; sweep++) {
    for (const column of sweep % 2 === 0 ? columns : columns.toReversed())
      stack(items.filter((item) => item.column === column).map((item) => ({ item, wanted: wantedBy(item) })));
  }
  const top = Math.min(...items.map(({ y }) => y));
  for (const item of items) item.y = Math.round(item.y - top);
  return items;
}

/** Keeps the items of a column apart. On average they are where they want to be. */
function stack(column: readonly { readonly item: Item; readonly wanted: number }[]): void {
  let free = -Infinity;
  const middleOf = ({ item, wanted }: (typeof column)[number]) => wanted + item.height / 2;
  for (const { item, wanted } of column.toSorted((a, b) => middleOf(a) - middleOf(b))) {
    item.y = Math.max(free, wanted);
    free = item.y + item.height + gap;
  }
  const excess = mean(column.map(({ item, wanted }) => item.y - wanted));
  for (const { item } of column) item.y -= excess;
}

/** Spaces without relations fill rows below the others. */
function placeBelow(placed: readonly Item[], unrelated: readonly Box[]): void {
  const top = Math.max(0, ...placed.map(({ y, height }) => y + height + 2 * gap));
  const perRow = Math.max(3, ...placed.map(({ column }) => column + 1));
  for (const [index, box] of unrelated.entries()) {
    box.column = index % perRow;
    box.y = top + Math.floor(index / perRow) * (titleHeight + gap);
  }
}

/** Curves between the columns, and level lines through them. A reference to the same space is a loop on its right. */
function pathOf(ports: readonly Port[]): string {
  const steps = ports.flatMap((from, index) => {
    const to = ports[index + 1];
    if (to === undefined) return [];
    const direction = Math.sign(to.item.column - from.item.column);
    const start = leftOf(from.item) + (direction < 0 ? 0 : boxWidth);
    const end = leftOf(to.item) + (direction > 0 ? 0 : boxWidth);
    const bend = direction === 0 ? start + columnGap / 2 : (start + end) / 2;
    const [y1, y2] = [heightOf(from), heightOf(to)];
    return `${start} ${y1} C${bend} ${y1} ${bend} ${y2} ${end} ${y2}`;
  });
  return `M${steps.join(' L')}`;
}

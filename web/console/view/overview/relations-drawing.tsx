import { useMemo, useState } from 'preact/hooks';
import { type FieldDescription, type SpaceDescription, camelCaseToTitle } from '../../../spaces.js';
import { type ConsoleAddress, formatConsoleAddress, buildSpaceAddress } from '../../state/address.js';
import { truncateMiddle } from '../../state/messages.js';
import {
  type SpaceBoxLayout,
  boxWidth,
  layOutRelations,
  getLeftEdge,
  lineHeight,
  titleHeight,
} from '../../state/relations-layout.js';
import { formatFieldTitle } from '../../state/values.js';
import '../../style/relations.css';
import { useMediaQuery } from '../hooks.js';

interface Props {
  readonly spaces: readonly SpaceDescription[];
  readonly address: ConsoleAddress;
}

/** The room around the drawing, in pixels, so that the focus outline of a box is not clipped. */
const margin = 6;

/** The numbers of characters that fit into a box. */
const maxTitleLength = 16;
const maxFieldLength = 20;

/**
 * An entity-relationship diagram: a box for each space (a Tarantool table), and an arrow for each field that refers to a
 * space. A box links to the rows of its space. Pointing at a box, or focusing it, highlights its arrows.
 */
export function RelationsDrawing({ spaces, address }: Props) {
  const { boxes, arrows, width, height } = useMemo(() => layOutRelations(spaces), [spaces]);
  // A space is identified by its plural name, `many`.
  const [highlightedSpace, setHighlightedSpace] = useState<string | null>(null);
  const isNarrowScreen = useMediaQuery('(max-width: 640px)');
  if (isNarrowScreen) return <RelationList boxes={boxes} address={address} />;

  const outerWidth = width + 2 * margin;
  const outerHeight = height + 2 * margin;
  return (
    <>
      <p class="muted">
        {arrows.length === 0
          ? 'No space refers to another.'
          : 'An arrow leads from a field to the space that it refers to.'}
      </p>
      <div class="scroll">
        <svg
          class="relations"
          width={outerWidth}
          height={outerHeight}
          viewBox={`${-margin} ${-margin} ${outerWidth} ${outerHeight}`}
        >
          <ArrowheadMarker />
          {arrows.map(({ from, field, to, path }) => (
            <path
              key={`${from} ${field}`}
              class={`arrow ${from === highlightedSpace || to === highlightedSpace ? 'marked' : ''}`}
              d={path}
              marker-end="url(#arrow)"
            />
          ))}
          {boxes.map((box) => (
            <a
              key={box.space.many}
              href={formatConsoleAddress(buildSpaceAddress(address, box.space.many))}
              onPointerEnter={() => setHighlightedSpace(box.space.many)}
              onPointerLeave={() => setHighlightedSpace(null)}
              onFocus={() => setHighlightedSpace(box.space.many)}
              onBlur={() => setHighlightedSpace(null)}
            >
              <title>{describeBox(box)}</title>
              <SpaceBox box={box} />
            </a>
          ))}
        </svg>
      </div>
    </>
  );
}

const ArrowheadMarker = () => (
  <marker id="arrow" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="6" markerHeight="6" orient="auto">
    <path d="M0 0 8 4 0 8Z" />
  </marker>
);

/** Lists the relations as text, for screens that have no room for two boxes and an arrow. */
const RelationList = ({ boxes, address }: { boxes: readonly SpaceBoxLayout[]; address: ConsoleAddress }) => (
  <dl class="relation-list">
    {boxes.map(({ space: { many }, references }) => (
      <div key={many}>
        <dt>
          <a href={formatConsoleAddress(buildSpaceAddress(address, many))}>{camelCaseToTitle(many)}</a>
        </dt>
        {references.map((field) => (
          <dd key={field.name}>{describeReference(field)}</dd>
        ))}
      </div>
    ))}
  </dl>
);

const describeReference = (field: FieldDescription): string =>
  `${formatFieldTitle(field)} refers to ${camelCaseToTitle(field.relation?.many ?? '')}`;

/** Returns the accessible name of a box: everything that the box and its arrows show, in words. */
const describeBox = ({ space, references }: SpaceBoxLayout): string =>
  [camelCaseToTitle(space.many), ...references.map(describeReference)].join('. ');

/** Draws the title of a space, and below it one line for each field that refers to a space. */
function SpaceBox({ box }: { box: SpaceBoxLayout }) {
  const rightPadding = 10;
  const firstLineCenter = titleHeight + lineHeight / 2;
  return (
    <g transform={`translate(${getLeftEdge(box)} ${box.y})`}>
      <rect width={boxWidth} height={box.height} rx="8" />
      <text class="name" x="12" y={titleHeight / 2}>
        {truncateMiddle(camelCaseToTitle(box.space.many), maxTitleLength)}
      </text>
      {box.references.map((field, line) => (
        <text
          key={field.name}
          x={boxWidth - rightPadding}
          y={firstLineCenter + line * lineHeight}
          text-anchor="end"
        >
          {truncateMiddle(formatFieldTitle(field), maxFieldLength)}
        </text>
      ))}
    </g>
  );
}

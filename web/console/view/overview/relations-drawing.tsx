import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { type FieldDescription, type SpaceDescription, camelCaseToTitle } from '../../../spaces.js';
import { type ConsoleAddress, formatConsoleAddress, buildSpaceAddress } from '../../state/address.js';
import { formatCount } from '../../state/format.js';
import { findNeighborhood, maxSpacesInOverview } from '../../state/neighborhood.js';
import { type SpaceBoxLayout, countFittingColumns, layOutRelations } from '../../state/relations-layout.js';
import '../../style/relations.css';
import { useMediaQuery } from '../hooks.js';
import { SpaceSearch } from '../name-search.js';
import { formatFieldName, SpaceBox } from './space-box.js';

interface Props {
  readonly spaces: readonly SpaceDescription[];
  readonly address: ConsoleAddress;
}

/** The room around the drawing, in pixels, so that the focus outline of a box is not clipped. */
const margin = 6;

/** What the removal of a row does to the rows that refer to it. */
const removalEffects = {
  restrict: 'prevents the removal',
  cascade: 'is removed too',
  set_null: 'loses its reference',
};

/**
 * An entity-relationship diagram: a box with the fields of each space, and an arrow for each field that refers to a space. A box links to
 * the rows of its space. Pointing at a box, or focusing it, highlights its arrows.
 */
export function RelationsDrawing(props: Props) {
  const isNarrowScreen = useMediaQuery('(max-width: 640px)');
  if (isNarrowScreen) return <RelationList {...props} />;

  const { spaces, address } = props;
  const center = spaces.find(({ many }) => many === address.space);
  if (center === undefined || spaces.length <= maxSpacesInOverview) return <Diagram {...props} />;
  return <Neighborhood {...props} center={center} />;
}

const formatNeighborhoodLink = (address: ConsoleAddress, space: string): string =>
  formatConsoleAddress({ ...buildSpaceAddress(address, space), view: 'relations' });

/** Draws one space with its neighbors, and links to the same diagram of the other spaces. */
function Neighborhood({ spaces, address, center }: Props & { readonly center: SpaceDescription }) {
  const { drawn, omitted } = useMemo(() => findNeighborhood(center, spaces), [center, spaces]);
  const renderLink = (name: string) => (
    <a key={name} href={formatNeighborhoodLink(address, name)}>
      {camelCaseToTitle(name)}
    </a>
  );

  return (
    <div>
      <SpaceSearch
        label="Draw another space"
        names={spaces.map(({ many }) => many)}
        initialNames={[]}
        renderLink={renderLink}
      />
      <p>
        <strong>{camelCaseToTitle(center.many)}</strong> and its neighbors
        {omitted.length > 0 && `, with ${formatCount(omitted.length)} more below the diagram`}. Choose a
        neighbor to see its relations.
      </p>
      <Diagram spaces={drawn} address={address} center={center} />
      <div class="found-spaces">{omitted.map(({ many }) => renderLink(many))}</div>
    </div>
  );
}

/** Returns the number of columns that fit into an element, and the ref for that element. */
function useFittingColumns() {
  const container = useRef<HTMLDivElement>(null);
  const [maxColumns, setMaxColumns] = useState(countFittingColumns(0));
  useLayoutEffect(() => {
    const measure = () =>
      setMaxColumns(countFittingColumns((container.current?.clientWidth ?? 0) - 2 * margin));
    measure();
    addEventListener('resize', measure);
    return () => removeEventListener('resize', measure);
  }, []);
  return { container, maxColumns };
}

function Diagram({ spaces, address, center }: Props & { readonly center?: SpaceDescription }) {
  const { container, maxColumns } = useFittingColumns();
  const { boxes, boxWidth, arrows, width, height } = useMemo(
    () => layOutRelations(spaces, maxColumns, center),
    [spaces, maxColumns, center],
  );
  // A space is identified by its plural name, `many`.
  const [highlightedSpace, setHighlightedSpace] = useState<string | null>(null);

  function formatBoxLink(space: SpaceDescription): string {
    const isNeighbor = center !== undefined && space !== center;
    if (isNeighbor) return formatNeighborhoodLink(address, space.many);
    return formatConsoleAddress(buildSpaceAddress(address, space.many));
  }

  const outerWidth = width + 2 * margin;
  const outerHeight = height + 2 * margin;
  return (
    <div ref={container}>
      <p class="muted">
        A key is bold, and a question mark follows the type of an optional field.{' '}
        {arrows.length > 0 && 'An arrow leads from a field to the space that it refers to.'}
        {arrows.length === 0 &&
          (center === undefined ? 'No space refers to another.' : 'This space has no relations.')}
      </p>
      {arrows.length > 0 && <Legend />}
      <div class="scroll">
        <svg
          class="relations"
          width={outerWidth}
          height={outerHeight}
          viewBox={`${-margin} ${-margin} ${outerWidth} ${outerHeight}`}
        >
          <ArrowheadMarker />
          {arrows.map(({ from, field, to, onRemove, path }) => (
            <path
              key={`${from} ${field}`}
              class={`arrow ${onRemove} ${from === highlightedSpace || to === highlightedSpace ? 'marked' : ''}`}
              d={path}
              marker-end="url(#arrow)"
            />
          ))}
          {boxes.map((box) => (
            <a
              key={box.space.many}
              href={formatBoxLink(box.space)}
              onPointerEnter={() => setHighlightedSpace(box.space.many)}
              onPointerLeave={() => setHighlightedSpace(null)}
              onFocus={() => setHighlightedSpace(box.space.many)}
              onBlur={() => setHighlightedSpace(null)}
            >
              <title>{describeBox(box)}</title>
              <SpaceBox box={box} boxWidth={boxWidth} />
            </a>
          ))}
        </svg>
      </div>
    </div>
  );
}

const Legend = () => (
  <p class="relations-legend muted">
    When a row is removed, a row that refers to it:
    {Object.entries(removalEffects).map(([onRemove, effect]) => (
      <span key={onRemove}>
        <svg width="32" height="8" aria-hidden="true">
          <path class={onRemove} d="M0 4H32" />
        </svg>
        {effect} ({onRemove})
      </span>
    ))}
  </p>
);

const ArrowheadMarker = () => (
  <marker
    id="arrow"
    viewBox="0 0 8 8"
    refX="8"
    refY="4"
    markerUnits="userSpaceOnUse"
    markerWidth="9"
    markerHeight="9"
    orient="auto"
  >
    <path d="M0 0 8 4 0 8Z" />
  </marker>
);

/** Lists the fields and the relations as text, for screens that have no room for two boxes and an arrow. */
const RelationList = ({ spaces, address }: Props) => (
  <dl class="relation-list">
    {spaces.map(({ many, fields }) => (
      <div key={many}>
        <dt>
          <a href={formatConsoleAddress(buildSpaceAddress(address, many))}>{camelCaseToTitle(many)}</a>
        </dt>
        <dd class="muted">{fields.map(formatFieldName).join(', ')}</dd>
        {fields
          .filter(({ relation }) => relation !== null)
          .map((field) => (
            <dd key={field.name}>{describeReference(field)}</dd>
          ))}
      </div>
    ))}
  </dl>
);

function describeReference(field: FieldDescription): string {
  const { many = '', onRemove = 'restrict' } = field.relation ?? {};
  const removal = onRemove === 'restrict' ? '' : ` (on remove: ${onRemove})`;
  return `${formatFieldName(field)} refers to ${camelCaseToTitle(many)}${removal}`;
}

/** Returns the accessible name of a box: its title and its arrows, in words. */
const describeBox = ({ space, references }: SpaceBoxLayout): string =>
  [camelCaseToTitle(space.many), ...references.map(describeReference)].join('. ');

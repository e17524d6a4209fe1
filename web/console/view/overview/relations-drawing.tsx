import { useMemo, useState } from 'preact/hooks';
import { type FieldDescription, type SpaceDescription, titleOf } from '../../../spaces.js';
import { type Address, formatAddress, inSpace } from '../../state/address.js';
import { shorten } from '../../state/messages.js';
import {
  type Box,
  boxWidth,
  layOutRelations,
  leftOf,
  lineHeight,
  titleHeight,
} from '../../state/relations-layout.js';
import { fieldTitle } from '../../state/values.js';
import '../../style/relations.css';
import { useMedia } from '../hooks.js';

interface Props {
  readonly spaces: readonly SpaceDescription[];
  readonly address: Address;
}

/** For the outline of the focus. */
const margin = 6;

/** Each space is a link to its rows. Pointing at it, or focusing it, marks its relations. */
export function RelationsDrawing({ spaces, address }: Props) {
  const { boxes, arrows, width, height } = useMemo(() => layOutRelations(spaces), [spaces]);
  const [marked, mark] = useState<string | null>(null);
  const [outerWidth, outerHeight] = [width + 2 * margin, height + 2 * margin];
  if (useMedia('(max-width: 640px)')) return <RelationList boxes={boxes} address={address} />;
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
          <marker
            id="arrow"
            viewBox="0 0 8 8"
            refX="8"
            refY="4"
            markerWidth="6"
            markerHeight="6"
            orient="auto"
          >
            <path d="M0 0 8 4 0 8Z" />
          </marker>
          {arrows.map(({ from, field, to, path }) => (
            <path
              key={`${from} ${field}`}
              class={`arrow ${from === marked || to === marked ? 'marked' : ''}`}
              d={path}
              marker-end="url(#arrow)"
            />
          ))}
          {boxes.map((box) => (
            <a
              key={box.space.many}
              href={formatAddress(inSpace(address, box.space.many))}
              onPointerEnter={() => mark(box.space.many)}
              onPointerLeave={() => mark(null)}
              onFocus={() => mark(box.space.many)}
              onBlur={() => mark(null)}
            >
              <title>{describe(box)}</title>
              <Space {...box} />
            </a>
          ))}
        </svg>
      </div>
    </>
  );
}

/** A narrow screen has no room for two boxes and an arrow. */
const RelationList = ({ boxes, address }: { boxes: readonly Box[]; address: Address }) => (
  <dl class="relation-list">
    {boxes.map(({ space: { many }, references }) => (
      <div key={many}>
        <dt>
          <a href={formatAddress(inSpace(address, many))}>{titleOf(many)}</a>
        </dt>
        {references.map((field) => (
          <dd key={field.name}>{describeReference(field)}</dd>
        ))}
      </div>
    ))}
  </dl>
);

const describeReference = (field: FieldDescription): string =>
  `${fieldTitle(field)} refers to ${titleOf(field.relation?.many ?? '')}`;

/** The name of the link: all that the box and its arrows show. */
const describe = ({ space, references }: Box): string =>
  [titleOf(space.many), ...references.map(describeReference)].join('. ');

function Space(box: Box) {
  return (
    <g transform={`translate(${leftOf(box)} ${box.y})`}>
      <rect width={boxWidth} height={box.height} rx="8" />
      <text class="name" x="12" y={titleHeight / 2}>
        {shorten(titleOf(box.space.many), 16)}
      </text>
      {box.references.map((field, line) => (
        <text
          key={field.name}
          x={boxWidth - 10}
          y={titleHeight + (line + 0.5) * lineHeight}
          text-anchor="end"
        >
          {shorten(fieldTitle(field), 20)}
        </text>
      ))}
    </g>
  );
}

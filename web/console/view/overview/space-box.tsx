import { camelCaseToTitle, type FieldDescription } from '../../../spaces.js';
import { formatCountWithNoun } from '../../state/format.js';
import { truncateMiddle } from '../../state/truncate-middle.js';
import { type SpaceBoxLayout, getLeftEdge, lineHeight, titleHeight } from '../../state/relations-layout.js';
import { formatFieldTitle } from '../../state/values.js';

const padding = 10;
/** The room that a character needs, in pixels. */
const titleCharacterWidth = 9.3;
const lineCharacterWidth = 6.7;

const countFittingCharacters = (boxWidth: number, characterWidth: number): number =>
  Math.floor((boxWidth - 2 * padding) / characterWidth);

/** Returns the title of a field without a note on its format, such as `(UTC)`. */
export const formatFieldName = (field: FieldDescription): string =>
  formatFieldTitle(field).replace(/ \(.*/, '');

/** Returns the word beside a field: its type, or what a removal does to a reference. */
function describeType({ type, values, relation, isNullable }: FieldDescription): string {
  if (relation !== null && relation.onRemove !== 'restrict') return relation.onRemove;
  // The name of an enum repeats the names of its space and its field.
  const name = values === null ? type : 'Enum';
  return isNullable ? `${name}?` : name;
}

const getLineCenter = (line: number): number => titleHeight + (line + 0.5) * lineHeight;

/** Draws the title of a space, and below it one line for each field. */
export function SpaceBox({ box, boxWidth }: { readonly box: SpaceBoxLayout; readonly boxWidth: number }) {
  const { space, fields } = box;
  const omittedCount = space.fields.length - fields.length;
  return (
    <g transform={`translate(${getLeftEdge(box, boxWidth)} ${box.y})`}>
      <rect width={boxWidth} height={box.height} rx="8" />
      <text class="name" x={padding} y={titleHeight / 2}>
        {truncateMiddle(camelCaseToTitle(space.many), countFittingCharacters(boxWidth, titleCharacterWidth))}
      </text>
      <line x1="1" x2={boxWidth - 1} y1={titleHeight - 2} y2={titleHeight - 2} />
      {fields.map((field, line) => (
        <FieldLine key={field.name} field={field} y={getLineCenter(line)} boxWidth={boxWidth} />
      ))}
      {omittedCount > 0 && (
        <text x={padding} y={getLineCenter(fields.length)}>
          {formatCountWithNoun(omittedCount, fields.length === 0 ? 'field' : 'more field')}
        </text>
      )}
    </g>
  );
}

interface FieldLineProps {
  readonly field: FieldDescription;
  readonly y: number;
  readonly boxWidth: number;
}

function FieldLine({ field, y, boxWidth }: FieldLineProps) {
  const maxLineLength = countFittingCharacters(boxWidth, lineCharacterWidth);
  const type = describeType(field);
  return (
    <>
      <text class={field.isKey ? 'field-name key' : 'field-name'} x={padding} y={y}>
        {truncateMiddle(formatFieldName(field), maxLineLength - type.length)}
      </text>
      <text class={field.relation?.onRemove} x={boxWidth - padding} y={y} text-anchor="end">
        {type}
      </text>
    </>
  );
}

import { camelCaseToWords, type FieldDescription, type SpaceDescription } from '../../spaces.js';
import { formatReasonAsSentence } from './messages.js';
import { formatFieldTitle, toDeclaredText } from './values.js';

/* Explains the violation of a constraint with the titles that the console shows. The gateway's reasons have the names of GraphQL. */

/** What the gateway reports about a violation. `field` is a path such as `input.lines[2].price`. */
interface Violation {
  readonly field: string | null;
  readonly constraint: string | null;
  readonly reason: string | null;
}

interface ExplainedViolation {
  /** The title of the field to correct. */
  readonly title: string;
  readonly sentence: string;
}

/** Explains a violation in a row of one of the spaces. Null for any other error. */
export function explainViolation(
  { field: path, constraint: constraintName, reason }: Violation,
  spaces: readonly SpaceDescription[],
): ExplainedViolation | null {
  if (path === null || constraintName === null || reason === null) return null;
  const fieldName = path.split('.').at(-1);

  const candidates = spaces.flatMap((space) =>
    space.fields
      .filter(({ name }) => name === fieldName)
      .map((field) => ({ field, reason: rewordReason(space, { field, constraintName }) })),
  );
  // A parent and its children can have fields of the same name.
  const match = candidates.find((candidate) => candidate.reason !== null) ?? candidates[0];
  if (match === undefined) return null;
  return { title: formatFieldTitle(match.field), sentence: formatReasonAsSentence(match.reason ?? reason) };
}

/** Returns null if the gateway's reason names no other field, and so needs no rewording. */
function rewordReason(
  space: SpaceDescription,
  { field, constraintName }: { field: FieldDescription; constraintName: string },
): string | null {
  const constraint = field.constraints?.find(({ name }) => name === constraintName);
  if (constraint?.kind === 'check') {
    return `must meet the condition: ${rewordCondition(constraint.condition, space)}`;
  }
  if (constraint?.kind !== 'same') return null;

  if (constraint.reference !== field.name) {
    return `must be the same as that of the ${listTitles([constraint.reference], space)}`;
  }
  const sharedTitles = listTitles(constraint.sharedFields, space);
  return `must have the same ${sharedTitles} as this ${camelCaseToWords(space.one)}`;
}

/** Returns the titles of fields for the middle of a sentence, such as `organization and region`. */
export function listTitles(fieldNames: readonly string[], { fields }: SpaceDescription): string {
  const titles = fieldNames.map((fieldName) => {
    // The space of a new child lacks the reference to the parent.
    const field = fields.find(({ name }) => name === fieldName);
    return field === undefined ? camelCaseToWords(fieldName.replace(/Id$/, '')) : formatFieldTitle(field);
  });
  return titles.join(' and ').toLowerCase();
}

const operatorWords = new Map([
  ['=', 'is'],
  ['!=', 'is not'],
  ['>', 'is above'],
  ['>=', 'is at least'],
  ['<', 'is below'],
  ['<=', 'is at most'],
  ['in', 'is one of'],
  ['null', 'empty'],
]);

const dateOperatorWords = new Map([
  ['>', 'is after'],
  ['>=', 'is not before'],
  ['<', 'is before'],
  ['<=', 'is not after'],
]);

/** Matches a quoted string, a name or a number, or the symbol of an operator. */
const tokenPattern = /"(?:[^"\\]|\\.)*"|\w+|[!<>]?=|[<>]/g;

/** Turns `endsOn > startsOn` into `Ends on is after Starts on`. */
export function rewordCondition(condition: string, { fields }: SpaceDescription): string {
  // The field that was named last, to which the following operator and values belong.
  let subject: FieldDescription | undefined;

  return condition.replaceAll(tokenPattern, (token) => {
    if (subject?.values?.includes(token) === true) return toDeclaredText(token, subject);

    const field = fields.find(({ name }) => name === token);
    if (field !== undefined) {
      subject = field;
      return formatFieldTitle(field);
    }

    if (subject?.input === 'boolean' && token === 'true') return 'Yes';
    if (subject?.input === 'boolean' && token === 'false') return 'No';
    const isDate = subject?.input === 'day' || subject?.input === 'time';
    const dateWords = isDate ? dateOperatorWords.get(token) : undefined;
    return dateWords ?? operatorWords.get(token) ?? token;
  });
}

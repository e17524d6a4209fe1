import type { FieldDescription } from '../../spaces.js';
import type { Value } from '../graphql/records.js';
import { readNumber } from './number-text.js';

/* The kinds of inputs. Each field type names one of them (src/records/values/field-types.ts). */

interface InputKind {
  readonly control: 'choice' | 'day' | 'lines' | 'number' | 'text' | 'time';
  /** That of a new condition. */
  readonly operator: 'contains' | 'eq' | 'gte';
  /** Returns null if the text is no such value. The gateway checks the limits. */
  readonly parse: (text: string) => Value;
  /** Says why `parse` returned null. */
  readonly problem?: (text: string) => string;
}

/** `convert` gets a number without separators; `explain` the meanings of an ambiguous one. */
const numberInput = (
  convert: (text: string) => Value,
  explain: (meanings: readonly string[]) => string,
): InputKind => ({
  control: 'number',
  operator: 'gte',
  parse: (text) => {
    const read = readNumber(text);
    return read.kind === 'number' ? convert(read.text) : null;
  },
  problem: (text) => {
    const read = readNumber(text);
    return explain(read.kind === 'ambiguous' ? read.meanings : []);
  },
});

const explainFraction = (meanings: readonly string[]): string =>
  meanings.length === 0 ? 'Must be a number.' : `Can have two meanings: enter ${meanings.join(' or ')}.`;

function explainInteger(meanings: readonly string[]): string {
  const integers = meanings.flatMap((meaning) => inputs.integer.parse(meaning) ?? []);
  return integers.length === 0
    ? 'Must be an integer.'
    : `Enter it without a separator: ${integers.join(' or ')}.`;
}

function toBigInteger(text: string): Value {
  const [, whole = null] = /^(-?\d+)(?:\.0+)?$/.exec(text) ?? [];
  return whole === null ? null : String(BigInt(whole));
}

/** As `datetime-local` has it, or typed in a browser without that input. */
function parseTime(typed: string): string | null {
  const text = typed.trim().replace(' ', 'T');
  if (!/^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d{1,9})?)?$/.test(text)) return null;
  const time = new Date(`${text.slice(0, 23)}Z`);
  // JavaScript takes February 30 for March 2.
  const isValid = !Number.isNaN(time.getTime()) && time.toISOString().startsWith(text.slice(0, 10));
  return isValid ? time.toISOString().replace('Z', `${text.slice(23)}Z`) : null;
}

function compactJson(text: string): string | null {
  try {
    return JSON.stringify(JSON.parse(text));
  } catch {
    return null;
  }
}

const inputs: Readonly<Record<FieldDescription['input'], InputKind>> = {
  text: { control: 'text', operator: 'contains', parse: (text) => text },
  code: { control: 'text', operator: 'eq', parse: (text) => text.trim() },
  key: { control: 'text', operator: 'eq', parse: (text) => text },
  json: {
    control: 'lines',
    operator: 'eq',
    parse: compactJson,
    problem: () => 'Must be JSON, such as {"size": 2} or "a text".',
  },
  boolean: {
    control: 'choice',
    operator: 'eq',
    parse: (text) => (['true', 'false'].includes(text) ? text === 'true' : null),
    problem: () => 'Must be Yes or No.',
  },
  integer: numberInput((text) => (Number.isSafeInteger(Number(text)) ? Number(text) : null), explainInteger),
  bigInteger: numberInput(toBigInteger, explainInteger),
  float: numberInput((text) => (Number.isFinite(Number(text)) ? Number(text) : null), explainFraction),
  decimal: numberInput((text) => text, explainFraction),
  day: {
    control: 'day',
    operator: 'gte',
    parse: (text) => parseTime(`${text.trim()}T00:00`)?.slice(0, 10) ?? null,
    problem: () => 'Must be a date, such as 2026-01-31.',
  },
  time: {
    control: 'time',
    operator: 'gte',
    parse: parseTime,
    problem: () => 'Must be a date with a time, such as 2026-01-31 12:00.',
  },
  id: {
    control: 'text',
    operator: 'eq',
    parse: (text) => /^(-?\d+)(?: · |$)/.exec(text.trim())?.[1] ?? null,
    problem: () => 'Choose one from the list, or enter its id.',
  },
};

/** A gateway of another version can name an input that this page lacks. */
export const inputOf = ({ input }: Pick<FieldDescription, 'input'>): InputKind =>
  inputs[input] ?? inputs.code;

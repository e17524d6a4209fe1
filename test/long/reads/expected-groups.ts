import { capitalize } from '../../../src/records/model/names.js';
import type { Period } from '../../../src/records/values/periods.js';
import { namePeriod } from '../../support/calendar.js';
import {
  compare,
  maxScale,
  normalOf,
  scaled,
  scaleOf,
  type Column,
  type Normal,
  type Sale,
  type Value,
} from './sales.js';

/* What docs/groups.md says that groups are, by brute force. */

const allPeriods = ['hour', 'day', 'week', 'month', 'quarter', 'year'] as const;

/** A value that rows are grouped by. `name` is that of its field in the result. */
export interface Key extends Pick<Column, 'name' | 'normal'> {
  readonly valueIn: (sale: Sale, timeZone: string) => Value | undefined;
}

export type TotalKind = 'sum' | 'average' | 'min' | 'max';

export interface Total {
  readonly kind: TotalKind;
  readonly column: Column;
}

export type OrderStep = { readonly sign: number } & (
  Total | { readonly kind: 'count' } | { readonly kind: 'by'; readonly key: Key }
);

export interface Question {
  readonly by: readonly Key[];
  readonly timeZone: string;
  readonly order: readonly OrderStep[];
}

const periodNames = new Map<string, string>();

function recallPeriod(value: string, period: Period, timeZone: string): string {
  const key = [value, period, timeZone].join();
  const name = periodNames.get(key) ?? namePeriod(value, period, timeZone);
  periodNames.set(key, name);
  return name;
}

/** Hours are ordered by time, which is not the order of their names. */
const periodNormals: Partial<Record<Period, Key['normal']>> = {
  hour: (name) => `${new Date(String(name)).toISOString()} ${name}`,
  year: Number,
};

export function keysOf(column: Column): readonly Key[] {
  const { name, declared, normal } = column;
  const periods = allPeriods.slice({ datetime: 0, date: 2 }[declared.type] ?? allPeriods.length);
  return [
    { name, normal, valueIn: (sale) => sale[name] },
    ...periods.map((period) => ({
      name: name + capitalize(period),
      normal: periodNormals[period] ?? String,
      valueIn(sale: Sale, timeZone: string) {
        const value = sale[name];
        if (typeof value !== 'string') return null;
        return recallPeriod(value, period, timeZone);
      },
    })),
  ];
}

/** A scaled number as text. */
function format(value: bigint, scale: number): string {
  const digits = String(value < 0n ? -value : value).padStart(maxScale + 1, '0');
  const fraction = scale === 0 ? '' : `.${digits.slice(-maxScale).slice(0, scale)}`;
  return `${value < 0n ? '-' : ''}${digits.slice(0, -maxScale)}${fraction}`;
}

/** Rounds half away from zero. */
function divide(value: bigint, count: number, scale: number): bigint {
  const unit = 10n ** BigInt(maxScale - scale);
  const divisor = BigInt(count) * unit;
  return ((2n * value + (value < 0n ? -divisor : divisor)) / (2n * divisor)) * unit;
}

/** The value that a response has, or one that is equal to it. */
export function totalOf(sales: readonly Sale[], { kind, column }: Total): Value {
  const values = sales.flatMap((sale) => sale[column.name] ?? []);
  if (values.length === 0) return null;
  if (kind === 'min' || kind === 'max') {
    const sign = kind === 'min' ? 1 : -1;
    return [...new Set(values)].reduce((a, b) =>
      sign * compare(normalOf(column, a), normalOf(column, b)) <= 0 ? a : b,
    );
  }
  if (column.totals === 'float' || column.totals === 'inexact')
    return values.reduce<number>((all, each) => all + Number(each), 0) / (kind === 'sum' ? 1 : values.length);
  const sum = values.reduce((all, each) => all + scaled(each), 0n);
  const scale = Math.max(...[...new Set(values)].map(scaleOf));
  return kind === 'sum' ? format(sum, scale) : format(divide(sum, values.length, scale + 10), scale + 10);
}

export interface Group {
  readonly by: readonly Normal[];
  readonly sales: Sale[];
}

export function groupsOf(sales: readonly Sale[], { by, timeZone, order }: Question): readonly Group[] {
  const groups = new Map<string, Group>(by.length === 0 ? [['', { by: [], sales: [] }]] : []);
  for (const sale of sales) {
    const values = by.map((key) => normalOf(key, key.valueIn(sale, timeZone)));
    const text = values.map((value) => `${typeof value} ${value}`).join('\n');
    const group = groups.get(text) ?? { by: values, sales: [] };
    groups.set(text, group);
    group.sales.push(sale);
  }
  const steps = [...order, ...by.map((key) => ({ kind: 'by', key, sign: 1 }) as const)];
  const valueOf = (group: Group, step: OrderStep): Normal => {
    if (step.kind === 'count') return group.sales.length;
    if (step.kind === 'by') return group.by[by.indexOf(step.key)] ?? null;
    return normalOf(step.column, totalOf(group.sales, step));
  };
  return [...groups.values()]
    .map((group) => ({ group, values: steps.map((step) => valueOf(group, step)) }))
    .toSorted((a, b) =>
      steps.reduce(
        (found, { sign }, at) => found || sign * compare(a.values[at] ?? null, b.values[at] ?? null),
        0,
      ),
    )
    .map(({ group }) => group);
}

import { type Paint, alignColumns } from '../../base/terminal.js';

/** The result of a check. */
export interface Finding {
  readonly level: 'ok' | 'warning' | 'error';
  readonly text: string;
  /** What to do; null if nothing. */
  readonly fix: string | null;
}

export const ok = (text: string): Finding => ({ level: 'ok', text, fix: null });
export const warning = (text: string, fix: string): Finding => ({ level: 'warning', text, fix });
export const error = (text: string, fix: string): Finding => ({ level: 'error', text, fix });

/** A finding with the id of its check. */
export interface CheckFinding extends Finding {
  readonly item: string;
  /** Only with `sharding`, if the finding concerns one shard. */
  readonly shard?: string;
}

export interface Check<Facts> {
  /** What must be true; the documentation has the same sentence. */
  readonly rule: string;
  readonly run: (facts: Facts) => Finding | readonly Finding[];
}

/** Runs the checks in their order. */
export function runChecks<Facts>(
  checks: Readonly<Record<string, Check<Facts>>>,
  facts: Facts,
): readonly CheckFinding[] {
  return Object.entries(checks).flatMap(([item, { run }]) =>
    [run(facts)].flat().map((finding) => ({ item, ...finding })),
  );
}

export const colors = { ok: 'green', warning: 'yellow', error: 'red' } as const;

/** A line for each finding, followed by its fix, and a summary. */
export function renderFindings(findings: readonly CheckFinding[], paint: Paint): string {
  const lines = alignColumns(
    findings.flatMap(({ level, item, shard, text, fix }) => [
      [level, item, shard === undefined ? text : `${shard}: ${text}`],
      ...(fix === null ? [] : [['', '', `Fix: ${fix}`]]),
    ]),
  ).map((line) => line.replace(/^\w+/, (level) => (isLevel(level) ? paint(colors[level], level) : level)));
  const { ok: isOk, errors, warnings } = summarize(findings);
  const summary = `${isOk ? 'Passed' : 'Failed'}: ${count(errors, 'error')}, ${count(warnings, 'warning')}`;
  return [...lines, '', paint(isOk ? (warnings > 0 ? 'yellow' : 'green') : 'red', summary)].join('\n');
}

const isLevel = (text: string): text is Finding['level'] => Object.hasOwn(colors, text);

const count = (amount: number, noun: string): string => `${amount} ${noun}${amount === 1 ? '' : 's'}`;

/** `errors` and `warnings` are numbers. */
export function summarize(findings: readonly CheckFinding[]) {
  const errors = findings.filter(({ level }) => level === 'error').length;
  const warnings = findings.filter(({ level }) => level === 'warning').length;
  return { ok: errors === 0, errors, warnings };
}

/** The output of `check --json`. `mend`, `well` and `problems` are the names of version 0.1.0, deprecated. */
export function toJson(findings: readonly CheckFinding[]): string {
  const { ok: isOk, errors, warnings } = summarize(findings);
  const all = findings.map((finding) => ({ ...finding, mend: finding.fix }));
  return JSON.stringify({ ok: isOk, errors, warnings, findings: all, well: isOk, problems: errors }, null, 2);
}

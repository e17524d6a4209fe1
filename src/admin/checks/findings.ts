/* Runs the checks of the command `check`, and renders their results as text or JSON. */
import { formatPlainQuantity } from '../../base/quantities.js';
import { mergeRepeatedWarnings } from '../../base/repeated-warnings.js';
import { type Paint, alignColumns } from '../../base/terminal.js';
import type { Space } from '../../records/model/space.js';

/** The result of a check. */
export interface CheckVerdict {
  readonly level: 'ok' | 'warning' | 'error';
  readonly text: string;
  /** What the operator should do; null if there is no advice. */
  readonly fix: string | null;
}

export const ok = (text: string): CheckVerdict => ({ level: 'ok', text, fix: null });
/** For a check that has nothing to look at. That is no problem, but the line must not read like a result. */
export const unexamined = (reason: string): CheckVerdict => ok(`nothing examined: ${reason}`);
export const warning = (text: string, fix: string): CheckVerdict => ({ level: 'warning', text, fix });
export const error = (text: string, fix: string): CheckVerdict => ({ level: 'error', text, fix });

/** A finding is a verdict together with the check that has returned it. */
export interface CheckFinding extends CheckVerdict {
  /** The id of the check, such as `quorum`. */
  readonly item: string;
  /** The shard that the finding concerns; absent without sharding, and if it concerns the whole cluster. */
  readonly shard?: string;
}

/** Judges facts that were gathered beforehand, such as the settings or the replies of the nodes. */
export interface DeploymentCheck<Facts> {
  /** What must be true. docs/checks.md is generated from this sentence. */
  readonly rule: string;
  readonly run: (facts: Facts) => CheckVerdict | readonly CheckVerdict[];
}

/** Runs the checks in their order. The keys of `checks` are their ids. */
export function runChecks<Facts>(
  checks: Readonly<Record<string, DeploymentCheck<Facts>>>,
  facts: Facts,
): readonly CheckFinding[] {
  return Object.entries(checks).flatMap(([item, { run }]) => {
    // A check returns one verdict or a list.
    const verdicts = [run(facts)].flat();
    return verdicts.map((verdict) => ({ item, ...verdict }));
  });
}

/** Separates the text of a finding from its fix while they are merged. No text has this character. */
const fixSeparator = '\n\0';

/** Merges the findings of a check that differ only in their space. */
export function mergeRepeatedFindings(
  findings: readonly CheckFinding[],
  spaces: readonly Space[],
): readonly CheckFinding[] {
  const groups = Map.groupBy(findings, ({ item, shard, level }) => [item, shard, level].join());
  const mergedByFinding = new Map<CheckFinding, readonly CheckFinding[]>();
  for (const group of groups.values()) {
    const texts = group.map(({ text, fix }) => (fix === null ? text : text + fixSeparator + fix));
    const mergedTexts = mergeRepeatedWarnings(texts, spaces);
    if (mergedTexts.length === texts.length) continue;

    for (const [index, finding] of group.entries())
      mergedByFinding.set(finding, index === 0 ? mergedTexts.map((text) => withText(finding, text)) : []);
  }
  return findings.flatMap((finding) => mergedByFinding.get(finding) ?? finding);
}

function withText(finding: CheckFinding, textAndFix: string): CheckFinding {
  const [text = '', fix = null] = textAndFix.split(fixSeparator);
  return { ...finding, text, fix };
}

export const findingColors = { ok: 'green', warning: 'yellow', error: 'red' } as const;

/** Renders a line for each finding, followed by its fix, and a summary at the end. */
export function renderFindings(findings: readonly CheckFinding[], paint: Paint): string {
  // Colors are added after the alignment, so that their escape codes do not count as width.
  const lines = alignColumns(findings.flatMap(toTableRows));
  const coloredLines = lines.map((line) => paintLevel(line, paint));
  return [...coloredLines, '', renderSummary(findings, paint)].join('\n');
}

function toTableRows({ level, item, shard, text, fix }: CheckFinding): string[][] {
  const message = shard === undefined ? text : `${shard}: ${text}`;
  const rows = message.split('\n').map((line, index) => (index === 0 ? [level, item, line] : ['', '', line]));
  if (fix !== null) rows.push(['', '', `Fix: ${fix}`]);
  return rows;
}

/** Colors the first word of the line if that word is a level. */
function paintLevel(line: string, paint: Paint): string {
  return line.replace(/^\w+/, (word) => (isLevel(word) ? paint(findingColors[word], word) : word));
}

const isLevel = (text: string): text is CheckVerdict['level'] => Object.hasOwn(findingColors, text);

function renderSummary(findings: readonly CheckFinding[], paint: Paint): string {
  const { errors, warnings } = summarizeFindings(findings);
  const counts = `${formatPlainQuantity(errors, 'error')}, ${formatPlainQuantity(warnings, 'warning')}`;
  if (errors > 0) return paint('red', `Failed: ${counts}`);
  return paint(warnings > 0 ? 'yellow' : 'green', `Passed: ${counts}`);
}

/** Counts the errors and the warnings. `ok` is true if there is no error. */
export function summarizeFindings(findings: readonly CheckFinding[]) {
  const errors = findings.filter(({ level }) => level === 'error').length;
  const warnings = findings.filter(({ level }) => level === 'warning').length;
  return { ok: errors === 0, errors, warnings };
}

/** Renders the output of `check --json`. */
export function renderFindingsAsJson(findings: readonly CheckFinding[]): string {
  const output = { ...summarizeFindings(findings), findings };
  return JSON.stringify(output, null, 2);
}

import { alignColumns, type Paint } from '../../base/terminal.js';
import { stages, type Plan, type PlannedStep } from './plan.js';

/** For each row, with the followers: docs/performance.md has the measurements. */
const works = {
  scan: { microseconds: 10, text: 'reads all rows' },
  pause: { microseconds: 7, text: 'writes wait' },
  rewrite: { microseconds: 50, text: 'rewrites rows' },
  erase: { microseconds: 95, text: 'ERASES values' },
  // With ten words in a row: docs/performance.md#search.
  words: { microseconds: 100, text: 'indexes the words of all rows' },
};

const titles = {
  [stages.atOnce]: 'At once',
  [stages.nodesAgree]: 'When all nodes have the file',
  [stages.allAgree]: 'When all gateways have it, too',
};

/** Writes wait for the leader, and then as long for the followers. */
const nodesInTurn = 2;

const formatMegabytes = (bytes: number): string => `${Math.ceil(bytes / 1e6).toLocaleString('en')} MB`;

function describeEstimate(estimate: NonNullable<PlannedStep['estimate']>): string {
  const seconds = Math.max(0.1, nodesInTurn * estimate.seconds);
  const parts = [`about ${seconds.toFixed(1)} s`];
  if (estimate.index_bytes !== undefined)
    parts.push(`${formatMegabytes(estimate.index_bytes)} of memtx.memory`);
  if (estimate.temporary_bytes > 0)
    parts.push(`temporarily ${formatMegabytes(estimate.temporary_bytes)} outside of memtx.memory`);
  return parts.join(', ');
}

function describeWork({ work, rows, estimate }: PlannedStep): string {
  if (work === undefined || rows === 0) return '';
  const seconds = Math.round((rows * works[work].microseconds) / 1e6);
  const count = `${rows.toLocaleString('en')} ${rows === 1 ? 'row' : 'rows'}`;
  if (estimate !== undefined) return `${works[work].text}: ${count}, ${describeEstimate(estimate)}`;
  return `${works[work].text}: ${count}, ${seconds < 1 ? 'under 1' : `about ${seconds}`} s`;
}

const section = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [title, ...lines.map((line) => `  ${line}`), ''];

function describeOrder({ steps, newlyRuled }: Plan): readonly string[] {
  const strict = new Set(steps.flatMap((step) => (step.refuses_older_gateways ? step.subject : [])));
  const lines = [...strict].map(
    (subject) =>
      `${subject}: until all gateways have the file, clients must write only what fits both files.`,
  );
  if (newlyRuled.length === 0) return lines;
  const rules = `${newlyRuled.join(', ')}: nodes with the rules refuse gateways without them, so release switches the gateways first.`;
  const isMixed = steps.some(({ stage }) => stage === stages.atOnce);
  return [
    ...lines,
    isMixed
      ? `${rules} Until the nodes follow, what is new fails: release that first, and then the rules.`
      : rules,
  ];
}

/** `breaks` are the changes of the GraphQL schema that can break a client. */
export function renderPlan(
  plan: Plan,
  { breaks, paint }: { breaks: readonly string[]; paint: Paint },
): string {
  const steps = Object.entries(titles).flatMap(([stage, title]) =>
    section(
      paint('bold', title),
      alignColumns(
        plan.steps.flatMap((step) =>
          step.stage === Number(stage) ? [[step.subject, step.text, describeWork(step)]] : [],
        ),
      ),
    ),
  );
  return [
    ...section(paint('red', 'In the way'), plan.obstacles),
    ...(steps.length > 0 ? steps : ['Nothing that is stored changes.', '']),
    ...section(paint('yellow', 'More users can read or write'), plan.widenings),
    ...section(paint('yellow', 'Order'), describeOrder(plan)),
    ...section(paint('yellow', 'Breaks in the GraphQL schema'), breaks),
    ...section(paint('yellow', 'Warnings'), plan.warnings),
  ].join('\n');
}

/** The positions of the fields, for programs that write tuples. */
export const renderLayouts = ({ layouts }: Plan): string =>
  layouts
    .flatMap(({ name, stored_name: storedName, fields }) =>
      section(
        `${name}: box.space.${storedName}`,
        alignColumns(
          fields.map((field, at) => [
            String(at + 1),
            field.stored_name,
            field.type,
            field.is_new
              ? 'new'
              : field.name === field.stored_name
                ? ''
                : field.name === undefined
                  ? 'not declared'
                  : `declared as ${field.name}`,
          ]),
        ),
      ),
    )
    .join('\n');

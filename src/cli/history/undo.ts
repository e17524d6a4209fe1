import { OperatorError } from '../../base/errors.js';
import type { Confusion, RowLog } from '../../admin/history/reused-ids.js';
import { planUndo, type Reversal, type UndoPlan } from '../../admin/history/undo-plan.js';
import { applyUndo } from '../../admin/history/undo.js';
import type { Arguments } from '../command.js';
import { withTransfer } from '../import-export/open-file-job.js';
import { asOperator } from '../admin-connection.js';
import { authorText, counted, differenceText, transactionText, word } from './change-text.js';
import { parseLimit, parseSelection } from './options.js';

/** The rows matter more. */
const maxTransactions = 10;

/** `employee-gateway undo`. Resolves to the exit code. */
export const undo = (signal: AbortSignal, args: Arguments): Promise<number> =>
  asOperator(signal, args, ({ nodes, terminal }) =>
    withTransfer(signal, args, async (source) => {
      const [selection, limit] = [parseSelection(source.space, args), parseLimit(args)];
      if (selection.filter.since === undefined)
        throw new OperatorError('undo needs --since or --transaction', [
          'employee-gateway history shows times and transactions',
        ]);
      const plan = await planUndo(source, selection);
      const { selected, reversals, overtaken, confusions } = plan;
      terminal.say(renderPlan(plan, limit).join('\n'));
      let stayed = overtaken.length + confusions.size;
      if (reversals.length === 0) {
        terminal.say('Nothing to put back');
      } else if (args.options.includes('--apply')) {
        const refused = await terminal.during(
          'Putting the rows back',
          applyUndo(reversals, { nodes, source }),
        );
        const reasons = list(
          [...refused],
          limit,
          ([{ space, last }, reason]) => `${space.name} ${word(last.id)} stays: ${reason}`,
        );
        stayed += refused.size;
        terminal.say(
          [
            ...reasons,
            `Put back ${counted(reversals.length - refused.size, 'row')}, and left ${stayed} alone`,
          ].join('\n'),
        );
      } else {
        const [since, until] = [selected.at(-1), selected[0]].map((change) => change?.at.toISOString());
        terminal.say(
          `Nothing was changed. To do exactly this, add: --since ${since} --until ${until} --apply`,
        );
      }
      return stayed === 0 ? 0 : 1;
    }),
  );

function renderPlan(plan: UndoPlan, limit: number): readonly string[] {
  const { selected, reversals, overtaken, confusions, unknown } = plan;
  const transactions = new Map(selected.map((change) => [change.transaction, change]));
  const groups = [...new Set(reversals.map(actionOf))].flatMap((action) => {
    const rows = reversals.filter((each) => actionOf(each) === action);
    return [`${action} ${counted(rows.length, 'row')}`].concat(
      list(
        rows,
        limit,
        ({ space, first, last }) => `${word(last.id)}  ${differenceText(space, last.row, first.previous)}`,
      ),
    );
  });
  return [
    `Selected: ${counted(selected.length, 'change')} in ${counted(transactions.size, 'transaction')}, with all other rows of these`,
    ...list([...transactions.values()], Math.min(limit, maxTransactions), transactionText),
    ...groups,
    ...(overtaken.length > 0
      ? [
          `Changed since, and left alone: ${counted(overtaken.length, 'row')}. Correct them by hand: history SPACE ID has their former values`,
        ]
      : []),
    ...list(
      overtaken,
      limit,
      ({ space, later: { id, kind, at, author } }) =>
        `${space.name} ${word(id)}  ${kind.toLowerCase()} at ${at.toISOString()} by ${authorText(author)}`,
    ),
    ...(confusions.size > 0
      ? [`Left alone, because an id was used again for another row: ${counted(confusions.size, 'row')}`]
      : []),
    ...list([...confusions], limit, ([staying, confusion]) => explainConfusion(staying, confusion)),
    ...unknown.map(
      ({ name }) => `The log of ${name} begins later: whatever these transactions have changed there stays`,
    ),
  ];
}

const nameRow = ({ space, id }: RowLog): string => `${space.name} ${word(id)}`;

function explainConfusion(staying: RowLog, { child, field, parent }: Confusion): string {
  const reason =
    staying === child
      ? `its former ${field.graphqlName} meant an earlier ${nameRow(parent)}`
      : `${nameRow(child)} refers to the row that has this id now`;
  return `${nameRow(staying)}  ${reason}`;
}

const actionOf = ({ space, first, last }: Reversal): string =>
  `${space.name}: ${first.previous === null ? 'remove' : last.row === null ? 'bring back' : 'change back'}`;

const list = <T>(items: readonly T[], limit: number, render: (item: T) => string): readonly string[] => [
  ...items.slice(0, limit).map((item) => `  ${render(item)}`),
  ...(items.length > limit ? [`  and ${items.length - limit} more`] : []),
];

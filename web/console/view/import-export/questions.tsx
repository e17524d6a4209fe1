import { useRef } from 'preact/hooks';
import type { ImportProblem } from '../../../../src/import-export/import/report.js';
import { camelCaseToWords } from '../../../spaces.js';
import { Button } from '../button.js';
import { type DropDownOptions, Select } from '../select.js';
import { emptyAnswer, type ImportAnswers } from './import-answers.js';

/*
 * When the dry run of an import finds an ambiguity, such as the date 01/02/2024, it reports a problem with a question:
 * the import option that settles it (`dates`), and the choices for that option (`dmy`, `mdy`).
 */

const optionTitles: Readonly<Record<string, string>> = {
  encoding: 'Encoding',
  delimiter: 'Delimiter',
  escapes: 'Backslashes',
  null: 'Cells without a value',
  reformatted: 'Values that a spreadsheet has changed',
  repeated: 'Duplicates of stored rows',
  decimal: 'Decimal sign',
  dates: 'Order in dates',
  century: 'Years with two digits',
  timezone: 'Time zone',
  sheet: 'Sheet',
  percent: 'Percentages',
  controls: 'Control characters',
  apostrophes: 'Apostrophes before -, +, = or @',
  bounds: 'Bounds of arrays',
  totals: 'Lines with sums',
  columns: 'References',
  header: 'First line',
};

/** The labels of choices, by `<option> <choice>`. */
const choiceLabels: Readonly<Record<string, string>> = {
  'encoding windows-1252': 'Windows-1252: Excel in Western languages',
  'encoding windows-1250': 'Windows-1250: Excel in Central European languages',
  'encoding windows-1251': 'Windows-1251: Excel in Cyrillic',
  'encoding windows-1253': 'Windows-1253: Excel in Greek',
  'encoding windows-1254': 'Windows-1254: Excel in Turkish',
  'encoding windows-1255': 'Windows-1255: Excel in Hebrew',
  'encoding windows-1256': 'Windows-1256: Excel in Arabic',
  'encoding windows-1257': 'Windows-1257: Excel in Baltic languages',
  'encoding windows-1258': 'Windows-1258: Excel in Vietnamese',
  'encoding windows-874': 'Windows-874: Excel in Thai',
  'encoding shift_jis': 'Shift JIS: Excel in Japanese',
  'encoding gbk': 'GBK: Excel in Simplified Chinese',
  'encoding big5': 'Big5: Excel in Traditional Chinese',
  'encoding euc-kr': 'EUC-KR: Excel in Korean',
  'encoding macintosh': 'Mac Roman: old Excel for Mac',
  'escapes backslash': 'Escapes of a database dump',
  'escapes none': 'Ordinary characters',
  [`null ${emptyAnswer}`]: 'Only empty cells',
  'reformatted keep': 'Keep the stored values',
  'reformatted write': 'Write the values of the file',
  'repeated add': 'Add them again',
  'decimal point': 'Point: 1,234.5',
  'decimal comma': 'Comma: 1.234,5',
  'dates dmy': 'Day, month, year',
  'dates mdy': 'Month, day, year',
  'dates ymd': 'Year, month, day',
  'percent fraction': 'As fractions: 52% is 0.52',
  'percent number': 'As numbers: 52% is 52',
  'controls remove': 'Remove them',
  'controls space': 'Replace them with spaces',
  'apostrophes remove': 'Remove them',
  'apostrophes keep': 'Keep them',
  'bounds drop': 'Keep only the items',
  'totals skip': 'Skip them as totals',
  'totals keep': 'Import them as rows',
  'header yes': 'Is a header',
  'header no': 'Is a row',
};

/** The choices of the options that the gateway can guess. It reports a guess in a warning, which lists no choices. */
const choicesByGuessableOption: Readonly<Record<string, readonly string[]>> = {
  escapes: ['backslash', 'none'],
  totals: ['skip', 'keep'],
  null: ['NULL', '\\N', 'null', emptyAnswer],
};

interface Props {
  readonly problems: readonly ImportProblem[];
  readonly warnings: readonly string[];
  readonly answers: ImportAnswers;
  /** True if the dialog has a form for the columns, which answers the questions about columns. */
  readonly hasMappingForm: boolean;
  readonly onAnswer: (answers: ImportAnswers) => void;
}

/** Shows a control for each question of the dry run, and for each option that the gateway has guessed. */
export function ImportQuestions({ problems, warnings, answers, hasMappingForm, onAnswer }: Props) {
  const guessedOptions = findGuessedOptions(warnings);
  const choicesByOption = useAccumulatedChoices(problems, guessedOptions, { warnings, hasMappingForm });
  const isInMappingForm = (option: string) => hasMappingForm && (option === 'columns' || option === 'header');
  // The option `ignore` takes several column names, so it gets checkboxes and not a drop-down.
  const dropDowns = [...choicesByOption].filter(
    ([option]) => option !== 'ignore' && !isInMappingForm(option),
  );

  return (
    <>
      {dropDowns.map(([option, choices]) => (
        <OptionSelect
          key={option}
          option={option}
          choices={choices}
          isGuessed={guessedOptions.includes(option)}
          answer={answers[option] ?? ''}
          onAnswer={(answer) => onAnswer({ ...answers, [option]: answer })}
        />
      ))}
      <SkipColumnCheckboxes
        choices={choicesByOption.get('ignore') ?? []}
        answer={answers['ignore'] ?? ''}
        onAnswer={(answer) => onAnswer({ ...answers, ignore: answer })}
      />
    </>
  );
}

/**
 * Returns the options that the gateway has guessed. Warnings are plain strings, so a guess is recognized by its advice on how to override
 * it, such as `the parameter escapes`. That wording comes from src/import-export/import/options.ts.
 */
function findGuessedOptions(warnings: readonly string[]): readonly string[] {
  return Object.keys(choicesByGuessableOption).filter((option) =>
    warnings.some((warning) => warning.includes(`the parameter ${option}`)),
  );
}

/**
 * Returns the choices of every option that was asked about or guessed since the component was mounted. The next dry run does
 * not repeat an answered question, but its control must stay, so that the user can change the answer.
 */
function useAccumulatedChoices(
  problems: readonly ImportProblem[],
  guessedOptions: readonly string[],
  { warnings, hasMappingForm }: Pick<Props, 'warnings' | 'hasMappingForm'>,
): ReadonlyMap<string, readonly string[]> {
  const choicesByOption = useRef(new Map<string, readonly string[]>()).current;

  // The form for the columns answers the questions that come with a layout, also those of the other columns.
  const asksForMapping = problems.some(({ layout }) => layout !== undefined);
  const questions = problems.flatMap(({ question }) => question ?? []);
  for (const question of [...questions, ...warnings.flatMap(findNullQuestion)]) {
    if (question.option === 'ignore' && asksForMapping && hasMappingForm) continue;
    const choices = new Set(choicesByOption.get(question.option));
    // In a drop-down, '' means "not answered", so an empty choice needs a placeholder.
    for (const choice of question.choices) choices.add(choice === '' ? emptyAnswer : choice);
    choicesByOption.set(question.option, [...choices]);
  }

  for (const option of guessedOptions) {
    if (!choicesByOption.has(option)) choicesByOption.set(option, choicesByGuessableOption[option] ?? []);
  }
  return choicesByOption;
}

/** Matches a warning such as `"#N/A" in the column "Note" is read as a string`, and captures the cell. */
const markerWarning = /^"(#[^"]+)" in the column .* is read as a string/;

function findNullQuestion(warning: string): readonly NonNullable<ImportProblem['question']>[] {
  const marker = markerWarning.exec(warning)?.[1];
  return marker === undefined ? [] : [{ option: 'null', choices: [marker, ''] }];
}

/** A file can have several markers for null. Adds a choice for all of them, which has one marker on each line. */
function listNullChoices(choices: readonly string[]): readonly string[] {
  const markers = choices.filter((choice) => choice !== emptyAnswer);
  const isSuggestionsOnly = choices === choicesByGuessableOption['null'];
  return markers.length < 2 || isSuggestionsOnly ? choices : [markers.join('\n'), ...choices];
}

function listOfferedChoices(option: string, choices: readonly string[]): readonly string[] {
  // The gateway's question lists only UTC, but the option accepts any time zone.
  if (option === 'timezone') return listTimeZones();
  return option === 'null' ? listNullChoices(choices) : choices;
}

interface QuestionProps {
  readonly choices: readonly string[];
  /** The current answer. Empty until the user has answered. */
  readonly answer: string;
  readonly onAnswer: (answer: string) => void;
}

interface OptionSelectProps extends QuestionProps {
  readonly option: string;
  /** True if the gateway has guessed a value. The user can correct a guess, but need not answer. */
  readonly isGuessed: boolean;
}

function OptionSelect({ option, choices, isGuessed, answer, onAnswer }: OptionSelectProps) {
  const offeredChoices = listOfferedChoices(option, choices);
  const labeledChoices: DropDownOptions = offeredChoices.map((choice) => [
    choice,
    formatChoice(option, choice),
  ]);
  const placeholder = isGuessed ? 'As detected' : 'Choose…';

  return (
    <label>
      <span class="caption">{optionTitles[option] ?? option}</span>
      <Select
        value={answer}
        aria-invalid={answer === '' && !isGuessed}
        options={[['', placeholder], ...labeledChoices]}
        onInput={onAnswer}
      />
    </label>
  );
}

/** Lists all time zones, beginning with the browser's zone and UTC. */
function listTimeZones(): readonly string[] {
  const browserZone = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  const zones = new Set([browserZone, 'UTC', ...Intl.supportedValuesOf('timeZone')]);
  return [...zones];
}

function formatChoice(option: string, choice: string): string {
  // A choice for `century` is the first of the hundred years that two digits can stand for.
  if (option === 'century') return `${choice} to ${Number(choice) + 99}`;
  return choiceLabels[`${option} ${choice}`] ?? choice.replaceAll('\n', ' and ');
}

/** Offers to skip columns that cannot be imported. Each choice, and the answer, is a comma-separated list of column names. */
function SkipColumnCheckboxes({ choices, answer, onAnswer }: QuestionProps) {
  const offeredColumns = new Set(choices.flatMap((names) => names.split(',')));
  const skippedColumns = answer.split(',').filter((name) => name !== '');

  function toggleColumn(column: string): void {
    const nextColumns = skippedColumns.includes(column)
      ? skippedColumns.filter((name) => name !== column)
      : [...skippedColumns, column];
    onAnswer(nextColumns.join(','));
  }

  return (
    <>
      {[...offeredColumns].map((column) => (
        <label key={column} class="option">
          <input
            type="checkbox"
            checked={skippedColumns.includes(column)}
            onChange={() => toggleColumn(column)}
          />
          Skip the column {column}
        </label>
      ))}
    </>
  );
}

interface UpdateQuestionProps {
  /** The comma-separated fields of the unique key by which stored rows would be found. */
  readonly upsertKey: string;
  /** Receives `upsertKey` to update stored rows, or the empty string to only add rows. */
  readonly onAnswer: (answer: string) => void;
}

/** Asks whether rows that cannot be added should update the stored rows with the same key. */
export function UpdateQuestion({ upsertKey, onAnswer }: UpdateQuestionProps) {
  const keyTitle = camelCaseToWords(upsertKey).replaceAll(',', ' and ');
  return (
    <>
      Update the stored rows that have the same {keyTitle}?{' '}
      <Button kind="primary" onPress={() => onAnswer(upsertKey)}>
        Update by {keyTitle}
      </Button>{' '}
      <Button onPress={() => onAnswer('')}>Only add rows</Button>
    </>
  );
}

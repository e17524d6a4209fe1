import { useRef } from 'preact/hooks';
import type { ImportProblem } from '../../../../src/import-export/import/report.js';
import { wordsOf } from '../../../spaces.js';
import { Button } from '../button.js';
import { Select } from '../select.js';

export type Answers = Readonly<Record<string, string>>;

/** Stands for the answer that is the empty string, which in a select means no answer. */
export const emptyAnswer = '#empty';

const titles: Answers = {
  encoding: 'Encoding',
  delimiter: 'Delimiter',
  escapes: 'Backslashes',
  null: 'Cells without a value',
  reformatted: 'Values that a spreadsheet has changed',
  repeated: 'Rows that equal stored ones',
  decimal: 'Decimal sign',
  dates: 'Order in dates',
  century: 'Years with two digits',
  timezone: 'Time zone',
};

const labels: Answers = {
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
};

/** The choices of the options that a warning can name. */
const guesses: Readonly<Record<string, readonly string[]>> = {
  encoding: ['windows-1252', 'windows-1250', 'windows-1251', 'macintosh'],
  escapes: ['backslash', 'none'],
  null: ['NULL', '\\N', 'null', emptyAnswer],
};

const labelOf = (option: string, choice: string): string =>
  option === 'century' ? `${choice} to ${Number(choice) + 99}` : (labels[`${option} ${choice}`] ?? choice);

interface Props {
  readonly problems: readonly ImportProblem[];
  readonly warnings: readonly string[];
  readonly answers: Answers;
  readonly onAnswer: (answers: Answers) => void;
}

function timeZones(): readonly string[] {
  const own = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  return [...new Set([own, 'UTC', ...Intl.supportedValuesOf('timeZone')])];
}

/** A control for each question of the check. It stays after its answer, so that this can be changed. */
export function Questions({ problems, warnings, answers, onAnswer }: Props) {
  const asked = useRef(new Map<string, readonly string[]>()).current;
  for (const { option, choices } of problems.flatMap(({ question }) => question ?? []))
    asked.set(option, [
      ...new Set([...(asked.get(option) ?? []), ...choices.map((each) => each || emptyAnswer)]),
    ]);
  // A guess can be corrected, but needs no answer.
  const guessed = Object.keys(guesses).filter((option) =>
    warnings.some((each) => each.includes(`the parameter ${option}`)),
  );
  for (const option of guessed) if (!asked.has(option)) asked.set(option, guesses[option] ?? []);
  const ignored = answers['ignore']?.split(',').filter((name) => name !== '') ?? [];
  const toggle = (name: string) =>
    ignored.includes(name) ? ignored.filter((each) => each !== name) : [...ignored, name];
  const unknown = new Set(asked.get('ignore')?.flatMap((names) => names.split(',')));
  return (
    <>
      {[...asked]
        .filter(([option]) => option !== 'ignore')
        .map(([option, choices]) => (
          <label key={option}>
            <span class="caption">{titles[option] ?? option}</span>
            <Select
              value={answers[option] ?? ''}
              aria-invalid={!answers[option] && !guessed.includes(option)}
              options={[
                ['', guessed.includes(option) ? 'As detected' : 'Choose…'],
                ...(option === 'timezone' ? timeZones() : choices).map(
                  (each) => [each, labelOf(option, each)] as const,
                ),
              ]}
              onInput={(value) => onAnswer({ ...answers, [option]: value })}
            />
          </label>
        ))}
      {[...unknown].map((name) => (
        <label key={name} class="option">
          <input
            type="checkbox"
            checked={ignored.includes(name)}
            onChange={() => onAnswer({ ...answers, ignore: toggle(name).join() })}
          />
          Skip the column {name}
        </label>
      ))}
    </>
  );
}

/** For rows that cannot be added, but have a key. The answer is that key, or the empty text. */
export function UpdateQuestion({ by, onAnswer }: { by: string; onAnswer: (by: string) => void }) {
  const key = wordsOf(by).replaceAll(',', ' and ');
  return (
    <>
      Update the stored rows that have the same {key}?{' '}
      <Button kind="primary" onPress={() => onAnswer(by)}>
        Update by {key}
      </Button>{' '}
      <Button onPress={() => onAnswer('')}>Only add rows</Button>
    </>
  );
}

import { formatQuantity } from '../../base/quantities.js';
import { quoteForShell } from '../../base/shell-words.js';
import type { FileJob } from '../../import-export/file-job.js';
import type { FolderTable } from '../../import-export/folder/folder.js';
import { Importer } from '../../import-export/import/import.js';
import type { ImportProblem } from '../../import-export/import/report.js';
import { UnreadableFileError, type RowFile } from '../../import-export/read/row-file.js';
import type { CommandArguments, GivenOption } from '../command-arguments.js';
import { chooseFileFormat } from './file-format.js';
import type { MatchedTable } from './folder-tables.js';
import { renderProblem } from './import-text.js';
import { addOptions } from './table-options.js';

/* Collects the questions of all files of a folder, so that one more command can answer them all. */

type Question = NonNullable<ImportProblem['question']>;

/** The first problem with a question, and the other columns that have the same question. */
interface AskedQuestion {
  readonly question: Question;
  readonly problem: ImportProblem;
  readonly table: FolderTable;
  readonly places: Set<string>;
}

/** These options cannot be tried with an arbitrary choice, or hide no other question. */
const optionsWithoutTrial = ['columns', 'reformatted', 'repeated'];
/** The answers to these options are about columns, lines or sheets, so each fits only one file. */
const optionsForOneFile = ['columns', 'ignore', 'header', 'sheet', 'totals'];
/** An answer can reveal a further question a few times in a row: encoding, header, columns, order of dates, century, time zone. */
const maxRounds = 8;
const maxListedPlaces = 5;

export class FolderQuestions {
  readonly #asked = new Map<string, AskedQuestion>();
  readonly #questionsByTable = new Map<string, Map<string, Question>>();

  get count(): number {
    return this.#asked.size;
  }

  add(table: FolderTable, problem: ImportProblem): void {
    const tableName = table.name;
    const { question, column } = problem;
    if (question === undefined) return;

    const questionKey = JSON.stringify(question);
    this.#questionsByTable.getOrInsertComputed(tableName, () => new Map()).set(questionKey, question);

    const key = optionsForOneFile.includes(question.option) ? tableName + questionKey : questionKey;
    const asked = this.#asked.getOrInsertComputed(key, () => ({
      question,
      problem,
      table,
      places: new Set(),
    }));
    asked.places.add(column === null ? tableName : `${column} of ${tableName}`);
  }

  /**
   * One question can hide another: `03/04/25 13:00` has no century until its order is known, and an unknown column keeps all rows from
   * being read. So this method reads the table again with an arbitrary answer to each question, until no new question appears.
   */
  async addHiddenQuestions(
    { table, args }: MatchedTable,
    createJob: (args: CommandArguments) => FileJob,
  ): Promise<void> {
    let answerCount = 0;
    for (let round = 0; round < maxRounds; round++) {
      const answers = this.#listArbitraryAnswers(table.name);
      if (answers.length === answerCount) return;
      answerCount = answers.length;

      const job = createJob(addOptions(args, answers));
      const addProblem = (problem: ImportProblem) => this.add(table, problem);
      const importer = new Importer(job, {
        format: chooseFileFormat(table.path, args),
        listener: (event) => (event.type === 'problem' ? addProblem(event) : undefined),
        operator: { onWarning() {}, async onChecked() {} },
      });
      const check = await importer.open(table.source, {});
      if (check !== null) await readProblems(check.plan.file, addProblem, job.signal);
    }
  }

  #listArbitraryAnswers(tableName: string): readonly GivenOption[] {
    const questions = [...(this.#questionsByTable.get(tableName)?.values() ?? [])];
    return questions
      .filter(({ option }) => !optionsWithoutTrial.includes(option))
      .map(({ option, choices }) => ({ name: `--${option}`, value: choices[0] }));
  }

  render(): readonly string[] {
    const lines = [...this.#asked.values()].flatMap((asked) => [
      renderProblem(asked.table.location, asked.problem),
      ...renderOtherPlaces(asked),
      ...renderAnswersForOneFile(asked),
    ]);
    const advice =
      'Repeat the command with an option for each question. An option applies to all files, unless a file comes first: --dates orders.csv:dmy';
    return lines.length === 0 ? [] : [...lines, advice];
  }
}

async function readProblems(
  file: RowFile,
  onProblem: (problem: ImportProblem) => void,
  signal: AbortSignal,
): Promise<void> {
  try {
    for await (const rows of file.rows()) {
      signal.throwIfAborted();
      for (const problem of rows.flatMap(({ problems }) => problems)) onProblem(problem);
    }
  } catch (error) {
    if (!(error instanceof UnreadableFileError)) throw error;
    for (const problem of error.problems) onProblem(problem);
  }
}

function renderOtherPlaces({ places }: AskedQuestion): readonly string[] {
  const [, ...others] = places;
  if (others.length === 0) return [];

  const listed = others.slice(0, maxListedPlaces).join(', ');
  const rest =
    others.length > maxListedPlaces
      ? `, and ${formatQuantity(others.length - maxListedPlaces, 'more column')}`
      : '';
  return [`  Also in ${listed}${rest}`];
}

function renderAnswersForOneFile({ question: { option, choices }, table }: AskedQuestion): readonly string[] {
  if (!optionsForOneFile.includes(option)) return [];

  const values = option === 'columns' ? ['…'] : choices;
  const answers = values.map((value) => `--${option} ${quoteForShell(`${table.name}:${value}`)}`);
  return [`  For this file only: ${answers.join(' or ')}`];
}

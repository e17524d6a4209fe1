import { writeTable } from '../../testkit/generated-table.js';
import { GraphQLClient } from '../../testkit/graphql-client.js';
import { releaseSpaces, runToEnd } from '../../testkit/project-commands.js';
import { gatewayName } from '../harness/bench-targets.js';
import { format } from '../harness/format-results.js';
import type { Question } from './answers.js';
import {
  createFirmTables,
  derivedQuestions,
  findLead,
  firmSpaces,
  generateFirmTables,
  head,
  listManagerQuestions,
} from './firm.js';
import { renderSlowdowns, renderSpeeds } from './report.js';
import { type Timings, compareSides, createReader, runRounds } from './rounds.js';
import { type Run, startGatewayWithTokens } from './site.js';

const emptyRequest: Question = {
  name: 'empty request',
  list: '',
  selection: '',
  sql: 'select where false',
  isEmpty: true,
};
/** The questions of a lead take about a millisecond, so they need more rounds for a steady median. */
const leadRoundsFactor = 100;
/** V8 has optimized the path of a request only after some thousands of them. */
const warmUpFactor = 5;
/** The target for ten times the rows. */
const maxGrowth = 1.2;

/** The part `firm`: derived fields and a tree, beside joins and recursive queries. Resolves to its report. */
export async function measureFirm(run: Run, releases: AsyncDisposableStack): Promise<string> {
  const { site, output } = run;
  const rowCount = Math.round(run.rows / 5);
  await output.terminal.showProgress('Importing the firm', loadFirm(run, rowCount));
  const signIn = await startGatewayWithTokens({ ...site, releases }, 'workers:read,interns:read');

  const lead = findLead(rowCount);
  const leadQuestions = listManagerQuestions('lead', lead);
  const leadRounds = leadRoundsFactor * run.rounds;
  const readAs = ({ url, headers }: Caller) => createReader({ ...site, url }, { headers });
  const warmUp = {
    questions: leadQuestions,
    subject: { name: gatewayName, ask: readAs(signIn(lead)) },
    baseline: { name: 'PostgreSQL', ask: run.askPostgres },
    rounds: warmUpFactor * leadRounds,
  };
  await output.terminal.showProgress('Warming up', runRounds(warmUp));
  const medians = [
    ...(await compareWithPostgres(run, derivedQuestions, { url: site.url, headers: {} })),
    ...(await compareWithPostgres(run, listManagerQuestions('head', head), signIn(head))),
    ...(await compareWithPostgres({ ...run, rounds: leadRounds }, leadQuestions, signIn(lead))),
  ];

  const askInterns = readAs(signIn(findLead(rowCount / 10)));
  const prepare = () => changeOtherRow(site);
  const subject = { name: `${format(rowCount)} rows`, ask: readAs(signIn(lead)), prepare };
  const baseline = {
    name: 'a tenth',
    prepare,
    ask: (question: Question) => askInterns({ ...question, list: 'interns' }),
  };
  const growth = await compareSides(
    { questions: leadQuestions, subject, baseline, rounds: leadRounds },
    output,
  );

  const speeds = renderSpeeds({ subject: gatewayName, baseline: 'PostgreSQL', medians }, { mean: 1.3 });
  return `\nA firm of ${format(rowCount)}, without the time of an empty request:${speeds}\n${renderSlowdowns(growth, maxGrowth)}`;
}

async function loadFirm({ site, sql }: Run, rowCount: number): Promise<void> {
  await releaseSpaces(site, firmSpaces);
  await sql.query(createFirmTables);
  for (const table of generateFirmTables(rowCount)) {
    const path = await writeTable(site.directory, table);
    await runToEnd(site, ['import', table.name, path]);
    await sql.copy(table.name, path);
  }
  await sql.query('vacuum analyze; checkpoint');
}

/** Until any row changes, a node would reuse the walks of the previous request. PostgreSQL walks each time. */
const changeOtherRow = ({ cluster }: Run['site']) =>
  cluster.evaluate("box.space.employees:update(box.space.employees.index[0]:min()[1], {{'+', 4, 1}})");

interface Caller {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
}

/** Subtracts from the times of each side its time for an empty request. */
async function compareWithPostgres(
  { site, askPostgres, rounds, output }: Run,
  questions: readonly Question[],
  { url, headers }: Caller,
): Promise<Timings['medians']> {
  const client = new GraphQLClient(url);
  const read = createReader({ ...site, url }, { headers });
  const ask = (question: Question) =>
    question === emptyRequest
      ? client.ask({ query: '{ __typename }', headers }).then(() => [])
      : read(question);
  const subject = { name: gatewayName, ask, reference: askPostgres, prepare: () => changeOtherRow(site) };
  const baseline = { name: 'PostgreSQL', ask: askPostgres };
  const timings = await compareSides(
    { questions: [emptyRequest, ...questions], subject, baseline, rounds },
    output,
  );

  const [empty = { subjectMs: 0, baselineMs: 0 }, ...others] = timings.medians;
  return others.map((whole) => {
    const subjectMs = whole.subjectMs - empty.subjectMs;
    const baselineMs = whole.baselineMs - empty.baselineMs;
    return { question: whole.question, subjectMs, baselineMs, ratio: subjectMs / baselineMs };
  });
}

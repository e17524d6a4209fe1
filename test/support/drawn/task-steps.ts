import { expect } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { indexById, indexSpaces, parseRow, toApi } from './api-values.js';
import {
  getSpace,
  nameRow,
  pascalCase,
  toList,
  toMap,
  writePermission,
  type Row,
  type Space,
  type User,
  type Value,
} from './declaration.js';
import { drawWrite, toCall } from './draw-writes.js';
import { predictEach, type Action, type EachPrediction, type Visit } from './each-model.js';
import { getBypassedSpace, type EachVariant } from './operations.js';
import { listCodes, node, type Project } from './project.js';
import { drawUsefulFilter } from './read-steps.js';
import type { Actor } from './sight.js';
import { predictWrites } from './write-model.js';
import { drawSequence, leavesEnoughRows } from './write-steps.js';

/* Starts the tasks of operations.ts, and compares what they see and write with the model. */

const countTasksInLua = `local counts = {stored = 0, failed = 0}
  for _, name in ipairs((...)) do
    local kind = require('records.tasks.storage').read_kind(name)
    counts.stored, counts.failed = counts.stored + kind.rows, counts.failed + kind.failed
  end
  return counts`;

/** Resolves to the number of failed tasks of these kinds, when no other tasks are left. */
async function waitForTasks({ cluster }: Project, kinds: readonly string[]): Promise<number> {
  const countFailed = async () => {
    const { stored, failed } = toMap(await cluster.evaluate(node, countTasksInLua, kinds));
    return stored === failed ? Number(failed) : null;
  };
  return waitFor(`the tasks ${kinds.join(', ')} have ended`, countFailed, { timeoutMs: 60_000 });
}

/** Resolves to what the tasks of a run have stored in `visits`, after checking who has stored it. */
async function readSeen(project: Project, run: number, { user }: Actor): Promise<readonly Row[]> {
  const query = 'query ($options: JSON!) { findStored(space: "visits", options: $options) }';
  const visits = toList(await project.ask(query, { options: { filter: { run: { eq: run } } } })).map(toMap);
  const subject = user.claims['sub'] ?? null;
  expect(
    visits.filter(({ author }) => author !== subject),
    'visits with another preset',
  ).toEqual([]);
  return visits.map(({ seen }) => toMap(seen));
}

/** A task with `as: 'caller'` that reads all spaces and then writes. No way to start it passes on more than the caller's access. */
export async function runJob(project: Project): Promise<void> {
  const { dice, declaration } = project;
  const actor = { user: dice.oneOf(declaration.users), isCode: true };
  const sight = project.sightOf(actor);
  const drawJob = () => {
    const writes = drawSequence({ project, sight, space: dice.oneOf(declaration.spaces) });
    return { writes, outcome: predictWrites(sight, writes, 'sequence') };
  };
  const causeCount = dice.chance(0.6) ? 0 : 1;
  const candidates = dice
    .repeat(15, 15, drawJob)
    .filter(({ outcome }) => outcome.causes.length === causeCount && leavesEnoughRows(project, outcome.data));
  const chosen = project.chooseRarest(
    candidates,
    ({ writes, outcome }) => `job, ${writes[0]?.kind}: ${outcome.causes[0] ?? 'applied'}`,
  );
  if (chosen === undefined) return;

  const [run, kinds] = [project.nextNumber(), ['relay', 'job']];
  const start = dice.pick(['startJob', 'startRelay', 'startJobBypassing']);
  const query = `mutation ($run: Int!, $calls: JSON!) { ${start}(run: $run, calls: $calls) }`;
  const { errors } = await project.post(actor.user, query, {
    run,
    calls: chosen.writes.map((write) => toCall(write)),
  });
  expect(errors).toBeUndefined();
  await waitForTasks(project, kinds);

  const parseSeen = (seen: Row) =>
    indexSpaces(declaration, ({ name, fields }) => toList(seen[name]).map((row) => parseRow(fields, row)));
  const visible = indexSpaces(declaration, (space) => sight.list(space));
  const seen = await readSeen(project, run, actor);
  expect(seen.map(parseSeen), `refused for: ${chosen.outcome.causes.join()}`).toEqual(
    causeCount === 0 ? [visible] : [],
  );
  await project.expectData(chosen.outcome.data);
}

interface Selection {
  readonly variant: EachVariant;
  readonly user: User;
  readonly action: Action;
}

function getActor(
  { declaration }: Project,
  { variant, user }: Pick<Selection, 'variant' | 'user'>,
  space: Space,
): Actor {
  if (variant === 'AsCaller') return { user, isCode: true };
  if (variant === 'Bypassing')
    return { user, isCode: true, bypassed: [getBypassedSpace(declaration, space).name] };
  const bypassed = declaration.spaces.map(({ name }) => name);
  return {
    user: { name: 'task', claims: {}, permissions: [] },
    isCode: true,
    bypassed,
    keepsStamps: variant === 'Untouched',
  };
}

const hasCaller = (variant: EachVariant): boolean => variant === 'AsCaller' || variant === 'Bypassing';

function drawSelection(project: Project, variant: EachVariant, space: Space): Selection {
  const { dice, declaration } = project;
  const user = dice.oneOf(declaration.users);
  const sight = project.sightOf(getActor(project, { variant, user }, space));
  const filter = dice.chance(0.15)
    ? {}
    : drawUsefulFilter(project, hasCaller(variant) ? project.sightOf({ user }) : sight, space);
  const { expected: _expected, ...ownWrite } = drawWrite(
    { project, sight, space },
    dice.pick(['update', 'update', 'remove']),
  );

  const bypassed = getBypassedSpace(declaration, space);
  const other = dice.chance(0.6) ? bypassed : dice.oneOf(declaration.spaces.filter((each) => each !== space));
  const otherWrites = dice.chance(0.4) ? [drawWrite({ project, sight, space: other }, 'update')] : [];
  const counted = dice.chance(0.3) ? dice.oneOf(declaration.spaces) : null;
  return { variant, user, action: { space, filter, ownWrite, otherWrites, counted } };
}

/** Lists the spaces whose rows a filter tests through relations and derived fields. */
function listReachedSpaces(project: Project, space: Space, filter: Value): readonly string[] {
  return Object.entries(toMap(filter)).flatMap(([key, value]) => {
    if (['and', 'or', 'not'].includes(key))
      return [value].flat().flatMap((part) => listReachedSpaces(project, space, part));
    const relation = space.relations.find(({ name }) => name === key);
    if (relation === undefined)
      return space.derived.find(({ name }) => name === key)?.formula?.relation.target ?? [];
    return [relation.target].concat(
      listReachedSpaces(project, getSpace(project.declaration, relation.target), value),
    );
  });
}

/** Returns why the mutation refuses to start the task, or null. */
function findStartRefusal(
  project: Project,
  { variant, user, action: { space, filter } }: Selection,
): string | null {
  const causes = {
    'no permission': !user.permissions.includes(writePermission),
    'hidden field': hasCaller(variant) && !project.sightOf({ user }).canFilter(space, filter),
    'bypassed space':
      variant === 'Bypassing' &&
      listReachedSpaces(project, space, filter).includes(getBypassedSpace(project.declaration, space).name),
  };
  const found = Object.entries(causes).filter(([, applies]) => applies);
  return found.length === 0 ? null : found.map(([cause]) => cause).join();
}

/** Each row that fails or reads costs a commit of its own. */
const maxSlowRows = 30;

const candidateCount = 3;
const maxDrawCount = 12;

interface Candidate {
  readonly selection: Selection;
  readonly kind: string;
  /** Null if the task must not start. */
  readonly prediction: EachPrediction | null;
}

function drawCandidate(project: Project, variant: EachVariant, space: Space): Candidate | null {
  const selection = drawSelection(project, variant, space);
  const { action } = selection;
  const refusal = findStartRefusal(project, selection);
  if (refusal !== null) return { selection, kind: `${variant}: ${refusal}`, prediction: null };

  const prediction = predictEach(project.sightOf(getActor(project, selection, space)), action);
  if (prediction === null || prediction.visits.length === 0 || !leavesEnoughRows(project, prediction.data))
    return null;
  const isSlow = ({ result }: Visit) => result !== 'done' || action.counted !== null;
  if (prediction.visits.filter(isSlow).length > maxSlowRows) return null;
  const results = [...new Set(prediction.visits.map(({ result }) => result))].toSorted();
  const details = [space.name, action.ownWrite.kind, action.otherWrites.length, ...results];
  return { selection, kind: `${variant}: ${details.join()}`, prediction };
}

/** A task with `each` over a drawn filter, which updates or removes each row. */
export async function runEach(project: Project, variant: EachVariant, space: Space): Promise<void> {
  const candidates: Candidate[] = [];
  for (let count = 0; count < maxDrawCount && candidates.length < candidateCount; count += 1) {
    const candidate = drawCandidate(project, variant, space);
    if (candidate !== null) candidates.push(candidate);
  }
  const chosen = project.chooseRarest(candidates, ({ kind }) => kind);
  if (chosen === undefined) return;
  const { selection, prediction } = chosen;
  const { filter, ownWrite, otherWrites, counted } = selection.action;

  const [run, name] = [project.nextNumber(), pascalCase(space.name) + variant];
  const filterType = hasCaller(variant) ? `${pascalCase(nameRow(space.name))}Filter` : 'JSON';
  const query = `mutation ($run: Int!, $calls: JSON!, $counted: String, $filter: ${filterType}!) { start${name}(run: $run, calls: $calls, counted: $counted, filter: $filter) }`;
  const calls = [toCall(ownWrite, 'ROW'), ...otherWrites.map((write) => toCall(write))];
  const failedBefore = await waitForTasks(project, [`each${name}`]);
  const response = await project.post(selection.user, query, {
    run,
    calls,
    counted: counted?.name,
    filter: toApi(filter),
  });
  expect(listCodes(response), JSON.stringify(response.errors)).toEqual(
    prediction === null ? ['FORBIDDEN'] : [],
  );
  const failedTaskCount = (await waitForTasks(project, [`each${name}`])) - failedBefore;

  const seen = await readSeen(project, run, getActor(project, selection, space));
  if (prediction === null) expect(seen).toEqual([]);
  else expectVisits(space, { seen, failedTaskCount }, prediction.visits);
  await project.expectData(prediction?.data ?? project.data);
}

/** A row that fails has none of its writes, and so no visit. A row that a rule refuses leaves no failed task. */
function expectVisits(
  space: Space,
  actual: { seen: readonly Row[]; failedTaskCount: number },
  visits: readonly Visit[],
): void {
  const done = visits.filter(({ result }) => result === 'done');
  const seenRows = actual.seen
    .filter((seen) => 'row' in seen)
    .map(({ row, count = null }) => Object.assign({ count }, parseRow(space.fields, row)));
  const expectedRows = done.map(({ row, count }) => Object.assign({ count }, row));
  expect(indexById(space, seenRows), 'the visited rows').toEqual(indexById(space, expectedRows));
  expect(
    actual.seen.filter((seen) => 'done' in seen),
    'onDone',
  ).toEqual([{ done: done.length, failed: visits.length - done.length }]);
  const countResults = (...results: Visit['result'][]) =>
    visits.filter(({ result }) => results.includes(result)).length;
  expect(actual.failedTaskCount, 'the new failed tasks').toBeGreaterThanOrEqual(countResults('failed'));
  expect(actual.failedTaskCount, 'the new failed tasks').toBeLessThanOrEqual(
    countResults('failed', 'forbidden or failed'),
  );
}

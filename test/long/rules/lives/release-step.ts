import { expect } from 'vitest';
import { chooseNextCardDesign, releaseCardDesign } from './cards/card-release.js';
import type { Step } from './client-steps.js';
import {
  listDeclaredFields,
  moveIndex,
  projectRules,
  taskRules,
  taskWriteRules,
  type Design,
  type Naming,
} from './design.js';
import type { Life } from './life.js';
import { listFractions, overwriteEverywhere } from './model.js';

type Edit = (design: Design, life: Life) => void;

function rename(naming: Naming, name: string): void {
  naming.former ??= naming.name;
  naming.name = name;
}

const renameField: Edit = (design, life) => {
  const field = life.chance(0.4) ? 'credit' : (life.pick(listDeclaredFields(design)) ?? 'title');
  if (field === 'note' && life.design.note !== 'declared') return;
  const ending = field === 'project' || field === 'review' ? '_id' : '';
  rename(design.fields[field], `${field}${life.nextNumber()}${ending}`);
};

const renameSpace: Edit = (design, life) => rename(design.tasks, `v${life.nextNumber()}_tasks`);

const reorder: Edit = (design, life) => {
  const places = new Map(design.order.map((field) => [field, life.random.next()]));
  design.order.sort((a, b) => (places.get(a) ?? 0) - (places.get(b) ?? 0));
};

const nameLists: Edit = (design) => {
  design.hasInverses = true;
};

const retype: Edit = (design) => {
  design.creditType = design.creditType === 'number' ? 'unsigned' : 'number';
};

/** Hides or erases the note, or declares it again. */
const changeNote: Edit = (design, life) => {
  const { note, fields } = life.design;
  design.fields.note = {
    name: note === 'erased' ? `note${life.nextNumber()}` : fields.note.name,
    former: null,
  };
  if (note === 'declared') design.note = life.random.pick(['hidden', 'erased']);
  else design.note = note === 'hidden' && life.chance(0.3) ? 'erased' : 'declared';
};

const changeRules: Edit = (design, { random }) => {
  design.projectRule = random.pick(projectRules);
  design.taskRule = random.pick(['tenant', ...taskRules]);
  design.noteRule = random.pick(taskRules);
};

const changeWriteRules: Edit = (design, life) => {
  design.taskWrites = life.random.pick(taskWriteRules);
  design.guardsOwner = life.chance(0.4);
};

/** Each with the probability that a release has it. */
const edits: readonly (readonly [Edit, number])[] = [
  [renameField, 0.6],
  [renameSpace, 0.12],
  [reorder, 0.25],
  [nameLists, 0.08],
  [retype, 0.3],
  [changeNote, 0.25],
  [changeRules, 0.35],
  [changeWriteRules, 0.4],
];

/** Then a narrower type is accepted, and the history has values that no longer fit. Chance alone rarely finds this moment. */
const hasOnlyPastFractions = ({ data }: Life): boolean =>
  listFractions(data).length === 0 &&
  data.tasks.log.slice(-10).some(({ before }) => before !== null && !Number.isInteger(before.credit));

export const release: Step = async (life) => {
  const next = structuredClone(life.design);
  // A former name lasts for one release.
  for (const naming of [next.tasks, ...Object.values(next.fields)]) naming.former = null;
  for (const [edit, probability] of edits) if (life.chance(probability)) edit(next, life);
  if (hasOnlyPastFractions(life)) next.creditType = 'unsigned';
  moveIndex(next);
  const nextCards = chooseNextCardDesign(life.cards);
  const rankCount = life.reports.nextRankCount;

  const formerId = await life.readTaskSpaceId();
  await life.saveDesign(next, nextCards, rankCount);
  const { isOk, output } = await life.run(['release']);
  const what = `release ${JSON.stringify(next)}\n${JSON.stringify(nextCards)}\n${output}`;
  if (next.taskWrites === 'incomplete') {
    expect([isOk, output], what).toEqual([false, expect.stringContaining('remove')]);
    await life.saveDesign(life.design);
    return `refused: ${what}`;
  }
  if (!isOk) {
    if (!output.includes('Nothing was released')) throw new Error(`An incomplete ${what}`);
    // No stored row can stand in the way of a constraint.
    expect(output).not.toMatch(/^In the way\n(?: .*\n)* .*(cards|boards)/m);
    await life.saveDesign(life.design);
    return `refused: ${what}`;
  }
  if (life.canRebuild) expect(await life.readTaskSpaceId(), `No rebuild in the ${what}`).not.toBe(formerId);
  life.design = next;
  life.reports.rankCount = rankCount;
  releaseCardDesign(life.cards, nextCards, output);
  if (next.note === 'erased') overwriteEverywhere(life.data, { note: null });
  return what;
};

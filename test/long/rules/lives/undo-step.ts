import { expect } from 'vitest';
import type { Step } from './client-steps.js';
import type { Life } from './life.js';
import { fitsDesign, put, type Change, type Table } from './model.js';

/** The rows that `undo` says it has put back, such as `projects 5`. */
function listReverted(output: string): readonly string[] {
  const blocks = output.matchAll(/^(\w+): (?:remove|bring back|change back) .*\n((?: {2}\d+ .*\n)+)/gm);
  const planned = [...blocks].flatMap(([, space, lines = '']) =>
    Array.from(lines.matchAll(/^ {2}(\d+)/gm), ([, id]) => `${space} ${id}`),
  );
  return planned.filter((row) => !output.includes(`  ${row} stays: `));
}

const canUndo = ({ isUndo, transaction }: Change<unknown>) => !isUndo && transaction !== null;

/** Mostly a recent change, or one whose row no longer fits the declaration. */
function pickChange(life: Life): { readonly space: string; readonly transaction: string } | null {
  const { data, design } = life;
  const tasks = data.tasks.log.filter(canUndo);
  const isLatest = (change: Change<unknown>) =>
    data.tasks.log.findLast(({ id }) => id === change.id) === change;
  const unfit = tasks.filter(
    (change) => change.before && !fitsDesign(change.before, design) && isLatest(change),
  );
  const isOfProjects = unfit.length === 0 && life.chance(0.5);
  const recent = (isOfProjects ? data.projects.log.filter(canUndo) : tasks).slice(-4);
  const transaction = life.pick<Change<unknown>>(
    unfit.length > 0 && life.chance(0.7) ? unfit : recent,
  )?.transaction;
  return transaction == null ? null : { space: isOfProjects ? 'projects' : design.tasks.name, transaction };
}

const listChanges = <Row>({ log }: Table<Row>, transaction: string): readonly Change<Row>[] =>
  log.filter((change) => change.transaction === transaction);

/** A stored row gets back only the fields that the change has changed. */
function revert<Row extends object>({ before, after }: Change<Row>, stored: Row | undefined): Row | null {
  if (before === null || after === null || stored === undefined) return before;
  const formerValues = Object.entries(before).filter(([name, value]) => value !== Object(after)[name]);
  return { ...stored, ...Object.fromEntries(formerValues) };
}

export const undo: Step = async (life) => {
  const picked = pickChange(life);
  if (picked === null) return 'refused: nothing to undo';
  const { data, design } = life;
  const { space, transaction } = picked;
  const { output } = await life.run(['undo', space, '--transaction', transaction, '--apply']);
  const reverted = listReverted(output);
  expect(output).toMatch(new RegExp(`Nothing to put back|Put back ${reverted.length} row`));

  for (const change of listChanges(data.projects, transaction)) {
    const { id } = change;
    if (reverted.includes(`projects ${id}`))
      put(data.projects, id, revert(change, data.projects.rows.get(id)), { isUndo: true });
  }
  for (const change of listChanges(data.tasks, transaction)) {
    const { id } = change;
    if (!reverted.includes(`${design.tasks.name} ${id}`)) continue;
    const stored = data.tasks.rows.get(id);
    // An undo does not change back a field that is not declared.
    const kept = design.note === 'hidden' && stored !== undefined ? { note: stored.note } : {};
    const before = revert(change, stored);
    put(data.tasks, id, before && { ...before, ...kept }, { isUndo: true });
  }
  for (const task of data.tasks.rows.values()) {
    expect(fitsDesign(task, design), `The task ${task.id} fits its type after:\n${output}`).toBe(true);
    const project = data.projects.rows.get(task.project);
    expect(project?.serial, `The task ${task.id} has its own project after:\n${output}`).toBe(
      task.projectSerial,
    );
  }
  return `${reverted.length === 0 ? 'refused: ' : ''}undo ${space}\n${output}`;
};

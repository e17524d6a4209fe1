import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { waitForLinks } from '../../../support/replication.js';
import { convertStoredCodes } from './cards/card-model.js';
import type { Step } from './client-steps.js';
import type { Naming } from './design.js';
import type { Backup, Life } from './life.js';
import { overwriteEverywhere } from './model.js';
import { resumeReports } from './reports/report-round.js';

export const backUp: Step = async (life) => {
  const folder = life.newPath('backup');
  expect(await life.run(['backup', folder])).toMatchObject({ isOk: true });
  life.backups.push(
    structuredClone({
      folder,
      data: life.data,
      design: life.design,
      cardData: life.cards.data,
      reportData: life.reports.data,
    }),
  );
  return `backup into ${folder}`;
};

/** What these fields show without their values. A restore that loses another field has lost the rows for the model. */
const emptyValues = { review: null, title: 'untitled', credit: 0, note: null } as const;
const losableFields = ['review', 'title', 'credit', 'note'] as const;

const leadsTo = (past: Naming, today: Naming): boolean =>
  past.name === today.name || past.name === today.former;

/** The data of a backup under today's declaration. `flags` name the values that the restore was told to lose. */
function predictData({ design }: Life, backup: Backup, flags: readonly string[]) {
  const data = structuredClone(backup.data);
  for (const field of losableFields) {
    const past = backup.design.fields[field];
    const isErased = field === 'note' && design.note === 'erased';
    if (leadsTo(past, design.fields[field]) && !isErased) continue;
    const wasShown = field !== 'note' || backup.design.note === 'declared';
    const hasValues = [...data.tasks.rows.values()].some((task) => task[field] !== null);
    const isAllowed = flags.includes(`${design.tasks.name}.${past.name}`);
    if (isAllowed || !wasShown || !hasValues) overwriteEverywhere(data, { [field]: emptyValues[field] });
  }
  return data;
}

async function replaceData({ cluster }: Life, dataDirectory: string): Promise<void> {
  await cluster.killAll();
  for (const node of cluster.names) {
    await cluster.wipe(node);
    await cp(join(dataDirectory, node), cluster.dataDirectory(node), { recursive: true });
  }
  await cluster.restart(...cluster.names);
  await cluster.waitForLeader();
  await waitForLinks(cluster);
}

/** Restores under today's file. After a refusal it accepts the loss of some values, or goes back to the file of the backup. */
export const restore: Step = async (life) => {
  const backup = life.pick(life.backups);
  if (backup === undefined) return backUp(life);
  const directory = life.newPath('restored');
  // Each gap is larger than the last, so that two restores of one backup give different ids.
  const gap = ['--id-gap', String(1000 * life.nextNumber() + largestGeneratedId(life))];
  const attempt = (flags: readonly string[] = []) =>
    life.run(['restore', backup.folder, ...gap, ...flags], { DATA_DIR: directory });

  const first = await attempt();
  const asked = [...first.output.matchAll(/give (--hide \S+|--erase \S+|--ignore-obstacles)$/gm)].map(
    ([, flag = '']) => flag,
  );
  const isSmallLoss = asked.every((flag) => /\.(title|credit|note)\d*$/.test(flag));
  const isRollback = !first.isOk && !isSmallLoss;
  const flags = first.isOk || isRollback ? [] : asked.flatMap((flag) => flag.split(' '));
  if (isRollback) {
    life.design = structuredClone(backup.design);
    await life.saveDesign(life.design);
  }
  if (!first.isOk) {
    expect(first.output).toContain('Nothing was restored');
    expect(await attempt(flags)).toMatchObject({ isOk: true });
  }

  life.data = predictData(life, backup, flags);
  life.cards.data = structuredClone(backup.cardData);
  convertStoredCodes(life.cards.data, life.cards.design);
  life.reports.data = structuredClone(backup.reportData);
  await replaceData(life, directory);
  await life.updatePermissions();
  // Completes the changes of today's file, or gives the former file to the gateway.
  expect(await life.run(['release'])).toMatchObject({ isOk: true });
  await life.waitUntilServed();
  await resumeReports(life);
  return `restore ${backup.folder} ${isRollback ? 'with its own file' : flags.join(' ')}\n${first.output}`;
};

const largestGeneratedId = ({ generatedIds }: Life): number =>
  Math.max(0, ...Array.from(generatedIds, (name) => Number(name.split(' ')[1])));

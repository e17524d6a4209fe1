import { listKeyFields, pickValues } from './api-values.js';
import { getRows, getSpace, type Field, type Row, type Space, type User } from './declaration.js';
import { createRowQuery, type DrawnQuery } from './draw-live-queries.js';
import { drawWriter, toTransaction, type Transaction } from './draw-transactions.js';
import { drawValues, listSettableFields } from './draw-writes.js';
import type { Project } from './project.js';
import { follow, Sight } from './sight.js';
import type { Write } from './write-model.js';

/*
 * A live query keeps the rows that it has read, with the values that it hides. This file draws a change of such a value, which alters no
 * result, and then a change of a related row that reveals the value. The query must not show the value that it has kept.
 */

export const gainedRightCase = 'a related row reveals a value that has changed while it was hidden';

export interface GainedRight {
  readonly user: User;
  readonly queries: readonly DrawnQuery[];
  /** Each must be committed before the next. */
  readonly changes: Iterable<Transaction>;
}

const drawCount = 300;

function drawUpdate(
  project: Project,
  { space, row, field }: { space: Space; row: Row; field: Field },
): Write {
  const values = drawValues({ project, sight: drawWriter(project), space }, [field]);
  return { kind: 'update', space, key: pickValues(listKeyFields(space), row), values };
}

/** Stops at a write that the constraints refuse. */
function* commitInTurn(project: Project, writes: readonly Write[]): Generator<Transaction> {
  for (const write of writes) {
    const transaction = toTransaction(project, drawWriter(project), [write]);
    if (transaction === null) return;
    yield transaction;
  }
  project.count(gainedRightCase);
}

function drawOnce(project: Project, space: Space, field: Field): GainedRight | null {
  const { dice, declaration, data } = project;
  const user = dice.oneOf(declaration.users);
  const row = dice.oneOf(getRows(data, space));
  const query = createRowQuery(row, { space, fields: [...listKeyFields(space), field], nested: null });
  const sight = project.sightOf({ user });
  if (!query.isAllowed(sight) || !sight.sees(space, row) || sight.allows(space, field.read, row)) return null;

  const relation = dice.oneOf(space.relations);
  const target = getSpace(declaration, relation.target);
  const [related] = dice.someOf(follow(data, row, relation), 1, 1);
  const rule = JSON.stringify(field.read);
  const tested = listSettableFields(target).filter(({ name }) => rule.includes(`"${name}"`));
  if (related === undefined || tested.length === 0) return null;

  const hiddenChange = drawUpdate(project, { space, row, field });
  const grant = drawUpdate(project, { space: target, row: related, field: dice.oneOf(tested) });
  const predictAfter = (writes: readonly Write[]) => {
    const transaction = toTransaction(project, drawWriter(project), writes);
    return transaction && JSON.stringify(query.predict(new Sight(declaration, transaction.data, { user })));
  };
  const [hidden, stale, fresh] = [[hiddenChange], [grant], [hiddenChange, grant]].map(predictAfter);
  const isUnseen = hidden === JSON.stringify(query.predict(sight));
  const showsChange = stale !== null && fresh !== null && fresh !== stale && fresh !== hidden;
  if (!isUnseen || !showsChange) return null;
  return { user, queries: [query], changes: commitInTurn(project, [hiddenChange, grant]) };
}

/** Returns null if no rule of a field of the space lets a related row reveal a value. */
export function drawGainedRight(project: Project, space: Space): GainedRight | null {
  const followsRelation = ({ read }: Field) =>
    space.relations.some(({ name }) => JSON.stringify(read ?? null).includes(`"${name}"`));
  const fields = listSettableFields(space).filter(followsRelation);
  for (let number = 0; number < drawCount && fields.length > 0; number += 1) {
    const found = drawOnce(project, space, project.dice.oneOf(fields));
    if (found !== null) return found;
  }
  return null;
}

import type { SeededRandom } from '../../../../../tools/testkit/random.js';
import type { Naming } from '../design.js';

/* The spaces with constraints: teams have boards, and boards have cards. Imports nothing of the product. */

export const cardFields = ['board', 'link', 'team', 'stage', 'spent', 'budget', 'code', 'icon'] as const;
export type CardField = (typeof cardFields)[number];

export const references = ['board', 'link'] as const;
export type Reference = (typeof references)[number];

export const stages = ['NEW', 'OPEN', 'DONE'] as const;
export type Stage = (typeof stages)[number];

/** The constraints of one release. Null means that the constraint is not declared. */
export interface Constraints {
  readonly immutable: readonly CardField[];
  /** The references that have `same: [team]`. */
  readonly same: readonly Reference[];
  readonly transitions: Partial<Record<Stage, readonly Stage[]>> | null;
  /** The operator with which the check `within_budget` compares `spent` with `budget`. */
  readonly withinBudget: 'lt' | 'lte' | null;
  /** The stage in which the check `has_link` requires a link. */
  readonly linkedStage: Stage | null;
  readonly pattern: string | null;
  readonly isLowercase: boolean;
  readonly iconBytes: { readonly min?: number; readonly max?: number } | null;
}

export interface CardDesign extends Constraints {
  /** A field is renamed at most once and keeps its `renamed_from`, so that every backup fits. */
  readonly renamed: readonly CardField[];
}

function drawConstraints(random: SeededRandom): Constraints {
  const fixable = ['board', 'team', 'budget', 'code', 'icon'] as const;
  return {
    immutable: fixable.filter(() => random.next() < 0.25),
    same: references.filter(() => random.next() < 0.6),
    transitions: random.pick<Constraints['transitions']>([
      null,
      { NEW: ['OPEN'], OPEN: ['DONE'] },
      { NEW: ['OPEN', 'DONE'], DONE: ['NEW'] },
    ]),
    withinBudget: random.pick([null, 'lt', 'lte']),
    linkedStage: random.pick([null, 'NEW', 'OPEN']),
    pattern: random.pick([null, '^[a-z]+$', 'b']),
    isLowercase: random.next() < 0.4,
    iconBytes: random.pick<Constraints['iconBytes']>([null, { max: 3 }, { min: 2, max: 4 }]),
  };
}

export const drawFirstCardDesign = (random: SeededRandom): CardDesign => ({
  ...drawConstraints(random),
  renamed: [],
});

/** Adds, changes and drops most of the constraints, and can rename a field or two. */
export function drawNextCardDesign(design: CardDesign, random: SeededRandom): CardDesign {
  const changes = Object.entries(drawConstraints(random)).filter(() => random.next() < 0.7);
  const renamed = cardFields.filter((field) => design.renamed.includes(field) || random.next() < 0.12);
  return { ...design, ...Object.fromEntries(changes), renamed };
}

export function nameCardField({ renamed }: CardDesign, field: CardField): Naming {
  const ending = field === 'board' || field === 'link' ? '_id' : '';
  const firstName = `${field}${ending}`;
  return renamed.includes(field)
    ? { name: `new_${firstName}`, former: firstName }
    : { name: firstName, former: null };
}

/** The boards are renamed in the same releases as the tasks, because each such rename restarts the gateway. */
export const nameBoards = ({ name, former }: Naming): Naming => ({
  name: name.replace('tasks', 'boards'),
  former: former?.replace('tasks', 'boards') ?? null,
});

/** `same` needs an immutable field in the referenced space. */
export const isBoardTeamImmutable = ({ same }: CardDesign): boolean => same.length > 0;

function declareChecks(design: CardDesign): object {
  const { withinBudget, linkedStage } = design;
  const nameOf = (field: CardField) => nameCardField(design, field).name;
  const checks: Record<string, object> = {};
  if (withinBudget !== null)
    checks['within_budget'] = { [nameOf('spent')]: { [withinBudget]: { field: nameOf('budget') } } };
  if (linkedStage !== null)
    checks['has_link'] = {
      or: [{ [nameOf('stage')]: { ne: linkedStage } }, { [nameOf('link')]: { is_null: false } }],
    };
  return Object.keys(checks).length === 0 ? {} : { checks };
}

const declareName = ({ name, former }: Naming) => ({
  name,
  ...(former !== null && { renamed_from: former }),
});

/** These two of the `spaces` of config.yaml. */
export function declareCardSpaces(design: CardDesign, boards: Naming): object {
  const { transitions, pattern, isLowercase, iconBytes } = design;
  const id = { name: 'id', type: 'unsigned' };
  const team = nameCardField(design, 'team');
  const reference = (field: Reference) => ({
    type: 'unsigned',
    references: boards.name,
    ...(design.same.includes(field) && { same: [team.name] }),
  });
  const keys: Record<CardField, object> = {
    board: { ...reference('board'), inverse: 'cards', on_remove: 'cascade' },
    link: { ...reference('link'), inverse: 'linked_cards', is_nullable: true, on_remove: 'set_null' },
    team: { type: 'string' },
    stage: { type: 'string', values: [...stages], default: 'NEW', ...(transitions && { transitions }) },
    spent: { type: 'integer', default: 0 },
    budget: { type: 'integer', is_nullable: true },
    code: { type: 'string', ...(pattern !== null && { pattern }), ...(isLowercase && { lowercase: true }) },
    icon: { type: 'varbinary', is_nullable: true, ...iconBytes },
  };
  const declareField = (field: CardField) => ({
    ...declareName(nameCardField(design, field)),
    ...keys[field],
    ...(design.immutable.includes(field) && { immutable: true }),
  });
  const boardTeam = {
    ...declareName(team),
    ...keys.team,
    ...(isBoardTeamImmutable(design) && { immutable: true }),
  };
  return {
    [boards.name]: {
      ...(boards.former !== null && { renamed_from: boards.former }),
      fields: [id, boardTeam],
    },
    cards: { ...declareChecks(design), fields: [{ ...id }, ...cardFields.map(declareField)] },
  };
}

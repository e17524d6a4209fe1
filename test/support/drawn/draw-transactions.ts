import { isDeepStrictEqual } from 'node:util';
import { listKeyFields, pickValues } from './api-values.js';
import type { Data, Field, Row, Space, User, Value } from './declaration.js';
import type { Chain, ChainRow } from './draw-chains.js';
import type { DrawnQuery } from './draw-live-queries.js';
import { drawValues, drawWrite, listSettableFields, writeKinds, type WriteScope } from './draw-writes.js';
import type { Project } from './project.js';
import { Sight } from './sight.js';
import { predictWrites, type Write } from './write-model.js';
import { leavesEnoughRows } from './write-steps.js';

/* Draws transactions for live queries. These bypass all rules, so that they can change any linked rows together. */

export interface Transaction {
  /** Sends the transaction. */
  readonly writer: Sight;
  readonly writes: readonly Write[];
  /** The rows after the transaction. */
  readonly data: Data;
}

/** A move updates a reference, and an update any other field. */
const changeKinds = ['add', 'move', 'remove', 'update'] as const;

type ChangeKind = (typeof changeKinds)[number];

interface Change {
  readonly kind: ChangeKind;
  readonly write: Write;
  /** The row of the chain that is changed or copied, as it was before. */
  readonly row: Row;
}

type ChangePair = readonly [Change, Change];

export interface LinkedTransaction extends Transaction {
  readonly changes: ChangePair;
}

/** The queries at which a transaction aims. */
interface Audience {
  readonly user: User;
  readonly queries: readonly DrawnQuery[];
}

/**
 * How two changes act on the result of a query:
 * - `each suffices`: as when a note leaves a team, and the user leaves that team too. In the rows after the transaction, neither
 *   change seems to concern the query.
 * - `both are needed`: neither change alone alters the result.
 * - `they cancel`: the result stays, but half of the transaction would alter the result.
 * - `both show`: each change alters the result in its own way.
 */
type Interplay = 'each suffices' | 'both are needed' | 'they cancel' | 'both show';

const describeKinds = (kinds: readonly ChangeKind[]): string => kinds.toSorted().join(' and ');

const listPairs = <Item>(items: readonly Item[]): (readonly [Item, Item])[] =>
  items.flatMap((first, index) => items.slice(index).map((second) => [first, second] as const));

const listCases = (kinds: readonly ChangeKind[], interplay: Interplay) =>
  listPairs(kinds).map((pair) => `${describeKinds(pair)}: ${interplay}`);

/** Lists the cases that a run must have. `Project.tally` counts them. */
export function listChangePairCases(): readonly string[] {
  return [
    ...listCases(changeKinds, 'both show'),
    // A new row breaks no link, and a removal makes no link.
    ...listCases(['move', 'remove', 'update'], 'each suffices'),
    ...listCases(['add', 'move', 'update'], 'both are needed'),
    'add and remove: they cancel',
  ];
}

export const drawWriter = (project: Project): Sight =>
  project.bypassingSightOf(project.dice.oneOf(project.declaration.users));

/** Returns null if the writes would be refused, or would remove too many rows. */
export function toTransaction(project: Project, writer: Sight, writes: readonly Write[]): Transaction | null {
  const { causes, data } = predictWrites(writer, writes, 'sequence');
  return causes.length === 0 && leavesEnoughRows(project, data) ? { writer, writes, data } : null;
}

/** Mostly a field that the chain or a rule tests. */
function drawChangedField({ project, space }: WriteScope, chain: Chain, kind: ChangeKind): Field | undefined {
  const { dice, declaration } = project;
  const fields = listSettableFields(space).filter(
    ({ references }) => (references !== undefined) === (kind === 'move'),
  );
  const ofChain = fields.filter(
    (field) => chain.testedFields.includes(field) || chain.relations.some(({ by }) => by === field.name),
  );
  const rules = JSON.stringify(declaration.spaces.map(({ read, rules: named }) => [read, named]));
  const ofRules = fields.filter(({ name }) => rules.includes(`"${name}"`));
  const choices = [dice.chance(0.7) ? ofChain : [], dice.chance(0.8) ? ofRules : [], fields];
  const firstChoice = choices.find((list) => list.length > 0);
  return firstChoice && dice.oneOf(firstChoice);
}

/** Lists the fields whose values a new row can take from a row. A field with transitions must begin at its default. */
const listCopiedFields = (space: Space, row: Row): readonly Field[] =>
  listSettableFields(space).filter(
    (field) => row[field.name] !== null && (field.transitions === undefined || field.default === undefined),
  );

const canRepeat = ({ name, unique }: Field) => name !== 'code' && unique !== true;

/** A new row with the links and the values of a row of the chain, except those that must be unique. */
function drawCopy(scope: WriteScope, { space, row }: ChainRow): Write {
  const { key, values } = drawWrite(scope, 'add');
  const keyReferences = listKeyFields(space).filter(({ references }) => references !== undefined);
  return {
    kind: 'add',
    space,
    key: { ...key, ...pickValues(keyReferences.filter(canRepeat), row) },
    values: { ...values, ...pickValues(listCopiedFields(space, row).filter(canRepeat), row) },
  };
}

interface ChainScope {
  readonly project: Project;
  readonly writer: Sight;
  readonly chain: Chain;
}

/** Returns null if the row has no field for this kind of change. */
function drawChainWrite(
  { project, writer, chain }: ChainScope,
  target: ChainRow,
  kind: ChangeKind,
): Write | null {
  const { space, row } = target;
  const scope = { project, sight: writer, space };
  if (kind === 'add') return drawCopy(scope, target);
  const key = pickValues(listKeyFields(space), row);
  if (kind === 'remove') return { kind, space, key, values: {} };
  const field = drawChangedField(scope, chain, kind);
  return field === undefined ? null : { kind: 'update', space, key, values: drawValues(scope, [field]) };
}

/** A restored row lacks the rows that its removal has taken along. */
function invertChange({ kind, write, row }: Change): Change {
  const { space, key, values } = write;
  if (kind === 'add') return { kind: 'remove', row, write: { kind: 'remove', space, key, values: {} } };
  if (kind === 'remove') {
    const restored = pickValues(listCopiedFields(space, row), row);
    return { kind: 'add', row, write: { kind: 'add', space, key, values: restored } };
  }
  const changedFields = space.fields.filter(({ name }) => name in values);
  return { kind, row, write: { ...write, values: pickValues(changedFields, row) } };
}

/** The results of a query before a transaction, after each of its two changes alone, and after both. */
type Results = Readonly<Record<'before' | 'first' | 'second' | 'after', Value | undefined>>;

function findInterplay({ before, first, second, after }: Results): Interplay | null {
  const countHalves = (result: Value | undefined) =>
    [first, second].filter((half) => isDeepStrictEqual(half, result)).length;
  if (isDeepStrictEqual(before, after)) return countHalves(before) < 2 ? 'they cancel' : null;
  if (countHalves(after) === 2) return 'each suffices';
  if (countHalves(before) === 2) return 'both are needed';
  return countHalves(before) === 0 && countHalves(after) === 0 ? 'both show' : null;
}

/** Predicts what changes of the present rows would do to the results of some queries. */
class Forecast {
  readonly #project: Project;
  readonly #writer: Sight;
  readonly #audience: Audience;
  readonly #before: readonly Value[];
  readonly #resultsByChange = new Map<Change, readonly Value[]>();

  constructor(project: Project, writer: Sight, audience: Audience) {
    this.#project = project;
    this.#writer = writer;
    this.#audience = audience;
    this.#before = this.#predictResults(project.data);
  }

  altersResult(change: Change): boolean {
    return !isDeepStrictEqual(this.#predictAlone(change), this.#before);
  }

  /** Returns the transaction of two changes, with the case that it is for each query. Returns null if it would be refused. */
  combine(changes: ChangePair): { transaction: LinkedTransaction; cases: readonly string[] } | null {
    const writes = changes.map(({ write }) => write);
    const transaction = toTransaction(this.#project, this.#writer, writes);
    if (transaction === null) return null;

    const [first, second] = [this.#predictAlone(changes[0]), this.#predictAlone(changes[1])];
    const interplays = this.#predictResults(transaction.data).map((after, index) =>
      findInterplay({ before: this.#before[index], first: first[index], second: second[index], after }),
    );
    const kinds = describeKinds(changes.map(({ kind }) => kind));
    const cases = interplays.filter((each) => each !== null).map((each) => `${kinds}: ${each}`);
    return { transaction: { ...transaction, changes }, cases };
  }

  /** A refused change leaves the results as they are. */
  #predictAlone(change: Change): readonly Value[] {
    const known = this.#resultsByChange.get(change);
    if (known !== undefined) return known;
    const { causes, data } = predictWrites(this.#writer, [change.write], 'sequence');
    const results = causes.length > 0 ? this.#before : this.#predictResults(data);
    this.#resultsByChange.set(change, results);
    return results;
  }

  #predictResults(data: Data): readonly Value[] {
    const { user, queries } = this.#audience;
    const sight = new Sight(this.#project.declaration, data, { user });
    return queries.map(({ predict }) => predict(sight));
  }
}

/** Of these pairs of changes, returns the transaction whose case the test has tried least. */
function chooseTransaction(
  project: Project,
  forecast: Forecast,
  pairs: readonly ChangePair[],
): LinkedTransaction | null {
  const combined = pairs.flatMap((changes) => forecast.combine(changes) ?? []);
  const candidates = combined.flatMap(({ transaction, cases }) =>
    cases.map((name) => ({ transaction, name })),
  );
  const chosen = project.chooseRarest(candidates, ({ name }) => name);
  // The transaction can be another case for each query.
  for (const each of candidates)
    if (each !== chosen && each.transaction === chosen?.transaction) project.count(each.name);
  return chosen?.transaction ?? null;
}

/** Changes two rows of the chain, each of which alone would alter a result. Returns null if the draws have no two such changes. */
export function drawLinkedChanges(
  project: Project,
  chain: Chain,
  audience: Audience,
): LinkedTransaction | null {
  const scope = { project, chain, writer: drawWriter(project) };
  const forecast = new Forecast(project, scope.writer, audience);
  // Many moves and updates draw a value that alters no result.
  const kinds = [...changeKinds, 'move', 'update'] as const;
  const changes = chain.rows.flatMap((target) =>
    kinds.flatMap((kind) => {
      const write = drawChainWrite(scope, target, kind);
      return write === null ? [] : [{ kind, write, row: target.row }];
    }),
  );
  const effective = project.dice.shuffle(changes.filter((change) => forecast.altersResult(change)));
  const pairs = listPairs(effective).filter(([first, second]) => first.row !== second.row);
  // Two new rows need each other only if they replace two removed rows, which few reversals can do.
  const removals = pairs.filter((pair) => pair.every(({ kind }) => kind === 'remove'));
  const prefersRemovals = removals.length > 0 && !project.tally.has('add and add: both are needed');
  return chooseTransaction(project, forecast, prefersRemovals && project.dice.chance(0.5) ? removals : pairs);
}

/** Takes back the last transaction, which makes two links at once if that has broken two. Returns null if that cannot be done. */
export function undoLinkedChanges(
  project: Project,
  { changes: [first, second] }: LinkedTransaction,
  audience: Audience,
): Transaction | null {
  const forecast = new Forecast(project, drawWriter(project), audience);
  return chooseTransaction(project, forecast, [[invertChange(second), invertChange(first)]]);
}

/** Makes up to six changes of any kinds, in the chain and elsewhere. A row can change several times. Returns null if all are refused. */
export function drawMixedChanges(project: Project, chain: Chain): Transaction | null {
  const { dice, declaration } = project;
  const writer = drawWriter(project);
  let transaction: Transaction | null = null;
  for (let count = 0; count < 6; count += 1) {
    const sight: Sight = new Sight(declaration, transaction?.data ?? writer.data, writer.actor);
    const write = dice.chance(0.6)
      ? drawChainWrite({ project, writer: sight, chain }, dice.oneOf(chain.rows), dice.pick(changeKinds))
      : drawWrite({ project, sight, space: dice.oneOf(declaration.spaces) }, dice.pick(writeKinds));
    if (write === null) continue;
    const writes: readonly Write[] = [...(transaction?.writes ?? []), write];
    transaction = toTransaction(project, writer, writes) ?? transaction;
  }
  return transaction;
}

import { expect } from 'vitest';
import type { Response } from '../callers.js';
import { parseRow, pickValues, toApi } from './api-values.js';
import {
  camelCase,
  formatId,
  getField,
  getRows,
  getSpace,
  isTimestamp,
  nameRow,
  pascalCase,
  toMap,
  type Data,
  type Row,
  type Space,
  type Value,
} from './declaration.js';
import { drawWrite, toCall, writeKinds, type WriteScope } from './draw-writes.js';
import { getBypassedSpace } from './operations.js';
import { expectNoErrors, listCodes, type Project } from './project.js';
import { printFields } from './read-steps.js';
import { Sight } from './sight.js';
import { predictWrites, type Outcome, type Write } from './write-model.js';

/* Sends drawn writes in each of the ways in which a client can write, and compares the response and the stored rows with the model. */

export interface Attempt {
  readonly way: string;
  readonly writes: readonly Write[];
  readonly outcome: Outcome;
  /** Sends the writes, and compares the response. Resolves to the rows that must be stored afterwards. */
  readonly send: () => Promise<Data>;
}

type DrawAttempt = (scope: WriteScope) => Attempt | null;

const candidateCount = 16;
const minRowCount = 6;

function expectCodes(response: Response, { codes, causes }: Outcome): void {
  const actual = listCodes(response).filter((code) => code !== 'TRANSACTION_ABORTED');
  if (codes.length === 0) expectNoErrors(response);
  else
    expect(codes, `refused for: ${causes.join('; ')}. Errors: ${JSON.stringify(response.errors)}`).toContain(
      actual[0],
    );
}

function toInput({ kind, space, key, values, increment, expected }: Write): Row {
  const target = kind === 'add' || kind === 'upsert' ? key : { id: formatId(space, key) };
  return toMap(
    toApi({ ...target, ...values, ...(increment && { increment }), ...(expected && { expected }) }),
  );
}

const toSingleInput = (write: Write): Row => ({
  ...toInput(write),
  ...(write.by !== undefined && { by: write.by.toUpperCase() }),
});

/** Returns the variable and the field of a generated mutation. `noun` is the name of a row or of a space. */
function printMutation(
  { kind }: Write,
  noun: string,
  variable = 'input',
): { variable: string; field: string } {
  const name = pascalCase(`${kind}_${noun}`);
  return {
    variable: `$${variable}: ${name}Input!`,
    field: `${kind}${pascalCase(noun)}(input: $${variable})`,
  };
}

/** Sends a mutation that returns its rows, which must hide what a read would hide. Resolves to these rows. */
async function sendWithRows(
  { project, sight, space }: WriteScope,
  request: { write: Write; noun: string; input: Row; outcome: Outcome },
): Promise<readonly Row[]> {
  const { write, noun, input, outcome } = request;
  const fields = space.fields.filter((field) => sight.canSelect(space, field) && !isTimestamp(field));
  const { variable, field } = printMutation(write, noun);
  const query = `mutation (${variable}) { result: ${field} { rows: ${camelCase(noun)} { ${printFields(fields)} } } }`;
  const response = await project.post(sight.actor.user, query, { input });
  expectCodes(response, outcome);
  if (outcome.codes.length > 0) return [];

  const rows = [toMap(response.data?.['result'])['rows']].flat().map((row) => parseRow(fields, row));
  const later = new Sight(project.declaration, outcome.data, sight.actor);
  const withoutKey = fields.filter(({ name }) => name !== 'id' || 'id' in input || write.kind !== 'add');
  const expected = outcome.rows.map((row) => pickValues(withoutKey, later.mask(space, row)));
  expect(
    rows.map((row) => pickValues(withoutKey, row)),
    'the returned rows',
  ).toEqual(expected);
  return rows;
}

const single: DrawAttempt = (scope) => {
  const write = drawWrite(scope, scope.project.dice.pick(writeKinds));
  const outcome = predictWrites(scope.sight, [write], 'batch');
  const request = { write, noun: nameRow(scope.space.name), input: toSingleInput(write), outcome };
  return {
    way: 'single',
    writes: [write],
    outcome,
    send: () => sendWithRows(scope, request).then(() => outcome.data),
  };
};

const withGeneratedId: DrawAttempt = (scope) => {
  const { project, sight, space } = scope;
  const idField = space.fields.find(({ name }) => name === 'id');
  if (idField === undefined || idField.type === 'string' || idField.generated === false) return null;
  const write = drawWrite(scope, 'add');
  const outcome = predictWrites(sight, [write], 'batch');
  if (getRows(project.data, space).some(({ id }) => id === write.key['id'])) return null;

  async function send(): Promise<Data> {
    const [added] = await sendWithRows(scope, {
      write,
      noun: nameRow(space.name),
      input: toMap(toApi(write.values)),
      outcome,
    });
    const id = added?.['id'] ?? null;
    if (typeof id === 'number') project.nextNumber(id);
    return id === null ? outcome.data : predictWrites(sight, [{ ...write, key: { id } }], 'batch').data;
  }
  return { way: 'generated id', writes: [write], outcome, send };
};

const hasRepetition = (values: readonly (Value | undefined)[]) =>
  values.some((value, index) => value != null && values.indexOf(value) < index);

/** Returns null if the writes cannot be one batch. */
export function inBatch(scope: WriteScope, writes: readonly Write[]): Attempt | null {
  const { sight, space } = scope;
  const [write] = writes;
  // The gateway refuses a list that repeats an id or a unique value as invalid input.
  const uniqueNames = ['code', ...space.fields.filter(({ unique }) => unique).map(({ name }) => name)];
  const columns = [
    writes.map(({ key }) => formatId(space, key)),
    ...uniqueNames.map((name) => writes.map(({ key, values }) => values[name] ?? key[name])),
  ];
  if (write === undefined || writes.some(({ by }) => by !== undefined) || columns.some(hasRepetition))
    return null;

  const outcome = predictWrites(sight, writes, 'batch');
  const codes = outcome.causes.includes('duplicate') ? [...outcome.codes, 'BAD_USER_INPUT'] : outcome.codes;
  const request = {
    write,
    noun: space.name,
    input: { [camelCase(space.name)]: writes.map(toInput) },
    outcome: { ...outcome, codes },
  };
  return { way: 'batch', writes, outcome, send: () => sendWithRows(scope, request).then(() => outcome.data) };
}

const batch: DrawAttempt = (scope) => {
  const { dice } = scope.project;
  const kind = dice.pick(writeKinds);
  return inBatch(
    scope,
    dice.repeat(2, 3, () => drawWrite(scope, kind)),
  );
};

/** Draws writes to any spaces, each of which can build on the earlier ones. */
export function drawSequence(scope: WriteScope): readonly Write[] {
  const { project, sight } = scope;
  const { dice, declaration } = project;
  const writes = [drawWrite(scope, dice.pick(writeKinds))];
  while (writes.length < 3 && dice.chance(0.55)) {
    const later = new Sight(declaration, predictWrites(sight, writes, 'sequence').data, sight.actor);
    writes.push(
      drawWrite({ project, sight: later, space: dice.oneOf(declaration.spaces) }, dice.pick(writeKinds)),
    );
  }
  return writes;
}

function sendPlain(
  { project, sight }: WriteScope,
  outcome: Outcome,
  request: [query: string, variables: object],
) {
  return async (): Promise<Data> => {
    expectCodes(await project.post(sight.actor.user, ...request), outcome);
    return outcome.data;
  };
}

export function inTransaction(scope: WriteScope, writes: readonly Write[]): Attempt {
  const parts = writes.map((write, index) => printMutation(write, nameRow(write.space.name), `w${index}`));
  const fields = parts.map(({ field }, index) => `w${index}: ${field} { __typename }`);
  const query = `mutation (${parts.map(({ variable }) => variable).join(', ')}) @transaction { ${fields.join(' ')} }`;
  const variables = Object.fromEntries(writes.map((write, index) => [`w${index}`, toSingleInput(write)]));
  const outcome = predictWrites(scope.sight, writes, 'sequence');
  return { way: 'transaction', writes, outcome, send: sendPlain(scope, outcome, [query, variables]) };
}

const transaction: DrawAttempt = (scope) => inTransaction(scope, drawSequence(scope));

/** A new or updated parent with a new child, whose rules see the written parent. */
const withChild: DrawAttempt = (scope) => {
  const { project, sight, space } = scope;
  const [relation] = project.dice.someOf(
    space.relations.filter((each) => each.isInverse && each.isList && !each.isRecursive),
    1,
    1,
  );
  if (relation === undefined) return null;
  const childSpace = getSpace(project.declaration, relation.target);
  const parent = drawWrite(scope, project.dice.pick(['add', 'update']));
  const drawn = drawWrite({ project, sight, space: childSpace }, 'add');
  // A child that omits a field of `same` takes the value of its parent.
  if (getField(childSpace, relation.by).same !== undefined && drawn.values['tenant'] == null) return null;

  const reference = { [relation.by]: parent.key['id'] ?? null };
  const place = childSpace.key.includes(relation.by) ? 'key' : 'values';
  const child = { ...drawn, [place]: { ...drawn[place], ...reference } };
  const { [camelCase(relation.by)]: _given, ...childInput } = toInput(child);
  const input = {
    ...toInput(parent),
    [camelCase(relation.name)]: parent.kind === 'add' ? [childInput] : { add: [childInput] },
  };
  const { variable, field } = printMutation(parent, nameRow(space.name));
  const outcome = predictWrites(sight, [parent, child], 'sequence');
  const send = sendPlain(scope, outcome, [`mutation (${variable}) { ${field} { __typename } }`, { input }]);
  return { way: 'child', writes: [parent, child], outcome, send };
};

function inCode(
  scope: WriteScope,
  { name, bypassed }: { name: string; bypassed: readonly string[] },
): Attempt {
  const sight = scope.project.sightOf({ ...scope.sight.actor, isCode: true, bypassed });
  return callCode({ ...scope, sight }, name, drawSequence({ ...scope, sight }));
}

/** Passes the writes to a mutation of operations.ts. The actor of the scope must be that of the mutation. */
export function callCode(scope: WriteScope, name: string, writes: readonly Write[]): Attempt {
  const { sight } = scope;
  const { bypassed = [] } = sight.actor;
  const outcome = predictWrites(sight, writes, 'sequence');
  const query = `mutation ($calls: JSON!) { ${name}(calls: $calls) }`;
  const send = sendPlain(scope, outcome, [query, { calls: writes.map((write) => toCall(write)) }]);
  return { way: bypassed.length > 0 ? 'bypassing code' : 'code', writes, outcome, send };
}

const custom: DrawAttempt = (scope) => inCode(scope, { name: 'makeWrites', bypassed: [] });

const bypassing: DrawAttempt = (scope) => {
  const { dice, declaration } = scope.project;
  const bypassesOwnSpace = (each: Space) => getBypassedSpace(declaration, each) === scope.space;
  const owner = dice.oneOf(
    dice.chance(0.6) ? declaration.spaces.filter(bypassesOwnSpace) : declaration.spaces,
  );
  return inCode(scope, {
    name: `write${pascalCase(owner.name)}Bypassing`,
    bypassed: [getBypassedSpace(declaration, owner).name],
  });
};

const ways = [
  single,
  single,
  single,
  withGeneratedId,
  batch,
  batch,
  transaction,
  withChild,
  custom,
  custom,
  bypassing,
];

const waysUnderRules = ways.filter((way) => way !== bypassing);

/** Draws an attempt that bypasses no rule. Returns null if the drawn way does not suit the space. */
export const drawAttemptUnderRules: DrawAttempt = (scope) => scope.project.dice.oneOf(waysUnderRules)(scope);

/** False if removals would leave a space with too few rows for the later steps. */
export function leavesEnoughRows({ declaration, data }: Project, later: Data): boolean {
  const hasEnough = (space: Space) =>
    getRows(later, space).length >= Math.min(minRowCount, getRows(data, space).length);
  return declaration.spaces.every(hasEnough);
}

const describeAttempt = ({ way, writes, outcome }: Attempt) =>
  `${way}, ${writes.at(-1)?.kind}: ${outcome.causes[0] ?? `applied in ${writes[0]?.space.name}`}`;

/**
 * Sends one of many drawn attempts. A refusal tests a check only if no other check refuses too, so the attempt has at most one cause.
 * Of those attempts, the step takes the kind that the test has tried least.
 */
export async function writeOnce(
  project: Project,
  { acceptedShare = 0.4, spaces = project.declaration.spaces } = {},
): Promise<void> {
  const { dice, declaration } = project;
  const causeCount = dice.chance(acceptedShare) ? 0 : 1;
  const drawAttempt = dice.oneOf(ways);
  const drawCandidate = () => {
    const sight = project.sightOf({ user: dice.oneOf(declaration.users) });
    return drawAttempt({ project, sight, space: dice.oneOf(spaces) }) ?? [];
  };
  const candidates = dice.repeat(candidateCount, candidateCount, drawCandidate).flat();
  const suitable = candidates.filter(
    ({ outcome }) => outcome.causes.length === causeCount && leavesEnoughRows(project, outcome.data),
  );
  const attempt = project.chooseRarest(suitable, describeAttempt);
  if (attempt !== undefined) await project.expectData(await attempt.send());
}

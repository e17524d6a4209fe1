import { writeFile } from 'node:fs/promises';
import { expect } from 'vitest';
import { admin, type Life } from '../life.js';
import { toCardInput } from './card-api.js';
import { predictWrite, storeChanges, type Prediction, type Violation } from './card-model.js';
import { drawWrites } from './card-mutations.js';
import type { CardStep } from './card-requests.js';

/* Imports cards with `upsert` and `skip-invalid`. An import has no names of constraints, so each line is compared by their kinds. */

interface Problem {
  readonly line: number;
  readonly message: string;
}

const messages: readonly (readonly [Violation['kind'], RegExp])[] = [
  ['immutable', /cannot be changed/],
  ['same', /the same/],
  ['transitions', /cannot get this value|in a new row/],
  ['check', /must meet the condition/],
  ['pattern', /pattern|required format/],
  ['bytes', / bytes/],
];

const findKind = (message: string): string =>
  messages.find(([, pattern]) => pattern.test(message))?.[0] ?? message;

function drawFile(life: Life, way: string, lineCount: number) {
  const { design, data } = life.cards;
  const writes = drawWrites(
    life,
    way,
    Array.from({ length: lineCount }, () => 'upsert'),
  );
  return {
    text: writes.map((write) => `${JSON.stringify(toCardInput(life, write))}\n`).join(''),
    predictions: writes.map((write) => predictWrite(design, data, write)),
  };
}

interface Outcome {
  readonly way: string;
  readonly predictions: readonly Prediction[];
  readonly problems: readonly Problem[];
}

function completeImport({ cards }: Life, { way, predictions, problems }: Outcome): void {
  const expected = predictions.flatMap(({ violations }, at) =>
    violations.map(({ kind }) => `${at + 1} ${kind}`),
  );
  const reported = problems.map(({ line, message }) => `${line} ${findKind(message)}`);
  expect(new Set(reported), JSON.stringify(problems)).toEqual(new Set(expected));
  for (const { violations } of predictions) cards.cover(way, violations);
  storeChanges(
    cards.data,
    predictions.filter(({ violations }) => violations.length === 0),
  );
}

export const importAsClient: CardStep = async (life, story) => {
  const { text, predictions } = drawFile(life, 'import', 3);
  if (predictions.length === 0) return;
  story.push(`  a client imports\n${text}`);
  const { url, headers } = life.callerFor(admin);
  const response = await fetch(new URL('/import/cards.jsonl?upsert&skip-invalid', url), {
    method: 'POST',
    headers: { ...headers, 'content-type': 'application/x-ndjson' },
    body: text,
  });
  const { problems }: { problems: readonly Problem[] } = JSON.parse(await response.text());
  completeImport(life, { way: 'import', predictions, problems });
};

export const importAsOperator: CardStep = async (life, story) => {
  life.cards.hasOperatorImported = true;
  const file = drawFile(life, 'command', 10);
  const path = `${life.cluster.directory}/cards-${life.cards.nextId()}.jsonl`;
  await writeFile(path, file.text);
  const { output } = await life.run(['import', 'cards', path, '--upsert', '--skip-invalid']);
  story.push(`  the operator imports\n${file.text}${output}`);

  const lines = output.matchAll(/\.jsonl:(\d+): (.*)/g);
  const problems = Array.from(lines, ([, line, message = '']) => ({ line: Number(line), message }));
  const predictions = file.predictions.map((prediction) =>
    Object.assign({}, prediction, {
      violations: prediction.violations.filter(({ kind }) => kind !== 'transitions'),
    }),
  );
  completeImport(life, { way: 'command', predictions, problems });
};

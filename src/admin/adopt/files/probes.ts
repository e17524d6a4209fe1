import type { CellSettings } from '../../../import-export/read/cell-settings.js';
import { createCellReader } from '../../../import-export/read/cells.js';
import { CellMistake } from '../../../import-export/read/row-file.js';
import { parseDeclaration } from '../../../records/declaration/declaration.js';
import { findField, findSpace, type SpaceField } from '../../../records/model/space.js';
import type { TypeName } from '../../../records/values/field-types.js';
import type { StoredValue } from '../../../records/values/stored-value.js';

/*
 * A "probe" tests whether cells fit a type. It is the import's own reader for a field of that type, so the import accepts what
 * the proposal has accepted.
 */

/** The types that a column can have besides `string`. If the cells fit several, the first is chosen. */
export const scalarTypes = ['boolean', 'decimal', 'number', 'uuid', 'date', 'datetime', 'varbinary'] as const;
/** The types for cells that have JSON objects or arrays as text, the narrowest first. */
export const jsonTypes = ['map', 'array', 'any'] as const;
export const cellTypes = [...scalarTypes, ...jsonTypes] as const;
export type CellType = (typeof cellTypes)[number];

export const isJsonType = (type: TypeName): boolean => jsonTypes.some((jsonType) => jsonType === type);

export type ProbeResult = StoredValue | CellMistake;
export type Probe = (cell: string) => ProbeResult;

const { spaces } = parseDeclaration({
  probes: {
    fields: [
      { name: 'id', type: 'string' },
      ...cellTypes.map((type) => ({ name: type, type, is_nullable: true })),
    ],
  },
});
const probeSpace = findSpace('probes', spaces);

/** A field that holds any string unchanged. */
export const verbatimField: SpaceField = probeSpace.key[0];

/** Each column needs its own probes, because a probe learns how the column writes numbers and dates. */
export function createProbe(type: CellType, header: string, settings: CellSettings): Probe {
  return createCellReader(findField(type, probeSpace), header, settings);
}

/** Bounds `TypeCandidate.spellings`. A column of booleans has few spellings, and other columns do not need them. */
const maxSpellings = 8;

/** A type that all cells of a column have fitted so far. */
export class TypeCandidate {
  readonly probe: Probe;
  /** False while all cells stand for null. */
  hasValues = false;
  /** True if a cell such as `N/A` stands for null in this type, though not in a string. */
  hasNulls = false;
  /** The options that the import can ask for, such as `timezone`, each with the last cell that raised the question. */
  readonly questions = new Map<string, string>();
  /** The first different values, in lower case. */
  readonly spellings = new Set<string>();

  /** The first cell that the type would store in another spelling. */
  respelled: { readonly text: string; readonly value: StoredValue } | null = null;

  constructor(probe: Probe) {
    this.probe = probe;
  }

  /** Returns the questions that no later cell has answered, as `21.11.2009` does for `03.04.1985`. */
  listOpenQuestions(): readonly string[] {
    return [...this.questions.values()].flatMap((text) => {
      const result = this.probe(text);
      return result instanceof CellMistake ? (result.question?.option ?? []) : [];
    });
  }

  /** Returns false if the cell does not fit the type. A cell fits if the import can read it, possibly after a question. */
  add(text: string, value: ProbeResult): boolean {
    const isMistake = value instanceof CellMistake;
    const question = isMistake ? value.question?.option : undefined;
    if (isMistake && question === undefined) return false;

    // A changed value says more than a word for null.
    if (!isMistake && String(value) !== text.trim() && this.respelled?.value == null)
      this.respelled = { text, value };

    if (value === null || question === 'null') {
      this.hasNulls = true;
      return true;
    }

    this.hasValues = true;
    if (question !== undefined) this.questions.set(question, text);
    if (this.spellings.size < maxSpellings) this.spellings.add(text.trim().toLowerCase());
    return true;
  }
}

import type { ImportLayout } from '../../../../src/import-export/import/report.js';

/* Remembers in this browser how the user has mapped the columns of a file, for the next file with the same columns. */

/** What a column fills: a target of the layout, `-` to skip the column, or the empty string if the user has not chosen yet. */
export type ColumnTargets = readonly string[];

export interface SavedMapping {
  readonly targets: ColumnTargets;
  /** The answer for the option `header`, or the empty string. */
  readonly header: string;
  /** The name of the file that was imported with this mapping, if known. */
  readonly fileName?: string | undefined;
}

interface Entry extends SavedMapping {
  readonly layoutKey: string;
}

/** A space rarely has more sources of files. Local storage has only a few megabytes for all purposes. */
const maxEntriesPerSpace = 10;
const maxLayoutKeyLength = 10_000;

const getStorageKey = (spaceName: string): string => `employee-gateway.import-columns.${spaceName}`;

/** Files with the same key have the same columns: the same names in the same order or, without names, the same number. */
export const toLayoutKey = ({ names, columns }: ImportLayout): string =>
  JSON.stringify([names, ...columns.map(({ header }) => header)]);

function isEntry(value: unknown): value is Entry {
  if (typeof value !== 'object' || value === null) return false;
  const hasTargets =
    'targets' in value &&
    Array.isArray(value.targets) &&
    value.targets.every((target) => typeof target === 'string');
  const hasHeader = 'header' in value && typeof value.header === 'string';
  const isFileNameValid = !('fileName' in value) || typeof value.fileName === 'string';
  return hasTargets && hasHeader && isFileNameValid && 'layoutKey' in value;
}

/** The latest entry comes first. The list is empty if storage is blocked, or holds something else. */
function readEntries(spaceName: string): readonly Entry[] {
  try {
    const entries: unknown = JSON.parse(localStorage.getItem(getStorageKey(spaceName)) ?? '[]');
    return Array.isArray(entries) ? entries.filter(isEntry) : [];
  } catch {
    return [];
  }
}

export function findSavedMapping(spaceName: string, layout: ImportLayout): SavedMapping | undefined {
  const layoutKey = toLayoutKey(layout);
  return readEntries(spaceName).find((entry) => entry.layoutKey === layoutKey);
}

export function saveMapping(spaceName: string, layout: ImportLayout, mapping: SavedMapping): void {
  const layoutKey = toLayoutKey(layout);
  if (layoutKey.length > maxLayoutKeyLength) return;

  const otherEntries = readEntries(spaceName).filter((entry) => entry.layoutKey !== layoutKey);
  const entries = [{ ...mapping, layoutKey }, ...otherEntries].slice(0, maxEntriesPerSpace);
  try {
    localStorage.setItem(getStorageKey(spaceName), JSON.stringify(entries));
  } catch {
    // Storage can be blocked or full. The user then maps the next file again.
  }
}

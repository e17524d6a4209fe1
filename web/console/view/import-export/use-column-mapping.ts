import { useEffect, useState } from 'preact/hooks';
import type { ImportLayout } from '../../../../src/import-export/import/report.js';
import type { ImportAnswers } from './import-answers.js';
import { findSavedMapping, saveMapping, type ColumnTargets, type SavedMapping } from './saved-mappings.js';
import type { ImportSession, UploadSource } from './use-import.js';

/** The state of the form that maps the columns of a file to fields. */
export interface ColumnMapping {
  readonly layout: ImportLayout;
  readonly targets: ColumnTargets;
  /** The mapping of an earlier import with which the form began. Undefined if there was none, or the user has discarded it. */
  readonly remembered: SavedMapping | undefined;
  /** True if the first line is read as a header. Null while the gateway asks the user about that. */
  readonly hasHeader: boolean | null;
  readonly onTarget: (index: number, target: string) => void;
  readonly onHeader: (hasHeader: boolean) => void;
  /** Starts over as if nothing were remembered. The saved mapping stays in storage, for the files that it fits. */
  readonly onDiscard: () => void;
}

interface FormState {
  /** The file and its sheet. The form belongs to them, and is dropped when the user chooses others. */
  readonly file: UploadSource;
  readonly sheet: string;
  readonly layout: ImportLayout;
  readonly targets: ColumnTargets;
  /** The targets that the gateway has found without any mapping. */
  readonly detectedTargets: ColumnTargets;
  readonly remembered: SavedMapping | undefined;
}

interface MappingOptions {
  readonly file: UploadSource | null;
  readonly session: ImportSession;
  readonly answers: ImportAnswers;
  readonly onAnswer: (answers: ImportAnswers) => void;
}

/** Returns the option `columns` for the columns that have a target. Keys of JSON have no positions. */
function formatColumnsOption({ names, columns }: ImportLayout, targets: ColumnTargets): string {
  const pairs = columns.flatMap(({ header }, index) => {
    const source = names === 'keys' ? header.replaceAll('=', ' ') : `#${index + 1}`;
    return targets[index] ? `${source}=${targets[index]}` : [];
  });
  return pairs.join(',');
}

/**
 * Returns null until a dry run has asked about the columns of the file. The form then stays, so that the user can change an answer.
 * It begins with the saved mapping for such a file, if there is one, and is saved when the import starts to write.
 */
export function useColumnMapping(
  spaceName: string,
  { file, session, answers, onAnswer }: MappingOptions,
): ColumnMapping | null {
  const [latestForm, setForm] = useState<FormState | null>(null);
  const sheet = answers['sheet'] ?? '';
  const form = latestForm?.file === file && latestForm.sheet === sheet ? latestForm : null;
  const askedLayout = session.problems.find(({ layout }) => layout !== undefined)?.layout;

  function apply(nextForm: FormState, header: string): void {
    setForm(nextForm);
    onAnswer({ ...answers, header, columns: formatColumnsOption(nextForm.layout, nextForm.targets) });
  }

  useEffect(() => {
    if (askedLayout === undefined || file === null) return;
    if (form !== null) {
      // Later objects of JSON can bring further keys. These come last, so the targets keep their positions.
      if (askedLayout.columns.length > form.layout.columns.length) setForm({ ...form, layout: askedLayout });
      return;
    }

    const saved = findSavedMapping(spaceName, askedLayout);
    const detectedTargets = askedLayout.columns.map(({ target }) => target ?? '');
    const targets = saved?.targets ?? detectedTargets;
    const newForm = { file, sheet, layout: askedLayout, targets, detectedTargets, remembered: saved };
    if (saved === undefined) setForm(newForm);
    // Without names, the saved mapping was found by the number of columns, which says nothing about the first line of this file.
    else apply(newForm, askedLayout.names === 'none' ? '' : saved.header);
  }, [askedLayout]);

  useEffect(() => {
    // The columns of another sheet must not be read with the mapping of the previous sheet.
    const isOtherSheet = latestForm?.file === file && form === null;
    if (!isOtherSheet) return;
    setForm(null);
    onAnswer({ ...answers, header: '', columns: '' });
  }, [sheet]);

  useEffect(() => {
    if (!session.mayHaveWritten || form === null) return;
    const fileName = form.file.body instanceof File ? form.file.body.name : undefined;
    saveMapping(spaceName, form.layout, { targets: form.targets, header: answers['header'] ?? '', fileName });
  }, [session.mayHaveWritten]);

  if (form === null) return null;
  const { layout, targets, remembered } = form;
  // Only the user answers whether the first line is a header. Until then, the gateway detects that or asks.
  const header = answers['header'] ?? '';
  const isHeaderAsked = session.problems.some(({ question }) => question?.option === 'header');
  const detectedHeader = isHeaderAsked ? null : layout.names === 'header';
  return {
    layout,
    targets,
    remembered,
    hasHeader: header === '' ? detectedHeader : header === 'yes',
    onTarget(index, target) {
      const nextTargets = layout.columns.map((_, other) =>
        other === index ? target : (targets[other] ?? ''),
      );
      apply({ ...form, targets: nextTargets }, header);
    },
    onHeader: (hasHeader) => apply(form, hasHeader ? 'yes' : 'no'),
    onDiscard() {
      setForm({ ...form, targets: form.detectedTargets, remembered: undefined });
      onAnswer({ ...answers, header: '', columns: '' });
    },
  };
}

import { useEffect, useRef, useState } from 'preact/hooks';
import type {
  ImportProblem,
  ImportProgress,
  ImportSummary,
} from '../../../../src/import-export/import/report.js';
import { upload } from '../../api/files.js';
import { newIdempotencyKey } from '../../api/mutate.js';
import { ApiError } from '../../graphql/response.js';

/** The file or the pasted text, as it is sent. */
export interface Source {
  readonly body: Blob;
  readonly ending: 'csv' | 'jsonl';
  /** The lines in front of those that the user has. */
  readonly addedLines: number;
  readonly parameters: Readonly<Record<string, string>>;
}

export interface ImportState {
  readonly isRunning: boolean;
  /** True if rows may have been written. With other options, they would be written again. */
  readonly hasBegun: boolean;
  readonly progress: ImportProgress | null;
  readonly problems: readonly ImportProblem[];
  readonly summary: ImportSummary | null;
  readonly failure: string | null;
}

const idle: ImportState = {
  isRunning: false,
  hasBegun: false,
  progress: null,
  problems: [],
  summary: null,
  failure: null,
};

/** More would slow the page down; the command lists all. */
const maxProblems = 500;

/** The nodes remember for ten minutes which rows they have written. */
const continuesForMs = 9 * 60_000;
const tooLate =
  'It is too late to continue without doubling rows: look which rows the list has, and import the others.';

/** Checks a source whenever it or an option changes. `write` imports it, or continues after a failure. */
export function useImport(many: string, source: Source | null, parameters: Source['parameters']) {
  const [state, setState] = useState(idle);
  const inputs = [source, JSON.stringify(parameters)];
  const begunAt = useRef(0);
  const attempt = useRef({ key: '', replaced: new AbortController(), inputs });

  async function send(more: Source['parameters'], hasBegun: boolean): Promise<ImportState> {
    if (source === null) return idle;
    const {
      key,
      replaced: { signal },
    } = attempt.current;
    let next: ImportState = { ...idle, isRunning: true, hasBegun };
    const update = (changes: Partial<ImportState>) => {
      next = { ...next, ...changes };
      if (!signal.aborted) setState(next);
    };
    update({});
    let failure = 'The connection to the gateway was lost';
    try {
      const request = { name: `${many}.${source.ending}`, parameters: { ...parameters, ...more }, signal };
      for await (const event of upload(request, source.body, key)) {
        if (event.type === 'progress') update({ progress: event });
        else if (event.type === 'failed') failure = event.message;
        else if (event.type === 'done')
          update({ summary: event, hasBegun: hasBegun && (event.outcome !== 'refused' || state.hasBegun) });
        else if (event.question || next.problems.length < maxProblems)
          update({ problems: [...next.problems, event] });
      }
    } catch (error) {
      if (error instanceof ApiError) failure = error.message;
      else if (!signal.aborted) throw error;
    }
    if (hasBegun) failure += '. Continue writes the remaining rows, and none twice.';
    update({ isRunning: false, failure: next.summary === null ? failure : null });
    return next;
  }

  async function write(more: Source['parameters']): Promise<ImportSummary | null> {
    if (!state.hasBegun) begunAt.current = Date.now();
    if (Date.now() < begunAt.current + continuesForMs) return (await send(more, true)).summary;
    setState({ ...state, failure: tooLate });
    return null;
  }
  const check = () => void send({ 'dry-run': '' }, false);
  useEffect(() => {
    const replaced = new AbortController();
    attempt.current = { key: newIdempotencyKey(), replaced, inputs };
    if (source === null) setState(idle);
    else check();
    return () => replaced.abort();
  }, inputs);

  // Until the effect has run, the state is that of other inputs.
  const isCurrent = inputs.every((input, at) => input === attempt.current.inputs[at]);
  return {
    ...(isCurrent ? state : { ...idle, isRunning: source !== null }),
    check,
    write,
  };
}

import { useEffect, useRef, useState } from 'preact/hooks';
import { ProblemTally } from '../../../../src/import-export/import/problem-tally.js';
import type {
  ImportProblem,
  ImportProgress,
  ImportSummary,
} from '../../../../src/import-export/import/report.js';
import { getTokenState } from '../../../token-store.js';
import { type FileRequest, uploadImport } from '../../api/files.js';
import { newIdempotencyKey } from '../../api/mutate.js';
import { ApiError } from '../../graphql/response.js';
import { describeFailure } from '../../state/messages.js';

/** The query parameters of an import request. A flag is set with the empty string. */
export type UploadParameters = Readonly<Record<string, string>>;

/** A file or pasted text, ready to be uploaded. */
export interface UploadSource {
  readonly body: Blob;
  readonly extension: 'csv' | 'jsonl';
  /** The number of header lines that the console has put before the user's text. */
  readonly addedLines: number;
  /** The parameters that are known without asking the user, such as the delimiter of pasted text. */
  readonly parameters: UploadParameters;
}

/** The state of the latest request, which is either a dry run or a write. */
interface ImportState {
  readonly isRunning: boolean;
  /** True if rows may have been written. The options must not change then, or these rows would be written again. */
  readonly mayHaveWritten: boolean;
  readonly progress: ImportProgress | null;
  readonly problems: readonly ImportProblem[];
  /** Like `problems`, but with a few examples and a sum in place of many equal problems. The sums come with the summary. */
  readonly summedProblems: readonly ImportProblem[];
  /** The gateway's final report. Null while the request is running, and after a failure. */
  readonly summary: ImportSummary | null;
  /** Why the request has ended without a summary. Otherwise null. */
  readonly failure: string | null;
}

export interface ImportSession extends ImportState {
  /** Repeats the dry run. */
  readonly check: () => void;
  /** Writes the rows, or continues a write that has failed. Resolves to null on a failure. */
  readonly write: (options: { skipsInvalid: boolean }) => Promise<ImportSummary | null>;
}

const idleState: ImportState = {
  isRunning: false,
  mayHaveWritten: false,
  progress: null,
  problems: [],
  summedProblems: [],
  summary: null,
  failure: null,
};

/** The limit of listed problems: more would slow the page down. Problems with a question for the user are always kept. */
const maxProblems = 500;
const hasRoomFor = ({ question }: ImportProblem, listed: readonly ImportProblem[]): boolean =>
  question !== undefined || listed.length < maxProblems;

/** How long a failed write can be continued. It is just below the ten minutes for which the nodes remember the written rows. */
const continueWindowMs = 9 * 60_000;
/** Ends the repetitions of an import whose check alone outlasts every token. */
const maxRenewals = 3;
const tooLateMessage =
  'Continuing now could duplicate rows. Check which rows were imported, and import only the missing rows.';

/**
 * Runs the import of `source` into a space. Starts a dry run whenever the source or a parameter changes, and writes only on request. Does
 * nothing while `source` is null.
 */
export function useImport(
  spaceName: string,
  source: UploadSource | null,
  parameters: UploadParameters,
): ImportSession {
  const [state, setState] = useState(idleState);
  const firstWriteAt = useRef(0);
  // With the token of the latest dry run, a write leaves alone what others have changed since.
  const previewToken = useRef<string | undefined>(undefined);
  const parametersJson = JSON.stringify(parameters);
  // All requests for the same source and parameters share an idempotency key, so that a retry writes no row twice.
  const attempt = useRef({ source, parametersJson, idempotencyKey: '', controller: new AbortController() });

  const isTooLateToContinue = (): boolean => Date.now() >= firstWriteAt.current + continueWindowMs;

  /** Uploads the source. The gateway stops an import when its token expires, so the upload is then repeated with a renewed token. */
  async function send(kind: Upload['kind'], flags: UploadParameters): Promise<ImportSummary | null> {
    if (source === null) return null;

    const { idempotencyKey, controller } = attempt.current;
    const request = {
      name: `${spaceName}.${source.extension}`,
      parameters: { ...parameters, ...flags },
      signal: controller.signal,
    };
    let upload: Upload = { kind, request, source, idempotencyKey };
    for (let renewals = 0; ; renewals++) {
      const { summary, hasTokenExpired } = await runUpload(upload, setState);
      const canRenew = getTokenState().session !== null && renewals < maxRenewals;
      if (!hasTokenExpired || !canRenew) return summary;

      if (kind === 'dry-run') continue;
      if (isTooLateToContinue()) return null;
      upload = { ...upload, kind: 'continued-write' };
    }
  }

  async function runDryRun(): Promise<void> {
    const { controller } = attempt.current;
    const summary = await send('dry-run', { 'dry-run': '' });
    if (!controller.signal.aborted) previewToken.current = summary?.previewToken;
  }

  const check = () => void runDryRun();

  async function write({ skipsInvalid }: { skipsInvalid: boolean }): Promise<ImportSummary | null> {
    const kind = state.mayHaveWritten ? 'continued-write' : 'first-write';
    if (kind === 'first-write') firstWriteAt.current = Date.now();

    if (isTooLateToContinue()) {
      setState({ ...state, failure: tooLateMessage });
      return null;
    }
    const preview = previewToken.current;
    return send(kind, {
      ...(skipsInvalid && { 'skip-invalid': '' }),
      ...(preview !== undefined && { preview }),
    });
  }

  useEffect(() => {
    const controller = new AbortController();
    attempt.current = { source, parametersJson, idempotencyKey: newIdempotencyKey(), controller };
    if (source === null) setState(idleState);
    else check();
    return () => controller.abort();
  }, [source, parametersJson]);

  // Between a change and its effect, `state` still describes the previous source or parameters, and must not be shown.
  const isStateCurrent =
    attempt.current.source === source && attempt.current.parametersJson === parametersJson;
  const visibleState = isStateCurrent ? state : { ...idleState, isRunning: source !== null };
  return { ...visibleState, check, write };
}

interface Upload {
  readonly kind: 'dry-run' | 'first-write' | 'continued-write';
  readonly request: FileRequest;
  readonly source: UploadSource;
  readonly idempotencyKey: string;
}

interface UploadResult {
  /** The gateway's final report. Null after a failure. */
  readonly summary: ImportSummary | null;
  /** True if the token has expired while the import was running. */
  readonly hasTokenExpired: boolean;
}

/** Sends one request, and reports a new state as the events of its response arrive. */
async function runUpload(
  { kind, request, source, idempotencyKey }: Upload,
  onState: (state: ImportState) => void,
): Promise<UploadResult> {
  const isWrite = kind !== 'dry-run';
  let state = idleState;
  // This reason applies if the response ends with neither a `done` nor a `failed` event.
  let failure = 'The connection to the gateway was lost';
  let hasTokenExpired = false;

  const tally = new ProblemTally();

  function updateState(changes: Partial<ImportState>): void {
    state = { ...state, ...changes };
    if (!request.signal.aborted) onState(state);
  }

  updateState({ isRunning: true, mayHaveWritten: isWrite });
  try {
    for await (const event of uploadImport(request, source.body, idempotencyKey)) {
      switch (event.type) {
        case 'progress':
          updateState({ progress: event });
          break;
        case 'problem':
          if (hasRoomFor(event, state.problems)) updateState({ problems: [...state.problems, event] });
          if (tally.add(event) && hasRoomFor(event, state.summedProblems))
            updateState({ summedProblems: [...state.summedProblems, event] });
          break;
        case 'failed':
          failure = describeFailure(event.message);
          hasTokenExpired = event.code === 'UNAUTHENTICATED';
          break;
        case 'done': {
          // A refused request writes nothing. But if it has continued an earlier write, the rows of that earlier write remain.
          const isFirstWriteRefused = kind === 'first-write' && event.outcome === 'refused';
          const sums = tally.listSums((line) => String(line - source.addedLines));
          const summedProblems = [...state.summedProblems, ...sums];
          updateState({ summary: event, summedProblems, mayHaveWritten: isWrite && !isFirstWriteRefused });
          break;
        }
      }
    }
  } catch (error) {
    if (error instanceof ApiError) failure = describeFailure(error.message);
    else if (!request.signal.aborted) throw error;
  }

  if (isWrite) failure += '. Press Continue to write the remaining rows. No row is written twice.';
  updateState({ isRunning: false, failure: state.summary === null ? failure : null });
  return { summary: state.summary, hasTokenExpired };
}

/*
 * The parts of Playground's script, middleware.js, that this page uses. The script is no longer maintained, and is served unchanged. The
 * other files of this folder repair it through its globals, which cannot change, because the build pins the script by its checksum.
 */

import type { TabTexts } from './request.js';

/** A tab, which Playground calls a session. */
export interface Session extends TabTexts {
  readonly id: string;
  /** An immutable list of the results that the tab shows. */
  readonly responses: { get(index: number): { readonly time: Date | null } | undefined };
  /** Returns a copy with the name that the history shows. */
  set(key: 'operationName', name: string | null): Session;
}

/** The payloads of the Redux actions that this page intercepts. */
interface Payloads {
  RUN_QUERY: { readonly operationName?: string };
  RUN_QUERY_AT_POSITION: { readonly position: number };
  STOP_QUERY: { readonly sessionId: string };
  CLOSE_TAB: { readonly sessionId: string };
  PRETTIFY_QUERY: object;
  SET_SETTINGS_STRING: { readonly settingsString: string };
  SAVE_SETTINGS: object;
}

interface Action<Payload = object> {
  readonly type: string;
  readonly payload: Payload;
}

/** A field or type of the schema, or a reference to a type, directive or enum value. */
export interface DocsSubject {
  readonly kind?: string;
  readonly type?: object;
}

/** The part of an Apollo Link through which Playground loads the schema. */
export interface SchemaLink {
  request(): { subscribe(observer: { next(result: unknown): void }): void };
}

export interface Introspection {
  readonly __schema: { readonly types: readonly object[] };
}

/** A schema of Playground's own copy of graphql-js. */
export interface Schema {
  getType(name: string): object | undefined;
}

type Linter = (text: string, options: object) => unknown;

/** Returns the completions at the cursor, the best first. */
type Hinter = (editor: CodeMirror, options: object) => Hints | undefined;

export interface Hints {
  list: readonly { readonly text: string }[];
  /** The start of the word that a completion replaces. */
  readonly from: object;
}

interface CodeMirror {
  readonly options: { readonly lint: { getAnnotations?: Linter }; readonly hintOptions: { hint?: Hinter } };
  getCursor(): object;
  indexFromPos(position: object): number;
  getHelper(position: object, kind: 'lint'): Linter;
  getHelper(position: object, kind: 'hint'): Hinter;
  closeHint(): void;
  hasFocus(): boolean;
  getValue(): string;
  getRange(start: object, end: object): string;
  somethingSelected(): boolean;
  listSelections(): readonly object[];
  posFromIndex(offset: number): object;
  setCursor(position: object): void;
  replaceRange(text: string, start: object, end: object): void;
}

interface EditorComponent {
  /** Returns null while the settings are shown. */
  getCodeMirror(): CodeMirror | null;
}

interface State {
  readonly settingsString: string;
  readonly selectedWorkspace: string;
  readonly workspaces: {
    get(id: string): { readonly sessions: { readonly sessions: ReadonlyMap<string, Session> } };
  };
}

interface SchemaProps {
  readonly sessionHeaders?: string;
  readonly isPollingSchema?: boolean;
}

declare global {
  interface Window {
    GraphQLPlayground: { init(root: Element | null, options: object): void };
    /** The Redux store. */
    s: {
      dispatch: (action: Action) => void;
      subscribe(listener: () => void): void;
      getState(): State;
    };
    /** Returns the selected tab. */
    session(): Session;
    /** The root component. */
    p: {
      readonly props: SchemaProps;
      readonly state: { readonly schema?: Schema };
      /** While this is true, a loaded schema removes the error of a previous attempt. */
      initialSchemaFetch: boolean;
      setState(change: object, onRendered?: () => void): void;
      schemaGetter(props?: SchemaProps): Promise<void>;
      updateSchema(previous: object | undefined, next: object, props: SchemaProps): void;
    };
    /** The component with the editors and the results. It is replaced after each visit to the settings. */
    g?: {
      readonly resultComponent: Element | null;
      readonly queryEditorComponent: EditorComponent;
      readonly variableEditorComponent: EditorComponent;
      docExplorerComponent?: { showDocFromType(subject: DocsSubject): void };
    };
    schemaFetcher: {
      /** An immutable map of the requests for the schema. */
      fetching: { clear(): Window['schemaFetcher']['fetching'] };
      /** The built schemas, by the JSON text of their introspection. */
      readonly schemaInstanceCache: { reset(): void };
      /** Builds and validates a schema. */
      getSchema(introspection: Introspection): Schema;
      /** Returns the key under which a schema is cached. */
      hash(tab: { readonly endpoint: string; readonly headers?: string }): string;
      linkGetter(tab: { readonly endpoint: string; readonly headers: unknown }): { link: SchemaLink };
    };
  }
}

export function dispatch(type: string, payload: object = {}): void {
  window.s.dispatch({ type, payload });
}

/** Renders only after all actions that `dispatchAll` sends. React batches the updates in a callback of `setState`. */
export function renderOnce(dispatchAll: () => void): void {
  window.p.setState({}, dispatchAll);
}

/**
 * Passes the actions of a type to `handle`. Playground gets such an action only if `handle` calls `forward`. Must be called before the
 * editor opens, because its components keep the `dispatch` that they find.
 */
export function intercept<Type extends keyof Payloads>(
  type: Type,
  handle: (payload: Payloads[Type], forward: (payload: Payloads[Type]) => void) => void,
): void {
  const dispatchToNext = window.s.dispatch;
  const isIntercepted = (action: Action): action is Action<Payloads[Type]> => action.type === type;
  window.s.dispatch = (action) => {
    if (isIntercepted(action)) handle(action.payload, (payload) => dispatchToNext({ type, payload }));
    else dispatchToNext(action);
  };
}

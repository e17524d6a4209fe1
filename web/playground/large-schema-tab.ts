/*
 * Playground's tab "Schema" prints the schema and formats it with Prettier. With hundreds of spaces, the page would freeze for a long time.
 * For a large schema, the tab shows the text that the gateway serves instead.
 */

import { toGatewayUrl } from '../gateway-url.js';
import { isLargeSchema } from './large-schema.js';
import type { Schema } from './library.js';
import { parseHeaders } from './request.js';
import { getCredentials, getGlobalHeaders } from './settings.js';

const timeoutMs = 60_000;

/** The React component of a side tab. Only that of the tab "Schema" has `isPollingSchema`. */
interface SideTab {
  readonly props: { readonly schema?: Schema | null; readonly isPollingSchema?: boolean };
  readonly ref: Element | null;
  render(): unknown;
  componentDidMount(): void;
  componentDidUpdate?(previous: SideTab['props']): void;
}

interface EditorElement extends Element {
  readonly CodeMirror: { setValue(text: string): void };
}

/** Must be called before the editor opens. */
export function showServedTextOfLargeSchemas(): void {
  // The constructor of each side tab assigns the component to this global.
  Object.defineProperty(window, 'd', { set: repairSideTab });
}

function repairSideTab(tab: SideTab): void {
  if (!('isPollingSchema' in tab.props)) return;

  const render: SideTab['render'] = Reflect.get(tab, 'render');
  tab.render = () => {
    if (!isLargeSchema(tab.props.schema)) return render.call(tab);
    // With null or undefined, the tab would have no editor. With false, its editor is empty.
    const props = { ...tab.props, schema: false };
    return render.call({ ...tab, props });
  };

  const mount = tab.componentDidMount.bind(tab);
  tab.componentDidMount = () => {
    mount();
    void showServedText(tab);
  };
  tab.componentDidUpdate = (previous) => {
    if (previous.schema !== tab.props.schema) void showServedText(tab);
  };
}

async function showServedText(tab: SideTab): Promise<void> {
  const { schema } = tab.props;
  if (!isLargeSchema(schema)) return;

  const show = (text: string) =>
    tab.ref?.querySelector<EditorElement>('.CodeMirror')?.CodeMirror.setValue(text);
  show('# Loading the schema …');
  const text = await fetchServedText().then(
    turnDescriptionsIntoComments,
    (error: unknown) => `# The schema was not loaded. Open this tab again.\n# ${String(error)}`,
  );
  if (tab.props.schema === schema) show(text);
}

/** The editor of Playground does not know descriptions, and would mark them as errors. */
function turnDescriptionsIntoComments(text: string): string {
  const descriptions = /^( *)"""(.*?)(?<!\\)"""$/gms;
  return text.replaceAll(descriptions, (_description, indent: string, content: string) => {
    const lines = content.trim().split('\n');
    return lines.map((line) => `${indent}# ${line.trim()}`).join('\n');
  });
}

/** Resolves to the text of schema.graphql. */
export async function fetchServedText(): Promise<string> {
  const url = toGatewayUrl('schema.graphql');
  const response = await fetch(url, {
    headers: { ...getGlobalHeaders(), ...parseHeaders(window.session().headers) },
    credentials: getCredentials(),
    signal: AbortSignal.timeout(timeoutMs),
  });
  if (!response.ok) throw new Error(`${url.href} responded with status ${response.status}`);
  return response.text();
}

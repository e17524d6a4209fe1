/* Playground's tab "Schema" prints the whole schema twice at each render, to detect a change. With hundreds of spaces, that takes seconds. */

import { isObject } from '../../src/base/json.js';

interface Props {
  readonly schema?: object | undefined;
  readonly width?: number;
}

/** The React component that shows the text of the schema. */
interface SchemaText {
  readonly props: Props;
  readonly editor: { refresh(): void };
  componentDidUpdate(previous: Props): void;
}

/** A node of React's internal tree. */
interface Fiber {
  readonly stateNode: unknown;
  readonly return: Fiber | null;
}

const repaired = new WeakSet<SchemaText>();

/** Lets the tab compare schemas by identity. Does nothing unless `parent` contains the tab. */
export function repairSchemaTab(parent: Node): void {
  if (!(parent instanceof Element)) return;

  for (const editor of parent.querySelectorAll('.CodeMirror')) {
    const component = findSchemaText(editor.parentElement);
    if (component === null || repaired.has(component)) continue;

    repaired.add(component);
    const update = component.componentDidUpdate.bind(component);
    component.componentDidUpdate = (previous) => {
      if (previous.schema !== component.props.schema) update({ ...previous, schema: undefined });
      else if (previous.width !== component.props.width) component.editor.refresh();
    };
  }
}

function findSchemaText(element: Element | null): SchemaText | null {
  const fiberEntry = Object.entries(element ?? {}).find(([key]) => key.startsWith('__reactInternalInstance'));
  for (let fiber: Fiber | null = fiberEntry?.[1] ?? null; fiber !== null; fiber = fiber.return) {
    if (isSchemaText(fiber.stateNode)) return fiber.stateNode;
  }
  return null;
}

/** The other editors of Playground have no `handleScroll`. */
const isSchemaText = (component: unknown): component is SchemaText =>
  isObject(component) && 'editor' in component && 'handleScroll' in component;

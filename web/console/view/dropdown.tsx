import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';

interface Props {
  /** The name of the button and of the popup. A narrow screen shows only the icon. */
  readonly label: string;
  /** The CSS class, which also selects the icon. */
  readonly kind: 'columns' | 'sort' | 'more';
  /** A short text after the label, such as the number of visible columns. */
  readonly note?: string | undefined;
  readonly children?: ComponentChildren;
  /** The end of the popup, which is rendered only while the popup is open. So the first view need not load its code. */
  readonly deferred?: ComponentChildren;
}

/** A button of the toolbar that opens a popup. The popup closes with Escape, when the focus leaves it, and after a `.menu-item` is used. */
export function Dropdown({ label, kind, note, children, deferred }: Props) {
  const [isOpen, setIsOpen] = useState(false);
  return (
    <details
      class={`dropdown ${kind}`}
      onToggle={({ currentTarget }) => setIsOpen(currentTarget.open)}
      onFocusOut={({ currentTarget, relatedTarget }) => {
        const staysInside = relatedTarget instanceof Node && currentTarget.contains(relatedTarget);
        if (!staysInside) currentTarget.open = false;
      }}
      onKeyDown={({ key, currentTarget }) => {
        if (key === 'Escape') closeAndFocusButton(currentTarget);
      }}
      onClick={({ target, currentTarget }) => {
        if (target instanceof Element && target.matches('.menu-item')) closeAndFocusButton(currentTarget);
      }}
    >
      <summary class={`tool icon-${kind}`} title={label}>
        <span class="tool-label">{label}</span>
        {note !== undefined && <small> {note}</small>}
      </summary>
      {/* The group is focusable, so that a click on a label keeps the focus inside the dropdown. */}
      <div role="group" aria-label={label} tabIndex={-1}>
        {children}
        {isOpen && deferred}
      </div>
    </details>
  );
}

/** A dialog that an item opens returns the focus to this button when it closes. */
function closeAndFocusButton(dropdown: HTMLDetailsElement): void {
  dropdown.querySelector('summary')?.focus();
  dropdown.open = false;
}

import type { ComponentChildren } from 'preact';

interface Props {
  readonly onPress: () => void;
  readonly children: ComponentChildren;
  /** CSS classes, such as `primary` or `small danger`. */
  readonly kind?: string;
  readonly isDisabled?: boolean;
}

/** A button that keeps the keyboard focus when it is disabled, because it uses `aria-disabled` and not `disabled`. */
export function Button({ onPress, children, kind = '', isDisabled = false }: Props) {
  function handleClick(): void {
    if (!isDisabled) onPress();
  }

  return (
    <button type="button" class={kind} aria-disabled={isDisabled} onClick={handleClick}>
      {children}
    </button>
  );
}

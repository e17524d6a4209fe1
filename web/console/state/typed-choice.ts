type Option = readonly [value: string, label: string];

/** The value of the option whose label is the typed text, or else begins with it, in any case. Null if there is no such option. */
export function findTypedOption(typed: string, options: readonly Option[]): string | null {
  const lowerCase = typed.toLowerCase();
  const option =
    options.find(([, label]) => label === typed) ??
    options.find(([, label]) => label.toLowerCase() === lowerCase) ??
    options.find(([, label]) => label.toLowerCase().startsWith(lowerCase));
  return option?.[0] ?? null;
}

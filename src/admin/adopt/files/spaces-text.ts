import { toInlineYaml } from '../../../base/inline-yaml.js';
import { buildFieldEntry, buildSpaceOptions, type SpaceDraft } from './draft.js';

/** Matches whatever could end a YAML comment, or is not allowed in one. The names of files and the cells can contain anything. */
const unprintableCharacters = /[\p{C}\p{Zl}\p{Zp}]/gu;

const toComment = (text: string): string => `# ${text.replaceAll(unprintableCharacters, ' ')}`;

/** Returns the lines below `spaces:` in config.yaml, without indentation. */
export function renderSpaces(drafts: readonly SpaceDraft[]): readonly string[] {
  return drafts.flatMap(renderSpace);
}

function renderSpace(draft: SpaceDraft): readonly string[] {
  const options = Object.entries(buildSpaceOptions(draft));
  const fieldLines = draft.fields.map((field) => {
    const line = `    - ${toInlineYaml(buildFieldEntry(field))}`;
    return field.guesses.length === 0 ? line : `${line} ${toComment(`Guess: ${field.guesses.join('; ')}`)}`;
  });
  return [
    `${toInlineYaml(draft.name)}: ${toComment(`From ${draft.survey.file.name}`)}`,
    ...draft.guesses.map((guess) => `  ${toComment(`Guess: ${guess}`)}`),
    ...options.map(([key, value]) => `  ${key}: ${toInlineYaml(value)}`),
    '  fields:',
    ...fieldLines,
  ];
}

/* The text of docs/commands.md, from the help of each command. An option that several commands share is described only once. */
import { CommandParser } from '../../src/cli/command-parser.js';
import type { CommandDefinition, OptionDefinition } from '../../src/cli/command.js';
import { commandGroups } from '../../src/cli/commands.js';
import { code, listAsCode, type Parts, renderTable } from './markdown.js';

/** The page must not depend on the terminal in which it is generated. */
const helpWidth = 80;

const allOptions = commandGroups
  .flatMap(({ commands }) => Object.values(commands))
  .flatMap(({ options }) => Object.entries(options));

/** True if several commands have this very definition. An equal name is not enough, because its meaning can differ. */
const isShared = (option: OptionDefinition): boolean =>
  allOptions.filter(([, other]) => other === option).length > 1;

export function renderCommands(): Parts {
  const overview: string[] = [];
  const sections: string[] = [];
  for (const { heading, commands } of commandGroups) {
    const title = heading.replace(/:$/, '');
    const links = Object.keys(commands).map((name) => `[${code(name)}](#${name})`);
    overview.push(`- ${title}: ${links.join(', ')}`);
    sections.push(`## ${title}`);
    for (const [name, definition] of Object.entries(commands)) sections.push(renderCommand(name, definition));
  }
  return {
    commands: [overview.join('\n'), ...sections].join('\n\n'),
    'shared options': renderSharedOptions(),
  };
}

function renderCommand(name: string, definition: CommandDefinition): string {
  const options = Object.entries(definition.options);
  const ownOptions = Object.fromEntries(options.filter(([, option]) => !isShared(option)));
  const sharedNames = Object.keys(definition.options).filter((option) => !(option in ownOptions));

  const parser = new CommandParser(
    `employee-gateway ${name}`,
    { ...definition, options: ownOptions },
    () => {},
  );
  // Without its help option, the parser could drop `[options]` from the usage.
  parser.usage(parser.usage());
  parser.helpOption(false);
  parser.configureHelp({ helpWidth });

  const paragraphs = [`### ${name}`, `\`\`\`text\n${parser.helpInformation()}\`\`\``];
  if (sharedNames.length > 0)
    paragraphs.push(`[Shared options](#shared-options): ${listAsCode(sharedNames)}.`);
  return paragraphs.join('\n\n');
}

function renderSharedOptions(): string {
  const optionsBySyntax: Record<string, OptionDefinition> = {};
  for (const [name, option] of allOptions) {
    if (!isShared(option)) continue;
    const syntax = option.placeholder === undefined ? name : `${name} <${option.placeholder}>`;
    const known = optionsBySyntax[syntax];
    if (known !== undefined && known !== option) throw new Error(`Two shared options are named ${name}`);
    optionsBySyntax[syntax] = option;
  }
  return renderTable(['Option', 'Meaning'], optionsBySyntax, (option) => [describeOption(option)]);
}

function describeOption(option: OptionDefinition): string {
  const defaultNote = option.default === undefined ? '' : ` (default: ${option.default})`;
  return option.description + defaultNote;
}

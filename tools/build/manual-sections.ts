/* Splits the guides into the sections that web/console/manual-search.ts searches. */
import type { Token } from 'markdown-it';

/** The part of a page below one heading. */
export interface PageSection {
  readonly href: string;
  readonly guide: string;
  readonly heading: string;
  text: string;
  code: string;
  /** The rows of the tables that list names, such as settings. As one text, such a table would have the words of any question. */
  readonly entries: string[];
  readonly links: { readonly href: string; readonly text: string }[];
}

/** Returns the words of a token without their markup. */
export function extractText(token: Token | undefined): string {
  if (token?.type === 'inline') return (token.children ?? []).map(extractText).join('');
  if (token?.type === 'softbreak') return ' ';
  const hasWords = token !== undefined && ['text', 'code_inline', 'fence'].includes(token.type);
  return hasWords ? token.content.replaceAll(/\s+/g, ' ') : '';
}

/** Returns the sections of a page. Its headings must have their ids, and its links their final targets. */
export function collectSections(tokens: readonly Token[], pageName: string): readonly PageSection[] {
  const sections: PageSection[] = [];
  let isInEntry = false;
  for (const [index, token] of tokens.entries()) {
    if (token.type === 'heading_open') {
      const heading = extractText(tokens[index + 1]);
      const guide = sections[0]?.heading ?? heading;
      sections.push({
        href: `${pageName}#${token.attrGet('id')}`,
        guide,
        heading,
        text: '',
        code: '',
        entries: [],
        links: [],
      });
    }
    const section = sections.at(-1);
    const isHeading = tokens[index - 1]?.type === 'heading_open';
    if (section === undefined || isHeading) continue;

    if (token.type === 'fence') section.code += `${extractText(token)} `;
    if (token.type === 'tr_close') isInEntry = false;
    if (token.type === 'tr_open' && isName(tokens[index + 2])) {
      isInEntry = true;
      section.entries.push(extractRow(tokens, index));
    }
    if (token.type !== 'inline') continue;

    if (!isInEntry) section.text += `${extractText(token)} `;
    section.links.push(...listLinks(token.children ?? [], pageName));
  }
  return sections;
}

const isName = (cell: Token | undefined): boolean => /^`[^`]+`$/.test(cell?.content ?? '');

function extractRow(tokens: readonly Token[], start: number): string {
  const end = tokens.findIndex(({ type }, index) => index > start && type === 'tr_close');
  const cells = tokens.slice(start, end).map(extractText);
  return cells.filter((text) => text !== '').join(' · ');
}

function listLinks(tokens: readonly Token[], pageName: string): PageSection['links'] {
  return tokens.flatMap((token, start) => {
    if (token.type !== 'link_open') return [];
    const end = tokens.findIndex(({ type }, index) => index > start && type === 'link_close');
    const target = String(token.attrGet('href'));
    const href = target.startsWith('#') ? pageName + target : target;
    return [{ href, text: tokens.slice(start, end).map(extractText).join('') }];
  });
}

/** Gives each section the texts of the links to it, which are further names of its topic. Each entry becomes a section of its own. */
export function listSearchedSections(sections: readonly PageSection[]) {
  const linksByHref = Map.groupBy(
    sections.flatMap(({ links }) => links),
    ({ href }) => href,
  );
  return sections
    .filter(({ text, code }) => text !== '' || code !== '')
    .flatMap(({ href, guide, heading, text, code, entries }) => {
      const [pageName = ''] = href.split('#');
      const targets = heading === guide ? [href, pageName] : [href];
      const links = targets.flatMap((target) => linksByHref.get(target) ?? []);
      const linkTexts = new Set(links.map((link) => link.text.toLowerCase()));
      return [
        { href, guide, heading, text, code, linkTexts: [...linkTexts].join(' ') },
        ...entries.map((entry) => ({ href, guide, heading, text: entry, code: '', linkTexts: '' })),
      ];
    });
}

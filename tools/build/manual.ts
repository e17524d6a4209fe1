import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import MarkdownIt, { type Token } from 'markdown-it';

/* Renders the guides in docs/ as static pages, to which the console links. So the manual always has the version of the gateway. */

/** The guides for contributors, which the package does not have either. */
const omittedGuides = ['architecture.md', 'development.md', 'protocol.md'];

const markdown = new MarkdownIt({ html: true });

interface Manual {
  readonly docsFolder: string;
  readonly outputFolder: string;
  /** The file names of the guides, such as `spaces.md`. */
  readonly guides: readonly string[];
}

/** Writes `<guide>.html` for each guide into `outputFolder`, with the pictures and the style sheet. */
export async function writeManual(outputFolder: string, packageRoot: string): Promise<void> {
  const docsFolder = join(packageRoot, 'docs');
  const names = await readdir(docsFolder);
  const guides = names.filter((name) => name.endsWith('.md') && !omittedGuides.includes(name));
  const manual = { docsFolder, outputFolder, guides };

  await mkdir(outputFolder, { recursive: true });
  const styleSheet = await copyAsset(join(packageRoot, 'web/console/style/manual.css'), manual);
  const icon = await copyAsset(join(packageRoot, 'web/console/icon.svg'), manual);
  for (const guide of guides) {
    const { title, body } = await renderGuide(guide, manual);
    const page = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${markdown.utils.escapeHtml(title)}</title>
<link rel="icon" href="${icon}">
<link rel="stylesheet" href="${styleSheet}">
<nav><a href="README.html">Contents</a></nav>
<main>${body}</main>
</html>
`;
    await writeFile(join(outputFolder, guide.replace(/\.md$/, '.html')), page);
  }
}

/** Resolves to the name of the copy. The name changes with the content, because browsers cache an asset for a year. */
async function copyAsset(path: string, { outputFolder }: Manual): Promise<string> {
  const content = await readFile(path);
  const hash = createHash('sha256').update(content).digest('hex').slice(0, 8);
  const name = `${hash}-${basename(path)}`;
  await writeFile(join(outputFolder, name), content);
  return name;
}

async function renderGuide(guide: string, manual: Manual): Promise<{ title: string; body: string }> {
  const tokens = markdown.parse(await readFile(join(manual.docsFolder, guide), 'utf8'), {});
  const headings: string[] = [];

  for (const [index, token] of tokens.entries()) {
    if (token.type === 'heading_open') {
      const heading = tokens[index + 1]?.content ?? '';
      headings.push(heading);
      token.attrSet('id', formatAnchor(heading));
    }
    // The alignment of a column is an inline style, which the Content-Security-Policy refuses.
    if (token.type === 'th_open' || token.type === 'td_open') token.attrs = null;

    for (const child of token.children ?? []) {
      if (child.type === 'link_open') redirectLink(child, manual);
      if (child.type === 'image') {
        const picturePath = join(manual.docsFolder, String(child.attrGet('src')));
        child.attrSet('src', await copyAsset(picturePath, manual));
      }
    }
  }
  return { title: headings[0] ?? guide, body: markdown.renderer.render(tokens, markdown.options, {}) };
}

/** Returns the anchor that GitHub gives a heading, which the links in the guides use. */
const formatAnchor = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(' ', '-');

/** Points a link to a guide at its page. A link to another file, such as an example, becomes a text whose tooltip has the path. */
function redirectLink(link: Token, { guides }: Manual): void {
  const target = String(link.attrGet('href'));
  const [path = ''] = target.split('#');
  if (path === '' || URL.canParse(target)) return;

  if (guides.includes(path)) link.attrSet('href', target.replace('.md', '.html'));
  else link.attrs = [['title', `In the package: ${join('docs', path)}`]];
}

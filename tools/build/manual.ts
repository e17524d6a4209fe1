import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import MarkdownIt, { type Token } from 'markdown-it';
import { build } from 'rolldown';
import type { Inventory } from './libraries/inventory.js';
import { collectSections, extractText, listSearchedSections, type PageSection } from './manual-sections.js';
import { manualSources } from './manual-sources.js';

/*
 * Renders the guides in docs/ as static pages, to which the console links. So the manual always has the version of the gateway. Each file
 * or folder to which a page links, such as an example, gets a page too. All paths are relative to the root of the package.
 */

/** The guides for contributors, which the package does not have either. */
const omittedGuides = ['docs/architecture.md', 'docs/development.md', 'docs/protocol.md'];

/** The gateway's root, seen from a page of the manual. */
const gatewayRoot = '../../../../';
/** The guides are written for a gateway at this address. */
const defaultGatewayUrl = /^http:\/\/(?:127\.0\.0\.1|localhost):4000\/?/;

const markdown = new MarkdownIt({ html: true });
const { escapeHtml } = markdown.utils;

interface Manual {
  readonly packageRoot: string;
  readonly outputFolder: string;
  /** The paths that get a page. Rendering a link adds its target. */
  readonly paths: Set<string>;
}

interface Page {
  readonly title: string;
  readonly body: string;
  readonly sections: readonly PageSection[];
}

const isGuide = (path: string): boolean => dirname(path) === 'docs' && path.endsWith('.md');

const getPageName = (path: string): string =>
  isGuide(path) ? `${basename(path, '.md')}.html` : `${path.replaceAll('/', '--')}.html`;

/** Writes the pages into `outputFolder`, with their pictures, style sheet, script and search index. */
export async function writeManual(
  outputFolder: string,
  { packageRoot, inventory }: { packageRoot: string; inventory: Inventory },
): Promise<void> {
  const docs = await listFolder('docs', packageRoot);
  const manual = { packageRoot, outputFolder, paths: new Set(docs.filter(isGuide)) };
  await mkdir(outputFolder, { recursive: true });

  const pages = new Map<string, Page>();
  for (const path of manual.paths) pages.set(path, await renderPage(path, manual));

  const sections = [...pages].flatMap(([path, page]) => (isGuide(path) ? page.sections : []));
  const index = await writeAsset('index.json', JSON.stringify(listSearchedSections(sections)), manual);
  const styleSheet = await copyAsset('web/console/style/manual.css', manual);
  const icon = await copyAsset('web/console/icon.svg', manual);
  const script = await writeAsset('manual-page.js', await bundleScript(packageRoot, inventory), manual);

  for (const [path, { title, body }] of pages) {
    const html = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(title)}</title>
<link rel="icon" href="${icon}">
<link rel="stylesheet" href="${styleSheet}">
<script type="module" src="${script}"></script>
<nav>
<a rel="home" href="${gatewayRoot}">← Console</a>
<a href="README.html">Contents</a>
<input type="search" aria-label="Search the manual" placeholder="Search the manual" autocomplete="off" data-index="${index}">
</nav>
<section class="results" aria-label="Search results" hidden><p role="status"></p><ol></ol></section>
<main${path.endsWith('.md') ? ' class="prose"' : ''}>${body}</main>
</html>
`;
    await writeFile(join(outputFolder, getPageName(path)), html);
  }
}

/** Resolves to the script of the pages with its libraries, and adds these to `inventory`. */
async function bundleScript(packageRoot: string, inventory: Inventory): Promise<string> {
  const { output } = await build({
    input: join(packageRoot, 'web/console/manual-page.ts'),
    plugins: [inventory.createPlugin()],
    output: { minify: true },
    write: false,
  });
  return output[0].code;
}

/** True if the manual may show a file or folder. Hidden files and installed packages are left by a run of an example. */
function isPublic(path: string): boolean {
  const isSource = manualSources.some((source) => path === source || path.startsWith(`${source}/`));
  const isLocal = path.split('/').some((name) => name.startsWith('.') || name === 'node_modules');
  return isSource && !isLocal && !omittedGuides.includes(path);
}

async function listFolder(path: string, packageRoot: string): Promise<readonly string[]> {
  const names = await readdir(join(packageRoot, path));
  return names
    .toSorted()
    .map((name) => join(path, name))
    .filter(isPublic);
}

/** Resolves to the name of the asset. The name changes with the content, because browsers cache an asset for a year. */
async function writeAsset(name: string, content: string | Buffer, { outputFolder }: Manual): Promise<string> {
  const hash = createHash('sha256').update(content).digest('hex').slice(0, 8);
  await writeFile(join(outputFolder, `${hash}-${name}`), content);
  return `${hash}-${name}`;
}

const copyAsset = async (path: string, manual: Manual): Promise<string> =>
  writeAsset(basename(path), await readFile(join(manual.packageRoot, path)), manual);

async function renderPage(path: string, manual: Manual): Promise<Page> {
  if (path.endsWith('.md')) return renderMarkdown(path, manual);

  const file = join(manual.packageRoot, path);
  const isFolder = (await stat(file)).isDirectory();
  const content = isFolder
    ? await renderFolder(path, manual)
    : `<pre><code>${escapeHtml(await readFile(file, 'utf8'))}</code></pre>`;
  return { title: path, body: `<h1>${escapeHtml(path)}</h1>${content}`, sections: [] };
}

async function renderFolder(folder: string, manual: Manual): Promise<string> {
  const paths = await listFolder(folder, manual.packageRoot);
  for (const path of paths) manual.paths.add(path);
  const items = paths.map(
    (path) => `<li><a href="${escapeHtml(getPageName(path))}">${escapeHtml(basename(path))}</a></li>`,
  );
  return `<ul>${items.join('')}</ul>`;
}

async function renderMarkdown(path: string, manual: Manual): Promise<Page> {
  const tokens = markdown.parse(await readFile(join(manual.packageRoot, path), 'utf8'), {});
  assignAnchors(tokens);

  for (const token of tokens) {
    // The alignment of a column is an inline style, which the Content-Security-Policy refuses.
    if (token.type === 'th_open' || token.type === 'td_open') token.attrs = null;

    for (const child of token.children ?? []) {
      if (child.type === 'link_open') redirectLink(child, dirname(path), manual);
      if (child.type === 'image')
        child.attrSet('src', await copyAsset(join(dirname(path), String(child.attrGet('src'))), manual));
    }
  }
  const body = markdown.renderer.render(tokens, markdown.options, {});
  const sections = collectSections(tokens, getPageName(path));
  return { title: sections[0]?.heading ?? path, body, sections };
}

function assignAnchors(tokens: readonly Token[]): void {
  const anchors: string[] = [];
  for (const [index, token] of tokens.entries()) {
    if (token.type !== 'heading_open') continue;
    const anchor = formatAnchor(extractText(tokens[index + 1]));
    const repeats = anchors.filter((earlier) => earlier === anchor).length;
    token.attrSet('id', repeats === 0 ? anchor : `${anchor}-${repeats}`);
    anchors.push(anchor);
  }
}

/** Returns the anchor that GitHub gives a heading, which the links in the guides use. */
const formatAnchor = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(' ', '-');

/** Points a link at the page of its target, or at the serving gateway. A link to a file for contributors becomes plain text. */
function redirectLink(link: Token, folder: string, { paths }: Manual): void {
  const target = String(link.attrGet('href'));
  if (defaultGatewayUrl.test(target))
    return link.attrSet('href', target.replace(defaultGatewayUrl, gatewayRoot));

  const [relativePath = '', anchor] = target.split('#');
  if (relativePath === '' || URL.canParse(target)) return;

  const path = join(folder, relativePath).replace(/\/$/, '');
  if (!isPublic(path)) {
    link.attrs = [['title', `In the repository: ${path}`]];
    return;
  }
  paths.add(path);
  link.attrSet('href', anchor === undefined ? getPageName(path) : `${getPageName(path)}#${anchor}`);
}

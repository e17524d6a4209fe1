/* The script of the manual's pages, which tools/build/manual.ts writes. It is not bundled, so it can import nothing. */

/** The text below one heading of a guide. */
export interface Section {
  readonly href: string;
  /** The title of the guide, and the heading. */
  readonly title: string;
  readonly text: string;
}

/** About two screens. */
const maxResults = 20;
const excerptLength = 200;
/** A word in a title counts more than any number of mentions in the text. */
const titleWeight = 10;

/** Replaces the default address in the text and in the commands of a guide with that of the serving gateway. */
function showOwnAddress(prose: Element, gatewayUrl: string): void {
  const texts = document.createTreeWalker(prose, NodeFilter.SHOW_TEXT);
  for (let node = texts.nextNode(); node instanceof Text; node = texts.nextNode())
    node.data = node.data.replaceAll(/http:\/\/(?:127\.0\.0\.1|localhost):4000\b/g, () => gatewayUrl);
}

/** Returns 0 unless the section has all words. */
function rateSection({ title, text }: Section, words: readonly string[]): number {
  const lowerTitle = title.toLowerCase();
  const lowerText = text.toLowerCase();
  const ratings = words.map((word) => {
    const mentions = lowerText.split(word).length - 1;
    return Math.log2(1 + mentions) + (lowerTitle.includes(word) ? titleWeight : 0);
  });
  return ratings.includes(0) ? 0 : ratings.reduce((sum, rating) => sum + rating, 0);
}

function findSections(sections: readonly Section[], words: readonly string[]): readonly Section[] {
  return sections
    .map((section) => ({ section, rating: rateSection(section, words) }))
    .filter(({ rating }) => rating > 0)
    .toSorted((first, second) => second.rating - first.rating)
    .map(({ section }) => section);
}

function renderResult({ href, title, text }: Section, [firstWord = '']: readonly string[]): HTMLElement {
  const link = document.createElement('a');
  link.href = href;
  link.textContent = title;

  const wordAt = text.toLowerCase().indexOf(firstWord);
  const start = wordAt < excerptLength / 2 ? 0 : text.lastIndexOf(' ', wordAt - excerptLength / 4) + 1;
  const end = text.indexOf(' ', start + excerptLength);
  const excerpt = document.createElement('p');
  excerpt.append(start > 0 ? '… ' : '', end === -1 ? text.slice(start) : `${text.slice(start, end)} …`);

  const item = document.createElement('li');
  item.append(link, excerpt);
  return item;
}

function describeCount(count: number): string {
  if (count === 0) return 'No section has all of these words.';
  if (count > maxResults) return `The best ${maxResults} of ${count} sections:`;
  return count === 1 ? '1 section:' : `${count} sections:`;
}

/** Shows the matching sections in place of the page while the input has a text. */
function connectSearch(input: HTMLInputElement, results: HTMLElement): void {
  let loading: Promise<readonly Section[] | null> | null = null;

  async function loadSections(): Promise<readonly Section[] | null> {
    loading ??= fetch(input.dataset['index'] ?? '')
      .then((response) => (response.ok ? response.json() : null))
      .catch(() => null);
    const sections = await loading;
    if (sections === null) loading = null;
    return sections;
  }

  async function search(): Promise<void> {
    const sections = await loadSections();
    const words = input.value.toLowerCase().match(/\S+/g) ?? [];
    const found = findSections(sections ?? [], words);
    const status =
      sections === null ? 'The search could not be loaded. Reload the page.' : describeCount(found.length);
    results.querySelector('[role=status]')?.replaceChildren(status);
    results
      .querySelector('ol')
      ?.replaceChildren(...found.slice(0, maxResults).map((section) => renderResult(section, words)));
    results.hidden = words.length === 0;
    if (!results.hidden) scrollTo(0, 0);
  }

  input.addEventListener('input', () => void search());
  input.addEventListener('keydown', ({ key }) => {
    if (key === 'Enter') void search().then(() => results.hidden || results.querySelector('a')?.click());
  });
  // A result can be on this page, which is then not loaded again.
  results.addEventListener('click', ({ target }) => {
    if (target instanceof HTMLAnchorElement && target.pathname === location.pathname) results.hidden = true;
  });
}

const proseElement = document.querySelector('main.prose');
const consoleLink = document.querySelector<HTMLAnchorElement>('nav [rel=home]');
if (proseElement !== null && consoleLink !== null)
  showOwnAddress(proseElement, consoleLink.href.replace(/\/$/, ''));

const searchInput = document.querySelector<HTMLInputElement>('nav input');
const resultsElement = document.querySelector<HTMLElement>('.results');
if (searchInput !== null && resultsElement !== null) connectSearch(searchInput, resultsElement);

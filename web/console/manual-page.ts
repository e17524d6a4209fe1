/* The script of the manual's pages, which tools/build/manual.ts writes. */
import { ManualSearch, type Match } from './manual-search.js';

/** About two screens. */
const maxResults = 20;
const excerptLength = 200;
/** Enough for the text of the manual on a slow mobile connection. */
const loadTimeoutMs = 30_000;
/** The address of a page with results has the question, so that Back and a reload show the results again. */
const questionParameter = 'search';

/** Replaces the default address in the text and in the commands of a guide with that of the serving gateway. */
function showOwnAddress(prose: Element, gatewayUrl: string): void {
  const texts = document.createTreeWalker(prose, NodeFilter.SHOW_TEXT);
  for (let node = texts.nextNode(); node instanceof Text; node = texts.nextNode())
    node.data = node.data.replaceAll(/http:\/\/(?:127\.0\.0\.1|localhost):4000\b/g, () => gatewayUrl);
}

function renderResult({ section: { href, guide, heading, text }, position }: Match): HTMLElement {
  const link = document.createElement('a');
  link.href = href;
  link.textContent = heading === guide ? guide : `${guide} › ${heading}`;

  const start = position < excerptLength / 2 ? 0 : text.lastIndexOf(' ', position - excerptLength / 4) + 1;
  const end = text.indexOf(' ', start + excerptLength);
  const excerpt = document.createElement('p');
  excerpt.append(start > 0 ? '… ' : '', end === -1 ? text.slice(start) : `${text.slice(start, end)} …`);

  const item = document.createElement('li');
  item.append(link, excerpt);
  return item;
}

function describeCount(count: number): string {
  if (count === 0) return 'No section has any of these words.';
  if (count === maxResults) return `The best ${maxResults} sections:`;
  return count === 1 ? '1 section:' : `${count} sections:`;
}

/** Resolves to null if the sections cannot be loaded. */
async function loadSearch(url: string): Promise<ManualSearch | null> {
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(loadTimeoutMs) });
    return response.ok ? new ManualSearch(await response.json()) : null;
  } catch {
    return null;
  }
}

function storeQuestion(question: string): void {
  const url = new URL(location.href);
  if (question === '') url.searchParams.delete(questionParameter);
  else url.searchParams.set(questionParameter, question);
  history.replaceState(null, '', url);
}

/** Shows the matching sections in place of the page while the input has a text. */
function connectSearch(input: HTMLInputElement, results: HTMLElement): void {
  let loading: Promise<ManualSearch | null> | null = null;

  async function showResults(): Promise<void> {
    loading ??= loadSearch(input.dataset['index'] ?? '');
    const search = await loading;
    if (search === null) loading = null;

    const matches = search?.find(input.value, maxResults) ?? [];
    const status =
      search === null ? 'The search could not be loaded. Reload the page.' : describeCount(matches.length);
    results.querySelector('[role=status]')?.replaceChildren(status);
    results.querySelector('ol')?.replaceChildren(...matches.map(renderResult));
    results.hidden = input.value.trim() === '';
  }

  async function searchAnew(): Promise<void> {
    await showResults();
    if (!results.hidden) scrollTo(0, 0);
    storeQuestion(input.value.trim());
  }

  async function restoreResults(question: string): Promise<void> {
    const scrollTop: unknown = history.state;
    input.value = question;
    await showResults();
    // The browser has restored its scroll position before the results existed.
    scrollTo(0, typeof scrollTop === 'number' ? scrollTop : 0);
  }

  input.addEventListener('input', () => void searchAnew());
  input.addEventListener('keydown', ({ key }) => {
    if (key === 'Enter') void searchAnew().then(() => results.hidden || results.querySelector('a')?.click());
  });
  results.addEventListener('click', () => history.replaceState(scrollY, ''));

  const storedQuestion = new URLSearchParams(location.search).get(questionParameter);
  if (storedQuestion !== null) void restoreResults(storedQuestion);
}

const proseElement = document.querySelector('main.prose');
const consoleLink = document.querySelector<HTMLAnchorElement>('nav [rel=home]');
if (proseElement !== null && consoleLink !== null)
  showOwnAddress(proseElement, consoleLink.href.replace(/\/$/, ''));

const searchInput = document.querySelector<HTMLInputElement>('nav input');
const resultsElement = document.querySelector<HTMLElement>('.results');
if (searchInput !== null && resultsElement !== null) connectSearch(searchInput, resultsElement);

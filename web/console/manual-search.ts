/* Finds the sections of the manual that answer a question. MiniSearch ranks them by BM25; this file says what counts as the same word. */
import MiniSearch, { type SearchResult } from 'minisearch';
import { stemmer } from 'stemmer';

/** The part of a guide below one heading, or one entry of a reference table there, as tools/build/manual-sections.ts makes it. */
export interface Section {
  readonly href: string;
  /** The title of the guide. */
  readonly guide: string;
  /** For the first section of a guide, the title of the guide. */
  readonly heading: string;
  readonly text: string;
  /** The code blocks. */
  readonly code: string;
  /** The words with which other sections link to this section. */
  readonly linkTexts: string;
}

export interface Match {
  readonly section: Section;
  /** The position in the section's text of the first word that matches, or 0 if only other parts match. */
  readonly position: number;
}

/** The words of a question that say nothing about its topic. */
const stopWords = new Set(
  `a about an and any are as at be by can could do does for from get happen happens has have how i if in into is it its me much my need of on or
  our s should so some t that the their them there this to use using want was way we what when where which why will with would you your`.split(
    /\s+/,
  ),
);

/** Each line has a term of the manual, followed by the words that other products use for it. */
const synonyms = [
  'space table collection',
  'field column attribute',
  'row record tuple',
  'add create declare define insert new',
  'remove delete drop',
  'update edit modify',
  'leader master',
  'follower replica',
  'fail failover failure die dies crash',
  'deployment deploy',
  'task job worker',
  'memory ram',
  'visitor anonymous guest',
  'live realtime',
  'schedule cron daily hourly nightly',
  'relation relationship',
  'sort order',
  'pagination paginate paging',
  'sign login',
  'authentication auth',
  'tls https ssl',
  'setting option configure configuration',
];

const termsByStem = new Map(
  synonyms.flatMap((line) => {
    const stems = line.split(' ').map((word) => stemmer(word));
    return stems.map((stem) => [stem, stems[0]]);
  }),
);

/**
 * `words` has all but the code, so that a word that is common in the manual counts little, even if few headings have it. A heading and
 * a link name the topic of a section, and count again. A code block also has the words of its example.
 */
const weights = { words: 1, heading: 0.5, linkTexts: 0.3, code: 0.2 };

/** In a shorter word, one changed letter usually gives another word. */
const minLengthForTypos = 5;

/** Verbs with which most questions begin. They count less than the thing that the question is about. */
const commonVerbs = new Set(
  ['change', 'make', 'run', 'see', 'set', 'show', 'work'].map((word) => stemmer(word)),
);
const commonVerbWeight = 0.3;

const wordPattern = /[\p{L}\p{N}]+/gu;

/** Returns the term under which a word is indexed, or null for a stop word. */
function toTerm(word: string): string | null {
  const lowerWord = word.toLowerCase();
  if (stopWords.has(lowerWord)) return null;
  const stem = stemmer(lowerWord);
  return termsByStem.get(stem) ?? stem;
}

/** A name such as `NodeDiskLow` or `totalCount` is also found by its parts. */
function toIndexedTerms(word: string): string[] {
  const forms = new Set([word, ...word.split(/(?<=\p{Ll})(?=\p{Lu}\p{Ll})/u)]);
  return [...forms].flatMap((form) => toTerm(form) ?? []);
}

function toDocument(section: Section, id: number) {
  const { guide, heading, linkTexts, text, code } = section;
  return { id, heading, linkTexts, code, words: [heading, guide, linkTexts, text].join(' ') };
}

/** MiniSearch multiplies a score by the number of words that match. Several common words would then outweigh the one that matters. */
const getPlainScore = ({ score, queryTerms }: SearchResult): number => score / queryTerms.length;

function findFirstTerm(text: string, terms: readonly string[]): number {
  for (const { 0: word, index } of text.matchAll(wordPattern)) {
    if (toIndexedTerms(word).some((term) => terms.includes(term))) return index;
  }
  return 0;
}

export class ManualSearch {
  readonly #sections: readonly Section[];
  readonly #index = new MiniSearch({
    fields: Object.keys(weights),
    tokenize: (text) => text.match(wordPattern) ?? [],
    processTerm: toIndexedTerms,
    searchOptions: {
      processTerm: toTerm,
      boost: weights,
      boostTerm: (term) => (commonVerbs.has(term) ? commonVerbWeight : 1),
      // The user can still be typing the last word.
      prefix: (_term, index, terms) => index === terms.length - 1,
      fuzzy: (term) => term.length >= minLengthForTypos && 1,
      weights: { prefix: 0.3, fuzzy: 0.2 },
    },
  });

  constructor(sections: readonly Section[]) {
    this.#sections = sections;
    this.#index.addAll(sections.map(toDocument));
  }

  /** Returns the best sections that have any word of the question, the best one first. A table appears once, with its best entry. */
  find(question: string, limit: number): readonly Match[] {
    const results = this.#index
      .search(question)
      .toSorted((first, second) => getPlainScore(second) - getPlainScore(first));
    const matchesByHref = new Map<string, Match>();
    for (const { id, terms } of results) {
      const section = this.#sections[id];
      if (section === undefined || matchesByHref.has(section.href)) continue;
      matchesByHref.set(section.href, { section, position: findFirstTerm(section.text, terms) });
      if (matchesByHref.size === limit) break;
    }
    return [...matchesByHref.values()];
  }
}

/* Recognizes the month in a date such as `Monday, March 24th, 2025` or `24 de marzo de 2025`. */

const languages = ['en', 'de', 'fr', 'es', 'it', 'nl', 'pt'];
const fillerWords = ['st', 'nd', 'rd', 'th', 'er', 'of', 'de'];

/** Maps the name of a month to its number, from 1. Weekdays and filler words are `ignored`. */
type Vocabulary = Map<string, number | 'ignored'>;

/** Created on first use, because Intl starts slowly. */
let cachedVocabulary: Vocabulary | undefined;

/** Returns the number of the month, from 1. Returns undefined unless the date names exactly one month, and has no unknown word. */
export function findNamedMonth(date: string): number | undefined {
  cachedVocabulary ??= createVocabulary();
  const vocabulary = cachedVocabulary;

  const words = date.match(/[\p{L}\p{M}]+/gu) ?? [];
  const meanings = words.map((word) => vocabulary.get(normalizeWord(word)));
  const monthsAndUnknownWords = meanings.filter((meaning) => meaning !== 'ignored');
  return monthsAndUnknownWords.length === 1 ? monthsAndUnknownWords[0] : undefined;
}

function createVocabulary(): Vocabulary {
  const vocabulary: Vocabulary = new Map();
  for (const word of fillerWords) vocabulary.set(word, 'ignored');

  for (const formatter of createFormatters('weekday')) {
    for (let day = 0; day < 7; day++) {
      const name = formatter.format(Date.UTC(2000, 0, day));
      vocabulary.set(normalizeWord(name), 'ignored');
    }
  }

  // Months are set after weekdays, so that `mar` is March, and not the Spanish Tuesday.
  for (const formatter of createFormatters('month')) {
    for (let monthIndex = 0; monthIndex < 12; monthIndex++) {
      const name = formatter.format(Date.UTC(2000, monthIndex));
      vocabulary.set(normalizeWord(name), monthIndex + 1);
    }
  }

  // Intl lacks this German abbreviation of March.
  vocabulary.set('mrz', 3);
  return vocabulary;
}

/** Returns a formatter for the long names, and one for the short names, in each language. */
function createFormatters(unit: 'month' | 'weekday'): readonly Intl.DateTimeFormat[] {
  return languages.flatMap((language) =>
    ['long', 'short'].map((style) => new Intl.DateTimeFormat(language, { [unit]: style, timeZone: 'UTC' })),
  );
}

/** Removes accents, punctuation and case: `Févr.` becomes `fevr`. */
const normalizeWord = (word: string): string => word.normalize('NFD').replace(/\P{L}/gu, '').toLowerCase();

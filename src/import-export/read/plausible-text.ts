/* Any bytes can be read as Windows-1252. The text of another encoding then has words that no Western language has. */

/** The letters beyond ASCII that one word can combine, in lower case. */
const alphabets = Object.values({
  catalan: 'àçèéíïòóúü',
  danish: 'åæéø',
  dutch: 'áèéëíïóöúü',
  finnishAndSwedish: 'åäéöšüž',
  french: 'àâæçèéêëîïôœùûüÿ',
  german: 'äéößü',
  icelandic: 'áæðéíóöúýþ',
  italian: 'àèéìòóù',
  portuguese: 'àáâãçéêíóôõúü',
  spanish: 'áéíñóúü',
});

/** Spellings that come from Central European letters, or from Mac Roman. The comments have the true text. */
const misreadings = [
  /[£¥¯¼¾‡ˆ³¹]\p{L}/u, // Łódź, Żary, Ľubica
  /\p{L}[¥¯¼¾‡ˆ¹¿]/u, // są, Bożena
  /[^\P{L}mM]³/u, // Paweł; m³ is a unit
  /\p{L}º\p{Ll}|^ª\p{Ll}/u, // Bucureşti
  /\p{Ll}[^\P{Lu}A-Z]|\p{L}[ŠŽŸ]\p{Ll}/u, // José, Müller
  /[^\P{L}aeiouäö]š[^\P{L}aeiouäö]/iu, // Köln
  /œ(?![dilnsu])/i, // Jaś
  /ñ(?![aeiouáéíóú])/i, // Gdańsk
  /õ(?!e)/i, // Győr
  /[ìù]\p{L}/iu, // město
  /è[aeiouáí]|eò$|^È\p{Ll}/u, // Kučera, Plzeň, Čech
  /[aeiou]æ$/, // Marić
];

function isPlausible(word: string): boolean {
  if (misreadings.some((pattern) => pattern.test(word))) return false;
  const letters = word.toLowerCase().match(/[ß-öø-ÿœšž]/g) ?? [];
  return alphabets.some((alphabet) => letters.every((letter) => alphabet.includes(letter)));
}

/** A run of letters and of characters beyond ASCII. Longer ones than any word are cut. */
const wordPattern = /[A-Za-z\x80-\x9F\xA1-\uFFFF]{1,100}/g;

/** Dashes and quotation marks of Windows-1252 join words of different languages. */
const punctuation = /[–—‘’“”«»•·…]/;

export interface FoundWord {
  readonly word: string;
  readonly index: number;
}

function* wordsBeyondAscii(text: string): Generator<FoundWord> {
  if (!/[^\0-\x7F]/.test(text)) return;
  for (const { 0: word, index } of text.matchAll(wordPattern))
    if (/[^A-Za-z]/.test(word)) yield { word, index };
}

/** The first word of a text with a character beyond ASCII. */
export function findWordBeyondAscii(text: string): FoundWord | undefined {
  const [first] = wordsBeyondAscii(text);
  return first;
}

/** The first word that speaks against Windows-1252, in a text that was read as that. */
export function findImplausibleWord(text: string): FoundWord | undefined {
  for (const found of wordsBeyondAscii(text)) {
    // Western words have few accents in a row. Windows-1252 has no characters for the other bytes.
    if (/[À-ÿ]{4}|[\x81\x8D\x8F\x90\x9D]/.test(found.word)) return found;
    if (!found.word.split(punctuation).every(isPlausible)) return found;
  }
  return undefined;
}

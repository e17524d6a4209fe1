/*
 * What the name of a column says about its values. The names are those of fields, so the words of other scripts are
 * transliterated: `kod` is `Код`, and `xing_ming` is `姓名`.
 */

/** `words` are patterns with white space between them. */
const anyOf = (words: string): string => `(?:${words.trim().split(/\s+/).join('|')})`;
const matchWord = (words: string): RegExp => new RegExp(`(?:^|_)${anyOf(words)}\\d*(?:_|$)`);

const postalCodes = `zip(code)? post(al)?_?code postal plz postleitzahl cep pin_?code pocztowy posta_kodu pochtovyy_indeks
  you_bian you_bian_fan_hao you_zheng_bian_ma upyeon_?beonho`;
const phones = `(tele|cell)?phone(number)? tel telefoo?n[aoeu]? telefonnummer tilefono movil celular mobile fax extension
  dian_hua(_fan_hao|_hao_ma)? shou_ji(_hao)? jeonhwa_?beonho l?htf`;
const versions = 'version versao versione versiya wersja ver firmware ban_ben';
const productCodes = String.raw`isbn\d* issn ean\d* upc gtin barcode shtrikh_?kod sku artikul`;
const personalCodes = 'iban ssn passport pasport cpf cnpj dni nif pesel snils';
const addresses = `address street house city town state region country adres(se)? strasse stadt ort endereco cidade direccion ciudad
  ville gorod di_zhi zhu_suo ${postalCodes}`;

const codes = `${postalCodes} ${phones} ${versions} ${productCodes} ${personalCodes} ^inn ^indeks imei (dial|dialing|calling)_code`;

/** Matches the names of columns whose digits are not a quantity. A later value can begin with a zero, or have a letter. */
export const codeName = new RegExp(`(^|_)${anyOf(codes)}(_(number|no|nr|code))?_?\\d*$`);

/** Matches the names of amounts of money, whose sums must be exact. */
export const amountName = matchWord(`
  [a-z]*(amount|price|total|cost|fee|balance)s? amt tax vat discount revenue salary wage payment paid debit credit profit budget
  usd eur gbp btc [a-z]*(betrag|preis) summe saldo montant prix importe importo precio prezzo preco bedrag summa tsena`);

/** Matches the names of coordinates, which programs expect as floats. */
export const coordinateName = matchWord('lat latitude lon lng longitude');

/** Matches the names of values that several rows can share, even if no two rows of a file do. */
export const sharedValueName = matchWord(`
  ${addresses} ${phones} ${versions} area room floor seat ip
  year quarter month week day hour date time period age rank score grade level size count quantity qty amount price
  status type category plan tier class group color gender sex currency language error
  job dept department team office branch parent manager supervisor owner`);

/** Matches the name of a column that numbers the rows within their parent, such as the lines of an order. */
export const positionName = /(^|_)(line|pos|position|seq|sequence)$/;

const identifiers = 'id code codigo codice cod kod kodu kodikos numero nomer identifikator';
/** Matches the last word of `customer_id`, `country_code` and `kundennr`. */
const identifierEnding = new RegExp(
  `(?:^|_)${anyOf(`${identifiers} ${productCodes} uuid guid key pk ref fk no num number slug matricula kodo bian_hao fan_hao`)}$|_?(?:nr|nummer|beonho)$`,
);
/** Matches the first word of `id_customer`. `numero_de_hijos` is a count. */
const identifierStart = new RegExp(`^(?!numero_de_)${anyOf(identifiers)}_`);
/** Matches the words that end in `id` by chance. */
const wordWithIdEnding = /([aeiou]|val|gr|br|ac|sol|hum|rap|lip|cov|(^|_)[bdklm])id$/;

/** Returns `customer` for `customer_id`, `customerid` and `id_customer`, and '' for `id`. Null if the name suggests no identifier. */
export function findIdentifiedNoun(name: string, knownNouns: readonly string[]): string | null {
  if (identifierEnding.test(name)) return name.replace(identifierEnding, '');
  if (identifierStart.test(name)) return name.replace(identifierStart, '');
  if (name === 'uid') return '';

  const [, stem] = /^(.+)(?:id|no|code|key|number)$/.exec(name) ?? [];
  if (stem === undefined) return null;
  const knownNoun = knownNouns.find((noun) => stem === noun.replaceAll('_', ''));
  if (knownNoun !== undefined) return knownNoun;
  const isId = name.endsWith('id') && !wordWithIdEnding.test(name);
  return isId || knownNouns.some((noun) => abbreviates(stem, noun)) ? stem : null;
}

/** Fewer letters begin too many nouns. */
const minAbbreviationLength = 3;

/** Matches the last vowel of a long word, which many languages inflect. */
const inflection = /(?<=.{5})[aeiouy]$/;

/** True for `emp` and `employee`, for `otdela` and `otdely`, and for equal words. */
export const abbreviates = (word: string, noun: string): boolean =>
  word === noun || (word.length >= minAbbreviationLength && noun.startsWith(word.replace(inflection, '')));

/** Matches the names of fields that say what a row is, whatever its space. */
export const namingField =
  /^((first|last|full|display|company|user)_?)?name$|^(title|subject|label|headline|text|body)$/;

/** Matches the names that have a word for a name or a title. Such a field can also name something other than its row. */
export const nameWord =
  matchWord(`[a-z]*name title nome nombre nom naam navn namn nimi nazwa nazev jmeno titel titre titulo titolo
  bezeichnung fio f_i_o pib imya familiya nazvanie naimenovanie onoma ad_soyad ho_ten lsm xing_ming ming_cheng ming_qian shi_ming ileum`);

export const givenName = /^(vorname|voornaam|prenom|nome|nombres?|imie|imya|jmeno|ad|onoma)$/;
export const familyName =
  /^((nach)?name|achternaam|nom|cognome|sobrenome|apellidos?|nazwisko|familiya|prijmeni|soyad|eponymo)$/;

/** Matches the names of texts that can differ in each row, but do not say what the row is. */
export const detailName = matchWord(
  `${addresses} ship(ping)? billing notes? comments? remarks? bemerkung observac[a-z]+ kommentariy primechanie`,
);

export const emailField = matchWord('e?mail');

/** A label appears wherever its row is referred to, so it must not spread such values. */
export const privateField = new RegExp(
  `birth|born|passw|secret|token|hash|salary|phone|mail|address|${matchWord(`dob pin card senha contrasena parol ${phones} ${personalCodes}`).source}`,
);

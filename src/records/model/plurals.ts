/*
 * English singulars and plurals, by which the name of a space such as `employees` gives the GraphQL type `Employee`. Clients depend on
 * the derived names, so some imperfect results are kept.
 */

/**
 * Pairs of a plural ending and its singular; the first match is used. `^` marks the start of a word. A plural is deliberately
 * missing if the naive rules already derive a valid English word from it: `leaves` stays `leave`, and does not become `leaf`.
 */
const endings = `
  people person  children child  women woman  ^men man  smen sman  ^mice mouse  ^geese goose  ^feet foot  ^teeth tooth
  criteria criterion  phenomena phenomenon  alumni alumnus
  indices index  matrices matrix  vertices vertex  appendices appendix
  sses ss  lyses lysis  theses thesis  gnoses gnosis  crises crisis  oases oasis  emphases emphasis  synopses synopsis
  abuses abuse  excuses excuse  ^ruses ruse  recluses recluse  hypotenuses hypotenuse
  buses bus  cuses cus  iuses ius  luses lus  nuses nus  puses pus  ruses rus  suses sus  tuses tus  xuses xus
  aliases alias  atlases atlas  biases bias  canvases canvas  gases gas  irises iris  lenses lens
  quizzes quiz  zzes zz  tzes tz
  ^aches ache  daches dache  taches tache  thaches thache  caches cache  niches niche  avalanches avalanche  cliches cliche
  quiches quiche  creches creche  brioches brioche
  volcanoes volcano  heroes hero  zeroes zero  echoes echo  atoes ato  edoes edo  etoes eto  itoes ito  ottoes otto
  nadoes nado  argoes argo  angoes ango  dominoes domino  buffaloes buffalo
  shelves shelf  selves self  ^elves elf  wolves wolf  halves half  calves calf  knives knife  wives wife  ^lives life
  thieves thief  loaves loaf  scarves scarf  hooves hoof
  ^pies pie  ^ties tie  neckties necktie  ^lies lie  ^genies genie  ^indies indie  ookies ookie  movies movie  calories calorie
  zombies zombie  brownies brownie  selfies selfie  hoodies hoodie  smoothies smoothie  pixies pixie  prairies prairie
  birdies birdie  sorties sortie  foodies foodie  goalies goalie  newbies newbie  freebies freebie  budgies budgie
  veggies veggie  techies techie  groupies groupie  magpies magpie
  quies quy  aies aie  eies eie  iies iie  oies oie  uies uie  ies y
  xes x  ches ch  shes sh
`;

/** A pattern for the start of a word. Unlike `\b`, it also matches after `_`. */
const wordStart = '(?<![a-z0-9])';

/** Builds a pattern for names whose last word matches one of these alternatives. */
const buildLastWordPattern = (...alternatives: readonly string[]): RegExp =>
  new RegExp(`${wordStart}(?:${alternatives.join('|')})$`);

const endingPairs = [...endings.matchAll(/(\S+) +(\S+)/g)];
const rules = endingPairs.map(([, plural = '', singular = '']) => ({
  plural: new RegExp(`${plural.replace('^', wordStart)}$`),
  singular,
}));

/** `employees` -> `employee`, `companies` -> `company`. Returns a word without a plural ending, such as `staff`, as it is. */
export function singularize(name: string): string {
  const rule = rules.find(({ plural }) => plural.test(name)) ?? { plural: /s$/, singular: '' };
  return name.replace(rule.plural, rule.singular);
}

/** Returns the singular by naive rules: `boxes` -> `box`, but `movies` -> `movy`. */
export function singularizeNaively(name: string): string {
  if (/[^aeiou]ies$/.test(name)) return name.replace(/ies$/, 'y');
  if (/(ss|x|ch|sh)es$/.test(name)) return name.replace(/es$/, '');
  return name.replace(/s$/, '');
}

/** Returns the plural of a singular: `user` -> `users`, `category` -> `categories`, `box` -> `boxes`. */
export function pluralize(name: string): string {
  if (/[^aeiou]y$/.test(name)) return name.replace(/y$/, 'ies');
  return /(s|x|z|ch|sh)$/.test(name) ? `${name}es` : `${name}s`;
}

// Singulars that end in `s`. `singularize` still removes that letter, for compatibility.
const singularEndings = /(?:sis|ss|us)$/;
const singularWords = buildLastWordPattern(
  'alias|atlas|axis|bias|canvas|chaos|gas|iris|lens|means|news|series|species',
);

// Real plurals that end in `us`.
const pluralEndingsInUs = /(?:menus|skus|gurus)$/;
const pluralWordsInUs = buildLastWordPattern('cpus|gpus|emus');

/** False if `singularize` would wrongly remove the final `s`, because the name is a known singular such as `status`. */
export function hasCertainSingular(name: string): boolean {
  if (pluralEndingsInUs.test(name) || pluralWordsInUs.test(name)) return true;
  return !singularEndings.test(name) && !singularWords.test(name);
}

/** Matches further words that end in `s`, but are probably not plurals. `singularize` removes their `s` too. */
const unlikelyPlurals = buildLastWordPattern(
  // Abbreviations without a vowel, such as `sms`.
  '[b-df-hj-np-tv-xz]+s',
  '[a-z]*(?:lytics|istics|nomics|matics|physics|tronics|ethics|politics|genetics|itis|polis)',
  'os|ios|macos|aws|gis|pos|sos|qos|cors|ddos|nas|saas|paas|iaas|ais|ups|redis|postgres|kubernetes|jenkins|devops',
  'diabetes|rabies|measles|kudos|cosmos|ethos|thermos|asbestos|tennis|pelvis|debris|cannabis|christmas|mars|headquarters',
);
/** Matches abbreviations without a vowel that are real plurals. */
const abbreviatedPlurals = buildLastWordPattern(
  'cds|dvds|pdfs|csvs|svgs|tvs|pcs|vms|dbs|prs|jwts|nfts|txs|txns|msgs|pkgs',
);

/** True if the result of `singularize` is probably not a word, such as `sm` for `sms`. */
export function hasDoubtfulSingular(name: string): boolean {
  if (!hasCertainSingular(name)) return true;
  return unlikelyPlurals.test(name) && !abbreviatedPlurals.test(name);
}

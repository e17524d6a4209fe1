/* English singulars and plurals, for the names of spaces. */

/**
 * Pairs of a plural ending and its singular; the first match is used. `^` is the start of a word. Singulars of version 0.3.0 that
 * are English words stay, such as `leave` for `leaves`. The nodes have the same list.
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

const rules = [...endings.matchAll(/(\S+) +(\S+)/g)].map(([, plural = '', singular = '']) => ({
  plural: new RegExp(`${plural.replace('^', '(?<![a-z0-9])')}$`),
  singular,
}));

/** `employees` -> `employee`, `companies` -> `company`. Returns a word without a plural ending, such as `staff`, as it is. */
export function singularOf(name: string): string {
  const rule = rules.find(({ plural }) => plural.test(name)) ?? { plural: /s$/, singular: '' };
  return name.replace(rule.plural, rule.singular);
}

/** As version 0.3.0 derived it: `movies` -> `movy`. */
export const formerSingularOf = (name: string): string =>
  /[^aeiou]ies$/.test(name) ? `${name.slice(0, -3)}y` : name.replace(/(?<=ss|x|[cs]h)es$|s$/, '');

/** For a space whose name is a singular: `user` -> `users`, `category` -> `categories`. */
export function pluralOf(name: string): string {
  if (/[^aeiou]y$/.test(name)) return `${name.slice(0, -1)}ies`;
  return /([sxz]|[cs]h)$/.test(name) ? `${name}es` : `${name}s`;
}

/** Singular words that end like plurals. Version 0.3.0 served them without their `s`, so they keep that name. */
const noPlurals =
  /(?:sis|ss|us|(?<![a-z0-9])(?:alias|atlas|axis|bias|canvas|chaos|gas|iris|lens|means|news|series|species))$/;
const pluralsInUs = /(?:menus|skus|gurus|(?<![a-z0-9])(?:cpus|gpus|emus))$/;

/** False for `status`, whose singular is not `statu`. */
export const hasCertainSingular = (name: string): boolean => !noPlurals.test(name) || pluralsInUs.test(name);

/** More words that are no plurals: abbreviations without a vowel, subjects, and others. Their released names stay, too. */
const unlikelyPlurals = new RegExp(
  `(?<![a-z0-9])(?:[b-df-hj-np-tv-xz]+s|[a-z]*(?:lytics|istics|nomics|matics|physics|tronics|ethics|politics|genetics|itis|polis)|${[
    'os|ios|macos|aws|gis|pos|sos|qos|cors|ddos|nas|saas|paas|iaas|ais|ups|redis|postgres|kubernetes|jenkins|devops',
    'diabetes|rabies|measles|kudos|cosmos|ethos|thermos|asbestos|tennis|pelvis|debris|cannabis|christmas|mars|headquarters',
  ].join('|')})$`,
);
const abbreviatedPlurals =
  /(?<![a-z0-9])(?:cds|dvds|pdfs|csvs|svgs|tvs|pcs|vms|dbs|prs|jwts|nfts|txs|txns|msgs|pkgs)$/;

/** True if the singular that {@link singularOf} derives is likely no word: `sm` of `sms`. */
export const hasDoubtfulSingular = (name: string): boolean =>
  !hasCertainSingular(name) || (unlikelyPlurals.test(name) && !abbreviatedPlurals.test(name));

/*
 * The declared paths of routes, such as `/invoices/:id`. A path is a list of segments, each of which is literal or a parameter.
 * Empty segments do not count, so a repeated or trailing slash changes nothing.
 */

export type PathParameters = Readonly<Record<string, string>>;

export const splitPath = (path: string): readonly string[] =>
  path.split('/').filter((segment) => segment !== '');

const isParameter = (segment: string): boolean => segment.startsWith(':');

/** Matches a parameter, or the characters that a URL never needs to encode. A segment of dots alone would be resolved by clients. */
const segmentPattern = /^(:[A-Za-z]\w*|(?!\.+$)[\w.~-]+)$/;

/** Returns what is wrong with a declared path, or null. */
export function findPathProblem(path: string): string | null {
  if (!path.startsWith('/')) return "must begin with a slash, such as '/invoices/:id'";

  const segments = splitPath(path);
  if (segments[0] === 'routes') return 'must not begin with /routes, which the gateway adds';
  const invalid = segments.find((segment) => !segmentPattern.test(segment));
  if (invalid !== undefined)
    return `has the segment ${invalid}: use letters, digits and . _ ~ -, or a whole segment such as :id`;

  const repeated = segments.find(
    (segment, index) => isParameter(segment) && segments.indexOf(segment) < index,
  );
  return repeated === undefined ? null : `has ${repeated} twice: rename one`;
}

/** Returns a string that is equal for two paths if they match the same requests. */
export const toPathShape = (path: string): string =>
  splitPath(path)
    .map((segment) => (isParameter(segment) ? ':' : segment))
    .join('/');

/** Returns a string that sorts a path with a literal segment before a path that has a parameter in its place. */
export const toPathRank = (path: string): string =>
  splitPath(path)
    .map((segment) => (isParameter(segment) ? '1' : '0'))
    .join('');

/** Returns the values of the parameters if the decoded segments of a request match the declared segments, or else null. */
export function matchSegments(
  declared: readonly string[],
  requested: readonly string[],
): PathParameters | null {
  if (declared.length !== requested.length) return null;

  const parameters: Record<string, string> = {};
  for (const [index, value] of requested.entries()) {
    const segment = declared[index] ?? '';
    if (isParameter(segment)) parameters[segment.slice(1)] = value;
    else if (segment !== value) return null;
  }
  return parameters;
}

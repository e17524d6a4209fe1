/* The types with which `/spaces.json` describes the spaces of the gateway, and functions that format their names for display. */

import type { FieldDescription, SpaceDescription } from '../src/records/api/description.js';

export type {
  FieldDescription,
  RelationDescription,
  SpaceDescription,
} from '../src/records/api/description.js';

/** `officeRooms` becomes `office rooms`. */
export const camelCaseToWords = (name: string): string =>
  name.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);

/** `officeRooms` becomes `Office rooms`. */
export const camelCaseToTitle = (name: string): string =>
  `${name.charAt(0).toUpperCase()}${camelCaseToWords(name.slice(1))}`;

/** True for an id that the database generates, so that a form needs no input for it. */
export const isSerialId = ({ name, input }: FieldDescription): boolean => name === 'id' && input === 'id';

/** Returns all fields that a table can show: the stored fields, and then the derived fields. */
export const listColumns = ({ fields, derived }: SpaceDescription): readonly FieldDescription[] => [
  ...fields,
  ...derived,
];

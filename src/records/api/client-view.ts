import {
  getNamedType,
  isInputObjectType,
  isRequiredInputField,
  type GraphQLObjectType,
  type GraphQLSchema,
} from 'graphql';
import { findMaskedField } from '../model/derived.js';
import { listPermissionsToReveal, listPermissionsToSelect, type Permissions } from '../model/permissions.js';
import type { Space, SpaceField } from '../model/space.js';
import { findMember } from './feature.js';

/* Tells which parts of the generated GraphQL schema one client may use, so that the web UIs offer only those parts. */

/** The spaces, and the schema that was generated for them. */
export interface DescribedApi {
  readonly spaces: readonly Space[];
  readonly schema: GraphQLSchema;
  /** True if the cluster refuses all mutations. */
  readonly isReadOnly?: boolean;
}

/** The schema as one client may use it. */
export interface ClientView extends DescribedApi {
  readonly permissions: Permissions;
  /** True if the schema has a coordinate such as `Employee.salary`, and the client has the permissions to use it. */
  readonly allows: (coordinate: string) => boolean;
  /** Returns the first permission that a coordinate needs and the client lacks. Undefined if there is none, or no such coordinate. */
  readonly findMissingPermission: (coordinate: string) => string | undefined;
  /** True if the client may sort and aggregate by a field: it sees all values, or the nodes can mask those that a rule hides. */
  readonly canCompare: (space: Space, field: SpaceField) => boolean;
}

export function createClientView(api: DescribedApi, permissions: Permissions): ClientView {
  const allows = (coordinate: string): boolean => {
    const member = findMember(api.schema, coordinate);
    if (member === undefined) return false;
    const required = member.extensions.requires ?? [];
    return required.every((permission) => permissions.has(permission));
  };
  const findMissingPermission = (coordinate: string): string | undefined =>
    findMember(api.schema, coordinate)?.extensions.requires?.find((name) => !permissions.has(name));
  const canCompare = (space: Space, field: SpaceField): boolean => {
    const canMask = !api.isReadOnly && findMaskedField(space, field) !== undefined;
    const required = canMask ? listPermissionsToSelect(field) : listPermissionsToReveal([field]);
    return required.every((permission) => permissions.has(permission));
  };
  return { ...api, permissions, allows, findMissingPermission, canCompare };
}

/** Looks up a generated query or mutation by its usual name. If that name was taken, the field has trailing underscores. */
export function findRootField(type: GraphQLObjectType | null | undefined, wantedName: string) {
  const fields = type?.getFields() ?? {};
  for (let name = wantedName; name in fields; name += '_') {
    if (fields[name]?.extensions.wantedName === wantedName) return fields[name];
  }
  return undefined;
}

/** A generated mutation as one client may use it. If the mutation does not exist, the names are empty and nothing is allowed. */
export interface MutationAccess {
  readonly name: string;
  /** The name of the input type. */
  readonly input: string;
  readonly requiredFields: readonly string[];
  readonly isAllowed: boolean;
  /** Returns the type name of an input field. */
  readonly getFieldType: (field: string) => string | undefined;
  /** True if the client may call the mutation with this input field. */
  readonly accepts: (field: string) => boolean;
}

/**
 * Looks up a generated mutation by `wantedName`, its usual name, such as `updateEmployees`. The name in the schema can
 * differ: if a project's custom mutation has the usual name, the generated mutation gets a trailing underscore.
 */
export function inspectMutation(
  wantedName: string,
  { schema, isReadOnly, allows }: ClientView,
): MutationAccess {
  const mutation = findRootField(schema.getMutationType(), wantedName);
  // A generated mutation has one argument, `input`.
  const inputType = getNamedType(mutation?.args[0]?.type);
  const name = mutation?.name ?? '';
  const input = inputType?.name ?? '';

  const inputFields = isInputObjectType(inputType) ? Object.values(inputType.getFields()) : [];
  // A renamed field can be given under either name, so the schema makes it optional. The extension `isRequired` then says
  // whether a value is required.
  const requiredFields = inputFields
    .filter((field) => isRequiredInputField(field) || field.extensions['isRequired'] === true)
    .map((field) => field.name);
  const allowsField = (field: string) => allows(`${input}.${field}`);
  const isAllowed = !isReadOnly && allows(`Mutation.${name}`) && requiredFields.every(allowsField);

  return {
    name,
    input,
    requiredFields,
    isAllowed,
    getFieldType(fieldName) {
      const field = inputFields.find((candidate) => candidate.name === fieldName);
      return getNamedType(field?.type)?.name;
    },
    accepts: (field) => isAllowed && allowsField(field),
  };
}

import {
  assertInterfaceType,
  assertObjectType,
  GraphQLEnumType,
  GraphQLInputObjectType,
  GraphQLInterfaceType,
  GraphQLObjectType,
  GraphQLScalarType,
  GraphQLUnionType,
  isEnumType,
  isInputObjectType,
  isInterfaceType,
  isObjectType,
  type GraphQLFieldMap,
  type GraphQLNamedType,
} from 'graphql';
import { defineLazyProperty } from '../../base/lazy-property.js';
import { isRootTypeName, type Deferrals } from './deferred-types.js';
import { findMemberOfType, type SchemaMember } from './feature.js';
import { listMemberNodes, toEnumValues, toInputFields, toOutputFields } from './member-configs.js';
import {
  isTypeDefinition,
  listSections,
  type Section,
  type TypeDefinition,
  type TypeOutline,
} from './type-outlines.js';

/** Creates the types of one schema from their outlines. A type gets its fields or enum values when they are first read. */
export class TypeBuilder {
  readonly #outlines: ReadonlyMap<string, TypeOutline>;
  readonly #deferrals: Deferrals;
  readonly #types = new Map<string, GraphQLNamedType>();

  constructor(outlines: ReadonlyMap<string, TypeOutline>, deferrals: Deferrals) {
    this.#outlines = outlines;
    this.#deferrals = deferrals;
  }

  /** @throws Error if no such type is defined */
  readonly findType = (name: string): GraphQLNamedType =>
    this.#types.getOrInsertComputed(name, () => this.#createType(name));

  #createType(name: string): GraphQLNamedType {
    const outline = this.#outlines.get(name);
    if (outline?.origin == null) throw new Error(`${name} is not in the schema`);

    const { origin } = outline;
    const type = isTypeDefinition(origin) ? this.#createEmptyType(outline, origin) : origin;
    if (isObjectType(type) || isInterfaceType(type)) this.#addInterfaces(type, outline);

    const sections = listSections(outline);
    if (isObjectType(type) && isRootTypeName(name)) this.#deferRootFields(type, sections);
    else this.#deferMembers(type, sections);
    return type;
  }

  #createEmptyType(
    { name, relatedTypes }: TypeOutline,
    { keyword, description }: TypeDefinition,
  ): GraphQLNamedType {
    const listUnionTypes = () => relatedTypes.map((related) => assertObjectType(this.findType(related)));
    const createByKeyword = {
      type: () => new GraphQLObjectType({ name, description, fields: {} }),
      interface: () => new GraphQLInterfaceType({ name, description, fields: {} }),
      input: () => new GraphQLInputObjectType({ name, description, fields: {} }),
      enum: () => new GraphQLEnumType({ name, description, values: {} }),
      union: () => new GraphQLUnionType({ name, description, types: listUnionTypes }),
      scalar: () => new GraphQLScalarType({ name, description }),
    };
    return createByKeyword[keyword]();
  }

  #addInterfaces(type: GraphQLObjectType | GraphQLInterfaceType, { relatedTypes }: TypeOutline): void {
    if (relatedTypes.length === 0) return;
    const added = relatedTypes.map((name) => assertInterfaceType(this.findType(name)));
    const interfaces = [...type.getInterfaces(), ...added];
    type.getInterfaces = () => interfaces;
  }

  /** Makes the type add the sections to its own fields or values, when these are first read. */
  #deferMembers(type: GraphQLNamedType, sections: readonly Section[]): void {
    const getterName = isEnumType(type) ? 'getValues' : 'getFields';
    if (sections.length === 0 || !(getterName in type)) {
      this.#deferrals.complete(type);
      return;
    }

    const getOwnMembers = Reflect.get(type, getterName).bind(type);
    const setGetter = (getMembers: () => unknown) => Object.assign(type, { [getterName]: getMembers });
    setGetter(() => {
      const members: unknown = getOwnMembers();
      setGetter(() => members);
      try {
        this.#addSections(type, sections);
        this.#deferrals.complete(type);
      } catch (error) {
        // Fields that have missed a step can lack their permission checks, and must never be used.
        setGetter(() => {
          throw error;
        });
        throw error;
      }
      return members;
    });
  }

  /**
   * A root type has fields for every space, so it is built in parts. A part is an object type with the name of the root type. One
   * part has all fields that are written out, and each generated section is a part of its own.
   */
  #deferRootFields(root: GraphQLObjectType, sections: readonly Section[]): void {
    const createPart = () => new GraphQLObjectType({ name: root.name, fields: {} });
    const writtenPart = createPart();
    Object.assign(writtenPart.getFields(), root.getFields());
    const fields: GraphQLFieldMap<unknown, unknown> = Object.create(null);
    const exposeField = (name: string, getPart: () => GraphQLObjectType) =>
      defineLazyProperty<unknown>(fields, name, () => getPart().getFields()[name]);

    for (const name of Object.keys(root.getFields())) exposeField(name, () => writtenPart);
    for (const section of sections) {
      let part = section.isWrittenOut ? writtenPart : null;
      const getPart = (): GraphQLObjectType => {
        if (part !== null) return part;
        part = createPart();
        this.#deferMembers(part, [section]);
        return part;
      };
      for (const name of section.names) exposeField(name, getPart);
    }
    root.getFields = () => fields;

    const writtenSections = sections.filter(({ isWrittenOut }) => isWrittenOut);
    this.#deferMembers(writtenPart, writtenSections);
    writtenPart.getFields();
  }

  /** @throws Error if a member has no field or value */
  #addSections(type: GraphQLNamedType, sections: readonly Section[]): void {
    const { name } = type;
    const loaded = sections.map((section) => section.load());
    const nodes = loaded.flatMap(({ node }) => [...listMemberNodes(node)]);

    // Only a type of graphql-js can turn configurations into fields and values.
    if (isEnumType(type)) {
      const values = [
        ...type.getValues(),
        ...new GraphQLEnumType({ name, values: toEnumValues(nodes) }).getValues(),
      ];
      Object.assign(type.getValues(), values);
    } else if (isInputObjectType(type)) {
      const fields = toInputFields(nodes, this.findType);
      Object.assign(type.getFields(), new GraphQLInputObjectType({ name, fields }).getFields());
    } else if ('getFields' in type) {
      const fields = toOutputFields(nodes, this.findType);
      Object.assign(type.getFields(), new GraphQLObjectType({ name, fields }).getFields());
    }

    for (const { members } of loaded) {
      for (const [memberName, member] of Object.entries(members)) attachMember(type, memberName, member);
    }
  }
}

/** Sets the resolvers of a member, and merges the metadata into its extensions. */
function attachMember(type: GraphQLNamedType, name: string, member: SchemaMember): void {
  const target = findMemberOfType(type, name);
  if (target === undefined) throw new Error(`${type.name}.${name} is not in the schema`);

  const { resolve, subscribe, ...extensions } = member;
  if (resolve) Object.assign(target, { resolve });
  if (subscribe) Object.assign(target, { subscribe });
  target.extensions = { ...target.extensions, ...extensions };
}

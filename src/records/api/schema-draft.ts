import {
  isEnumType,
  isObjectType,
  isTypeDefinitionNode,
  isTypeExtensionNode,
  Kind,
  specifiedScalarTypes,
  type DefinitionNode,
  type DirectiveDefinitionNode,
  type GraphQLNamedType,
  type GraphQLSchema,
} from 'graphql';
import type { SlicedWork } from '../../base/slices.js';
import { NameRegistry } from '../model/names.js';
import type { Space } from '../model/space.js';
import {
  buildSchemaMembers,
  type GeneratedFields,
  type GeneratedType,
  type SchemaAddition,
  type SchemaFeature,
  type WrittenAddition,
} from './feature.js';
import { createOutlinedSchema } from './outlined-schema.js';
import {
  createWrittenSection,
  GeneratedSection,
  keywordsByKind,
  parseTypeDefs,
  type Section,
  type TypeDefinition,
  type TypeOutline,
} from './type-outlines.js';

const noTypes: readonly string[] = [];

/**
 * Collects additions to a schema. Of generated types and fields it records only the names: deferred-types.ts. The types of the base
 * become part of the new schema, so the base must not be used otherwise.
 */
export class SchemaDraft {
  readonly #base: GraphQLSchema;
  readonly #types = new Map<string, TypeOutline>();
  readonly #directives: DirectiveDefinitionNode[] = [];
  readonly #writtenAdditions = new Set<WrittenAddition>();
  /** The types to which the project has contributed. They are built at once, so that their mistakes are found at the start. */
  readonly #projectTypes = new Set<string>();
  /** The names of directives with their `@`, and the coordinates of output fields. Those in a generated type's own definition are missing. */
  readonly #takenNames = new Set<string>();

  constructor(base: GraphQLSchema) {
    this.#base = base;
    for (const { name } of base.getDirectives()) this.#takenNames.add(`@${name}`);
    for (const type of Object.values(base.getTypeMap())) {
      this.#addBuiltType(type);
      const fieldNames = isObjectType(type) ? Object.keys(type.getFields()) : [];
      for (const name of fieldNames) this.#takenNames.add(`${type.name}.${name}`);

      const isEmptyRowType = isObjectType(type) && fieldNames.length === 0;
      if (!isEmptyRowType) this.#projectTypes.add(type.name);
    }
    for (const scalar of specifiedScalarTypes) this.#addBuiltType(scalar);
  }

  /** True if the draft has this type (`Employee`), directive (`@live`) or field (`Query.employees`). */
  has(name: string): boolean {
    return this.#types.get(name)?.origin != null || this.#takenNames.has(name);
  }

  /** Returns the names that `typeDefs` would define for the second time. */
  findRedefinedNames(typeDefs: string): string[] {
    const names = parseTypeDefs(typeDefs).flatMap(listNamesOfDefinition);
    return names.filter((name) => this.has(name));
  }

  /** Adds what the features generate for the spaces. Without any space, nothing is added. */
  *addFeatures(spaces: readonly Space[], features: readonly SchemaFeature[]): SlicedWork {
    if (spaces.length === 0) return;
    const names = new NameRegistry(this);
    for (const feature of features) {
      for (const additions of feature({ spaces, names })) {
        for (const addition of additions) this.#addAny(addition);
        yield;
      }
    }
  }

  add(additions: readonly WrittenAddition[]): this {
    for (const addition of additions) {
      this.#addWritten(addition);
      const definitions = parseTypeDefs(addition.typeDefs ?? '');
      for (const { name } of definitions.filter(isOfType)) this.#projectTypes.add(name.value);
    }
    return this;
  }

  /** Returns the base schema with all additions. @throws Error if a member is not in the schema; for a deferred type, at its first use */
  *build({ assumeValid = false } = {}): SlicedWork<GraphQLSchema> {
    const schema = yield* createOutlinedSchema({
      base: this.#base,
      types: this.#types,
      directives: this.#directives,
      assumeValid,
    });
    for (const name of this.#projectTypes) {
      const type = schema.getType(name);
      if (isEnumType(type)) type.getValues();
      if (type !== undefined && 'getFields' in type) type.getFields();
      yield;
    }
    return schema;
  }

  #addAny(addition: SchemaAddition): void {
    if ('keyword' in addition) this.#addGeneratedType(addition);
    else if ('typeName' in addition) this.#addGeneratedFields(addition);
    else this.#addWritten(addition);
  }

  #getOutline(name: string): TypeOutline {
    return this.#types.getOrInsertComputed(name, () => ({
      name,
      origin: null,
      extensions: null,
      relatedTypes: noTypes,
    }));
  }

  /** @throws Error if another type has the name */
  #addBuiltType(type: GraphQLNamedType): void {
    const outline = this.#getOutline(type.name);
    if (outline.origin !== null && outline.origin !== type)
      throw new Error(`The schema has two types named ${type.name}`);
    outline.origin = type;
  }

  /** Replaces an earlier type with this name: several spaces define `IntFilter`, and a class of the project can be named `PageInfo`. */
  #defineType(name: string, definition: TypeDefinition): void {
    this.#getOutline(name).origin = definition;
  }

  #extendType(typeName: string, section: Section): void {
    const outline = this.#getOutline(typeName);
    if (outline.extensions === null) outline.extensions = [section];
    else outline.extensions.push(section);
  }

  #addGeneratedType(type: GeneratedType): void {
    this.#defineType(type.name, type);
    if (type.copiesFieldsOf === undefined) return;
    const sections = this.#getOutline(type.copiesFieldsOf).extensions ?? [];
    for (const section of sections) this.#extendType(type.name, section);
  }

  #addGeneratedFields(fields: GeneratedFields): void {
    const { typeName, isInput = false, names } = fields;
    if (names.length === 0) return;
    this.#extendType(typeName, new GeneratedSection(fields));
    if (isInput) return;
    for (const name of names) this.#takenNames.add(`${typeName}.${name}`);
  }

  #addWritten(addition: WrittenAddition): void {
    if (this.#writtenAdditions.has(addition)) return;
    this.#writtenAdditions.add(addition);

    const { typeDefs = '', types = [], members = {} } = addition;
    for (const type of types) this.#addBuiltType(type);
    for (const definition of parseTypeDefs(typeDefs)) this.#addDefinition(definition, typeDefs);

    const entriesByType = Map.groupBy(Object.entries(members), ([coordinate]) => getTypeName(coordinate));
    for (const [typeName, entries] of entriesByType) {
      const membersByName = buildSchemaMembers(entries, ([coordinate, member]) => [
        coordinate.slice(typeName.length + 1),
        member,
      ]);
      this.#extendType(typeName, createWrittenSection({ node: null, members: membersByName, typeDefs }));
    }
  }

  #addDefinition(node: DefinitionNode, typeDefs: string): void {
    if (node.kind === Kind.DIRECTIVE_DEFINITION) this.#directives.push(node);
    for (const name of listNamesOfDefinition(node)) this.#takenNames.add(name);
    if (!isOfType(node)) return;

    const typeName = node.name.value;
    const section = createWrittenSection({ node, members: {}, typeDefs });
    const keyword = keywordsByKind[node.kind];
    const description = 'description' in node ? node.description?.value : undefined;
    if (keyword === undefined) this.#extendType(typeName, section);
    else this.#defineType(typeName, { keyword, description, section });

    const interfaces = 'interfaces' in node ? (node.interfaces ?? []) : [];
    const unionTypes = 'types' in node ? (node.types ?? []) : [];
    const outline = this.#getOutline(typeName);
    const relatedTypes = [...interfaces, ...unionTypes].map(({ name }) => name.value);
    outline.relatedTypes = [...outline.relatedTypes, ...relatedTypes];
  }
}

const getTypeName = (coordinate: string): string => coordinate.slice(0, coordinate.indexOf('.'));

const isOfType = (node: DefinitionNode) => isTypeDefinitionNode(node) || isTypeExtensionNode(node);

function listNamesOfDefinition(definition: DefinitionNode): string[] {
  if (definition.kind === Kind.DIRECTIVE_DEFINITION) return [`@${definition.name.value}`];

  const names = isTypeDefinitionNode(definition) ? [definition.name.value] : [];
  if (definition.kind === Kind.OBJECT_TYPE_DEFINITION || definition.kind === Kind.OBJECT_TYPE_EXTENSION) {
    for (const field of definition.fields ?? []) names.push(`${definition.name.value}.${field.name.value}`);
  }
  return names;
}

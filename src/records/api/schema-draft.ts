import {
  GraphQLSchema,
  isObjectType,
  isTypeDefinitionNode,
  Kind,
  parse,
  type DefinitionNode,
  type GraphQLNamedType,
} from 'graphql';
import { extendSchemaImpl } from 'graphql/utilities/extendSchema.js';
import { LRUCache } from 'lru-cache';
import { memoize } from '../../base/memoize.js';
import { runAtOnce, type SlicedWork } from '../../base/slices.js';
import { NameRegistry } from '../model/names.js';
import type { Space } from '../model/space.js';
import { createSchemaWithDeferredTypes, forEachType, isDeferrable } from './deferred-types.js';
import { findMemberOfType, type SchemaAddition, type SchemaFeature, type SchemaMember } from './feature.js';

/**
 * Collects additions to a schema, and applies all of them in one step. graphql-js copies every type whenever it extends a schema, which
 * is slow. The types that features generate are deferred: deferred-types.ts.
 */
export class SchemaDraft {
  readonly #base: GraphQLSchema;
  readonly #types = new Set<GraphQLNamedType>();
  readonly #definitions: DefinitionNode[] = [];
  readonly #membersByType = new Map<string, MemberEntry[]>();
  /** The names that `add` has defined, and the types that have a renamed member. These types are not deferred. */
  readonly #eagerNames = new Set<string>();
  /** The names of types, the names of directives with their `@`, and the coordinates of the fields of object types. */
  readonly #takenNames: Set<string>;

  constructor(base: GraphQLSchema) {
    this.#base = base;
    const typeNames = Object.values(base.getTypeMap()).flatMap(listNamesOfType);
    const directiveNames = base.getDirectives().map(({ name }) => `@${name}`);
    this.#takenNames = new Set([...typeNames, ...directiveNames]);
  }

  /** True if the draft has this type (`Employee`), directive (`@live`) or field (`Query.employees`). */
  has(name: string): boolean {
    return this.#takenNames.has(name);
  }

  /** Returns the names that `typeDefs` would define for the second time. */
  findRedefinedNames(typeDefs: string): string[] {
    return parseTypeDefs(typeDefs).names.filter((name) => this.has(name));
  }

  /** Adds what the features generate for the spaces. Without any space, nothing is added. */
  *addFeatures(spaces: readonly Space[], features: readonly SchemaFeature[]): SlicedWork {
    if (spaces.length === 0) return;
    const outputs = getFeatureOutputs(spaces);
    let output = outputs.get(features);
    if (output === undefined || !this.#canReuse(output)) {
      output = yield* this.#runFeatures(spaces, features);
      outputs.set(features, output);
    }
    yield* this.#addAll(output.additions);
  }

  /** Adds definitions without validating them, which is slow with many spaces. */
  add(additions: readonly SchemaAddition[]): this {
    runAtOnce(this.#addAll(additions));
    const names = additions.flatMap(({ typeDefs }) => parseTypeDefs(typeDefs).names);
    for (const name of names) this.#eagerNames.add(name);
    return this;
  }

  /** Returns the base schema with all additions. @throws Error if a member is not in the schema; for a deferred type, at its first use */
  *build(): SlicedWork<GraphQLSchema> {
    const base = this.#base.toConfig();
    const withTypes = new GraphQLSchema({ ...base, types: [...base.types, ...this.#types] }).toConfig();
    const document = { kind: Kind.DOCUMENT, definitions: this.#definitions } as const;
    yield;
    // Unlike `extendSchema`, this function does not build the fields of the types.
    const config = extendSchemaImpl(withTypes, document);
    yield;
    const deferredTypes = config.types.filter(isDeferrable).filter((type) => !this.#isEager(type));
    for (const type of config.types) {
      if (isObjectType(type) && this.#isEager(type)) type.getFields();
      yield;
    }
    const schema = createSchemaWithDeferredTypes(config, deferredTypes);
    yield;

    const membersByType = this.#membersByType;
    for (const typeName of membersByType.keys()) {
      if (schema.getType(typeName) === undefined) throw new Error(`${typeName} is not in the schema`);
    }
    yield* forEachType(schema, createMemberAttacher(membersByType));
    return schema;
  }

  #isEager({ name }: GraphQLNamedType): boolean {
    return this.#base.getType(name) !== undefined || this.#eagerNames.has(name);
  }

  *#addAll(additions: readonly SchemaAddition[]): SlicedWork {
    const sharedTypeDefs = new Map(additions.flatMap(({ shared = {} }) => Object.entries(shared)));
    for (const typeDefs of sharedTypeDefs.values()) {
      this.#addTypeDefs(typeDefs);
      yield;
    }

    for (const { typeDefs, types = [], members } of additions) {
      for (const type of types) this.#addType(type);
      this.#addTypeDefs(typeDefs);
      for (const entry of Object.entries(members)) this.#addMember(entry);
      yield;
    }
  }

  *#runFeatures(spaces: readonly Space[], features: readonly SchemaFeature[]): SlicedWork<FeatureOutput> {
    const testedNames = new Map<string, boolean>();
    const names = new NameRegistry({
      has: (name) => {
        const isTaken = this.has(name);
        testedNames.set(name, isTaken);
        return isTaken;
      },
    });

    const additions: SchemaAddition[] = [];
    for (const feature of features) {
      const output = feature({ spaces, names });
      for (const addition of 'typeDefs' in output ? [output] : output) {
        additions.push(addition);
        yield;
      }
    }
    return { additions, testedNames };
  }

  /** True if the features would choose the same names in this draft. */
  #canReuse({ testedNames }: FeatureOutput): boolean {
    return [...testedNames].every(([name, wasTaken]) => this.has(name) === wasTaken);
  }

  #addType(type: GraphQLNamedType): void {
    this.#types.add(type);
    this.#takenNames.add(type.name);
  }

  #addMember(entry: MemberEntry): void {
    const [coordinate, { formerName }] = entry;
    const typeName = coordinate.slice(0, coordinate.indexOf('.'));
    if (formerName !== undefined) this.#eagerNames.add(typeName);

    const entries = this.#membersByType.get(typeName);
    if (entries === undefined) this.#membersByType.set(typeName, [entry]);
    else entries.push(entry);
  }

  #addTypeDefs(typeDefs: string): void {
    const { definitions, names } = parseTypeDefs(typeDefs);
    this.#definitions.push(...definitions);
    for (const name of names) this.#takenNames.add(name);
  }
}

type MemberEntry = readonly [coordinate: string, member: SchemaMember];

interface FeatureOutput {
  readonly additions: readonly SchemaAddition[];
  /** The names that the features have asked for, and whether the draft had each name. */
  readonly testedNames: ReadonlyMap<string, boolean>;
}

/** The latest output of each list of features. A reload that changes only the project's code has the same spaces. */
const getFeatureOutputs = memoize(
  (_spaces: readonly Space[]) => new WeakMap<readonly SchemaFeature[], FeatureOutput>(),
);

interface ParsedTypeDefs {
  readonly definitions: readonly DefinitionNode[];
  readonly names: readonly string[];
}

/** A reload changes few definitions. The limit, in characters, holds the definitions of the largest declaration. */
const parsedTypeDefs = new LRUCache<string, ParsedTypeDefs>({
  maxSize: 16_000_000,
  sizeCalculation: (_parsed, typeDefs) => typeDefs.length,
  memoMethod: (typeDefs) => {
    const { definitions } = parse(typeDefs, { noLocation: true });
    return { definitions, names: definitions.flatMap(listNamesOfDefinition) };
  },
});

function parseTypeDefs(typeDefs: string): ParsedTypeDefs {
  if (typeDefs.trim() === '') return { definitions: [], names: [] };
  return parsedTypeDefs.memo(typeDefs);
}

function listNamesOfType(type: GraphQLNamedType): string[] {
  const fieldNames = isObjectType(type) ? Object.keys(type.getFields()) : [];
  return [type.name, ...fieldNames.map((field) => `${type.name}.${field}`)];
}

function listNamesOfDefinition(definition: DefinitionNode): string[] {
  if (definition.kind === Kind.DIRECTIVE_DEFINITION) return [`@${definition.name.value}`];

  const names = isTypeDefinitionNode(definition) ? [definition.name.value] : [];
  if (definition.kind === Kind.OBJECT_TYPE_DEFINITION || definition.kind === Kind.OBJECT_TYPE_EXTENSION) {
    for (const field of definition.fields ?? []) names.push(`${definition.name.value}.${field.name.value}`);
  }
  return names;
}

/** The schema keeps the returned function, which must not keep the whole draft in memory. */
function createMemberAttacher(membersByType: ReadonlyMap<string, readonly MemberEntry[]>) {
  return (type: GraphQLNamedType): void => {
    for (const entry of membersByType.get(type.name) ?? []) attachMember(type, entry);
  };
}

/** Sets the resolvers of a member, and merges the metadata into its extensions. */
function attachMember(type: GraphQLNamedType, [coordinate, member]: MemberEntry): void {
  const target = findMemberOfType(type, coordinate.slice(type.name.length + 1));
  if (target === undefined) throw new Error(`${coordinate} is not in the schema`);

  const { resolve, subscribe, ...extensions } = member;
  if (resolve) Object.assign(target, { resolve });
  if (subscribe) Object.assign(target, { subscribe });
  target.extensions = { ...target.extensions, ...extensions };
}

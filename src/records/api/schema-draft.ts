import {
  extendSchema,
  GraphQLSchema,
  isObjectType,
  isTypeDefinitionNode,
  Kind,
  parse,
  type DefinitionNode,
  type GraphQLNamedType,
} from 'graphql';
import { LRUCache } from 'lru-cache';
import { memoize } from '../../base/memoize.js';
import { NameRegistry } from '../model/names.js';
import type { Space } from '../model/space.js';
import {
  findMember,
  type SchemaAddition,
  type SchemaFeature,
  type SchemaMember,
  type SchemaMembers,
} from './feature.js';

/**
 * Collects additions to a schema, and applies all of them in one step. graphql-js copies every type whenever it extends a schema, which
 * is most of the work of a reload.
 */
export class SchemaDraft {
  readonly #base: GraphQLSchema;
  readonly #types = new Set<GraphQLNamedType>();
  readonly #definitions: DefinitionNode[] = [];
  readonly #members: SchemaMembers[] = [];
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
  addFeatures(spaces: readonly Space[], features: readonly SchemaFeature[]): this {
    if (spaces.length === 0) return this;
    const outputs = getFeatureOutputs(spaces);
    let output = outputs.get(features);
    if (output === undefined || !this.#canReuse(output)) {
      output = this.#runFeatures(spaces, features);
      outputs.set(features, output);
    }
    return this.add(output.additions);
  }

  /** Adds definitions without validating them, which is slow with many spaces. */
  add(additions: readonly SchemaAddition[]): this {
    const sharedTypeDefs = new Map(additions.flatMap(({ shared = {} }) => Object.entries(shared)));
    for (const typeDefs of sharedTypeDefs.values()) this.#addTypeDefs(typeDefs);

    for (const { typeDefs, types = [], members } of additions) {
      for (const type of types) this.#addType(type);
      this.#addTypeDefs(typeDefs);
      this.#members.push(members);
    }
    return this;
  }

  /** Returns the base schema with all additions. @throws Error if a member is not in the schema */
  build(): GraphQLSchema {
    const config = this.#base.toConfig();
    const withTypes = new GraphQLSchema({ ...config, types: [...config.types, ...this.#types] });
    const document = { kind: Kind.DOCUMENT, definitions: this.#definitions } as const;
    const schema = extendSchema(withTypes, document, { assumeValidSDL: true });

    for (const members of this.#members) {
      for (const [coordinate, member] of Object.entries(members)) attachMember(schema, coordinate, member);
    }
    return schema;
  }

  #runFeatures(spaces: readonly Space[], features: readonly SchemaFeature[]): FeatureOutput {
    const testedNames = new Map<string, boolean>();
    const names = new NameRegistry({
      has: (name) => {
        const isTaken = this.has(name);
        testedNames.set(name, isTaken);
        return isTaken;
      },
    });
    return { additions: features.flatMap((feature) => feature({ spaces, names })), testedNames };
  }

  /** True if the features would choose the same names in this draft. */
  #canReuse({ testedNames }: FeatureOutput): boolean {
    return [...testedNames].every(([name, wasTaken]) => this.has(name) === wasTaken);
  }

  #addType(type: GraphQLNamedType): void {
    this.#types.add(type);
    this.#takenNames.add(type.name);
  }

  #addTypeDefs(typeDefs: string): void {
    const { definitions, names } = parseTypeDefs(typeDefs);
    this.#definitions.push(...definitions);
    for (const name of names) this.#takenNames.add(name);
  }
}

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

/** A reload changes few definitions. The limit, in characters, holds the definitions of about 100 spaces. */
const parsedTypeDefs = new LRUCache<string, ParsedTypeDefs>({
  maxSize: 2_000_000,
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

/** Sets the resolvers of the member at `coordinate`, and merges the metadata into its extensions. */
function attachMember(schema: GraphQLSchema, coordinate: string, member: SchemaMember): void {
  const target = findMember(schema, coordinate);
  if (target === undefined) throw new Error(`${coordinate} is not in the schema`);

  const { resolve, subscribe, ...extensions } = member;
  if (resolve) Object.assign(target, { resolve });
  if (subscribe) Object.assign(target, { subscribe });
  target.extensions = { ...target.extensions, ...extensions };
}

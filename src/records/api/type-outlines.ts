import { Kind, parse, type DefinitionNode, type GraphQLNamedType } from 'graphql';
import { LRUCache } from 'lru-cache';
import type { GeneratedFields, GeneratedType, SchemaMembers } from './feature.js';
import { listMemberNodes } from './member-configs.js';

/** The keyword with which the schema definition language begins the definition of a type. */
export type TypeKeyword = 'type' | 'interface' | 'input' | 'enum' | 'union' | 'scalar';

/** Some fields or enum values of one type. */
export interface Section {
  /** The names of the fields, if the section extends a type. */
  readonly names: readonly string[];
  /** False for a section that a feature generates on demand. */
  readonly isWrittenOut: boolean;
  /** Returns a definition or an extension of the type, and the members by their names. */
  load(): { readonly node: DefinitionNode | null; readonly members: SchemaMembers };
  /** Returns a text that has the definitions of the section. */
  print(): string;
}

/** What is known of a type before it is built. */
export interface TypeOutline {
  readonly name: string;
  /** A type of graphql-js that gets further fields, or what is needed to create the type. Null while there are only extensions. */
  origin: GraphQLNamedType | TypeDefinition | null;
  extensions: Section[] | null;
  /** The names of the interfaces that the type implements, or of the types in a union. */
  relatedTypes: readonly string[];
}

/** The definition of a type. A large schema has tens of thousands of generated types, so their sections are created on demand. */
export type TypeDefinition = GeneratedType | WrittenType;

interface WrittenType {
  readonly keyword: TypeKeyword;
  readonly description: string | undefined;
  readonly section: Section;
}

export const isTypeDefinition = (origin: TypeOutline['origin']): origin is TypeDefinition =>
  origin !== null && 'keyword' in origin;

export function listSections({ origin, extensions }: TypeOutline): readonly Section[] {
  const added = extensions ?? [];
  if (!isTypeDefinition(origin)) return added;
  const own = 'section' in origin ? origin.section : new GeneratedSection(origin);
  return [own, ...added];
}

export const keywordsByKind: Partial<Record<Kind, TypeKeyword>> = {
  [Kind.OBJECT_TYPE_DEFINITION]: 'type',
  [Kind.INTERFACE_TYPE_DEFINITION]: 'interface',
  [Kind.INPUT_OBJECT_TYPE_DEFINITION]: 'input',
  [Kind.ENUM_TYPE_DEFINITION]: 'enum',
  [Kind.UNION_TYPE_DEFINITION]: 'union',
  [Kind.SCALAR_TYPE_DEFINITION]: 'scalar',
};

/** A reload changes few definitions. The limit, in characters, holds the definitions of the largest declaration. */
const parsedTypeDefs = new LRUCache<string, readonly DefinitionNode[]>({
  maxSize: 16_000_000,
  sizeCalculation: (_definitions, typeDefs) => typeDefs.length,
  memoMethod: (typeDefs) => parse(typeDefs, { noLocation: true }).definitions,
});

export const parseTypeDefs = (typeDefs: string): readonly DefinitionNode[] =>
  typeDefs.trim() === '' ? [] : parsedTypeDefs.memo(typeDefs);

/** A class, because a large schema has tens of thousands of sections. */
export class GeneratedSection implements Section {
  readonly #source: GeneratedType | GeneratedFields;

  constructor(source: GeneratedType | GeneratedFields) {
    this.#source = source;
  }

  get names(): readonly string[] {
    return 'names' in this.#source ? this.#source.names : [];
  }

  get isWrittenOut(): boolean {
    return false;
  }

  load() {
    const { definitions, members = {} } = this.#source.generate();
    const [node = null] = parseTypeDefs(this.#wrap(definitions));
    return { node, members };
  }

  print(): string {
    return this.#wrap(this.#source.generate().definitions);
  }

  #wrap(definitions: string): string {
    const source = this.#source;
    if ('keyword' in source) return `${source.keyword} ${source.name} { ${definitions} }`;
    return `${source.isInput === true ? 'input' : 'type'} ${source.typeName} { ${definitions} }`;
  }
}

interface WrittenSource {
  readonly node: DefinitionNode | null;
  readonly members: SchemaMembers;
  /** The text that has the node. */
  readonly typeDefs: string;
}

export const createWrittenSection = ({ node, members, typeDefs }: WrittenSource): Section => ({
  names: listMemberNodes(node).map(({ name }) => name.value),
  isWrittenOut: true,
  load: () => ({ node, members }),
  print: () => typeDefs,
});

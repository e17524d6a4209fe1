import { asObject } from '../../base/json.js';
import { mapInSlices, type SlicedWork } from '../../base/slices.js';
import { listDeclaredSpaces, type Space } from '../model/space.js';
import { compileSpace } from './compile-space.js';
import { digestValue } from './hash.js';

/*
 * Compiles a declaration into what the cluster stores: records/releases/storage.lua. The nodes load that, and never parse config.yaml.
 * The keys are spelled as Lua reads them.
 */

/** The keys of the role that the nodes apply, beside the spaces. */
export interface NodeSettings {
  readonly settings: object;
  /** For the nodes whose settings differ from those of the first node. */
  readonly settingsByNode: Readonly<Record<string, object>>;
}

/** The keys `spaces` (`given`), `access` and `removed_spaces` as they are written in config.yaml, and what identifies them. */
export interface DeclarationSource {
  readonly hash: string;
  readonly variant: string;
  readonly given: unknown;
  readonly givenAccess: unknown;
  readonly removedSpaces?: readonly string[];
}

export interface CompiledDeclaration {
  readonly hash: string;
  readonly summary: {
    readonly variant: string;
    /** Changes with anything that the nodes get. */
    readonly digest: string;
    /** By the name of a space. */
    readonly digests: Readonly<Record<string, string>>;
    readonly access_digest: string;
    readonly removed_spaces: readonly string[];
    readonly settings: object;
    readonly settings_by_node: Readonly<Record<string, object>>;
  };
  /** The source of `access`, as JSON. */
  readonly access?: string;
  /** As JSON, so that a node decodes only the spaces that are new to it. The next plan compares its file with the sources. */
  readonly spaces: Readonly<Record<string, { readonly source: string; readonly compiled: string }>>;
}

export interface DeclarationToCompile {
  /** The result of parsing `declaration.given`. Only these spaces are compiled. */
  readonly spaces: readonly Space[];
  readonly declaration: DeclarationSource;
  readonly nodeSettings: NodeSettings;
}

export function* compileDeclaration({
  spaces,
  declaration,
  nodeSettings,
}: DeclarationToCompile): SlicedWork<CompiledDeclaration> {
  const { hash, variant, given, givenAccess, removedSpaces = [] } = declaration;
  const texts = yield* mapInSlices(listDeclaredSpaces(spaces), (space) => {
    const entry = asObject(asObject(given)[space.name]);
    const source = { ...entry, rows: undefined, label: undefined };
    const compiled = JSON.stringify(compileSpace(space, entry));
    const digest = digestValue([source, compiled]);
    return { name: space.name, digest, source: JSON.stringify(source), compiled };
  });

  const summary = {
    variant,
    digests: Object.fromEntries(texts.map(({ name, digest }) => [name, digest])),
    access_digest: digestValue(givenAccess ?? null),
    removed_spaces: removedSpaces,
    settings: nodeSettings.settings,
    settings_by_node: nodeSettings.settingsByNode,
  };
  return {
    hash,
    summary: { ...summary, digest: digestValue(summary) },
    ...(givenAccess != null && { access: JSON.stringify(givenAccess) }),
    spaces: Object.fromEntries(texts.map(({ name, source, compiled }) => [name, { source, compiled }])),
  };
}

/** Returns a declaration without the spaces that `running` has alike. A node that serves `running` takes them from there. */
export function omitUnchangedSpaces(
  declaration: CompiledDeclaration,
  running: CompiledDeclaration,
): CompiledDeclaration {
  const isChanged = (name: string) => declaration.summary.digests[name] !== running.summary.digests[name];
  const changedSpaces = Object.entries(declaration.spaces).filter(([name]) => isChanged(name));
  return { ...declaration, spaces: Object.fromEntries(changedSpaces) };
}

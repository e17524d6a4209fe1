import {
  getNullableType,
  GraphQLNonNull,
  isAbstractType,
  isInputType,
  Kind,
  typeFromAST,
  TypeInfo,
  valueFromASTUntyped,
  visit,
  visitWithTypeInfo,
  type ASTNode,
  type DocumentNode,
  type FieldNode,
  type GraphQLCompositeType,
  type GraphQLError,
  type OperationDefinitionNode,
  type ValueNode,
  type VariableDefinitionNode,
} from 'graphql';
import { isExactNumber } from '../../records/values/exact-number.js';
import { hasLiveHint } from '../live/live-hints.js';
import { Correction } from './correction.js';
import { findIntendedFields, findQueryPair, type Api, type IntendedField } from './fields.js';
import {
  isRequired,
  listFields,
  listNames,
  printCall,
  printSelection,
  Variable,
  type Field,
  type Values,
} from './forms.js';
import { findByName, inputSynonyms } from './vocabulary.js';

/*
 * graphql-js says what is wrong with a request; a hint adds the form to write. "Write:" precedes the client's own input in
 * the gateway's terms. "For example:" precedes a form that differs from that input, after notes that name the differences.
 * Hints are computed only after a refusal, so that valid requests cost nothing.
 */

interface RefusedRequest extends Api {
  readonly document: DocumentNode;
  readonly definition: OperationDefinitionNode;
  readonly variables: Values;
}

/** A field in the document. */
interface Selection {
  readonly node: FieldNode;
  readonly parent: GraphQLCompositeType;
  /** Null if the type has no such field. */
  readonly field: Field | null;
  /** The field whose selection set has this field. */
  readonly enclosing: Selection | undefined;
}

interface Hint {
  readonly text: string;
  /** False to remove "Did you mean …?" of graphql-js. graphql-js compares only letters, and offers `lte` for `like`. */
  readonly keepsSuggestion: boolean;
}

// A longer input comes from a program, and its form would be too long to read. The limits also bound the CPU time.
const maxInputLength = 1000;
const maxFormLength = 2000;
const maxHints = 10;
const maxNotes = 4;

/** Matches the errors of graphql-js that another name, value or type of a variable resolves, apart from BAD_USER_INPUT. */
const correctablePattern =
  /^(Cannot query field|Unknown argument|Unknown type)|not to include unknown field|was not provided|must have a selection|used in position/;

/** Appends the form to write to the messages of errors that refuse a request. The forms reveal names of the schema. */
export function addHints(errors: readonly GraphQLError[], request: RefusedRequest): void {
  const correctable = errors.filter(isCorrectable).slice(0, maxHints);
  if (correctable.length === 0) return;

  const selections = mapNodesToSelections(request);
  const hints = new Map<Selection | VariableDefinitionNode, Hint | null>();
  for (const error of correctable) {
    const node = error.nodes?.at(-1);
    if (node === undefined) continue;

    const subject = node.kind === Kind.VARIABLE_DEFINITION ? node : selections.get(node);
    if (subject === undefined) continue;
    if (!hints.has(subject)) {
      hints.set(
        subject,
        'kind' in subject ? buildVariableHint(subject, request) : buildFieldHint(subject, request),
      );
    }

    const hint = hints.get(subject);
    if (hint != null) error.message = appendHint(error.message, hint);
  }
}

function isCorrectable(error: GraphQLError): boolean {
  if (error.path !== undefined || hasLiveHint(error)) return false;

  const { code } = error.extensions;
  if (code === 'BAD_USER_INPUT') return true;
  return code === 'GRAPHQL_VALIDATION_FAILED' && correctablePattern.test(error.message);
}

/** The suggestion for an unknown input field precedes the value; any other suggestion ends the message. */
const removeSuggestion = (message: string): string =>
  message
    .replace(/\. Did you mean [\w ",]+\? Found:/, ', found:')
    .replace(/ Did you mean [\w ",{}.]+\?$/, '');

function appendHint(message: string, { text, keepsSuggestion }: Hint): string {
  const problem = keepsSuggestion ? message : removeSuggestion(message);
  return /[.?]$/.test(problem) ? `${problem} ${text}` : `${problem}. ${text}`;
}

/** Maps the node of each field, the nodes in its arguments, and the declared types of its variables to that field. */
function mapNodesToSelections(request: RefusedRequest): ReadonlyMap<ASTNode, Selection> {
  const selections = new Map<ASTNode, Selection>();
  const declaredTypes = new Map(
    request.definition.variableDefinitions?.map(({ variable, type }) => [variable.name.value, type]),
  );

  function assign(root: ASTNode, selection: Selection): void {
    visit(root, {
      enter(node) {
        selections.set(node, selection);
        const type = node.kind === Kind.VARIABLE ? declaredTypes.get(node.name.value) : undefined;
        if (type !== undefined && !selections.has(type)) assign(type, selection);
      },
    });
  }

  const typeInfo = new TypeInfo(request.schema);
  const visitor = visitWithTypeInfo(typeInfo, {
    Field(node, _key, _parent, _path, ancestors) {
      const parent = typeInfo.getParentType();
      if (parent == null) return;

      const owner = ancestors.at(-2);
      const enclosing = owner !== undefined && 'kind' in owner ? selections.get(owner) : undefined;
      const selection = { node, parent, enclosing, field: typeInfo.getFieldDef() ?? null };
      selections.set(node, selection);
      for (const argument of node.arguments ?? []) assign(argument, selection);
    },
  });
  visit(request.document, visitor);
  return selections;
}

function buildVariableHint(
  definition: VariableDefinitionNode,
  { schema, spaces, variables }: RefusedRequest,
): Hint | null {
  const name = definition.variable.name.value;
  const value = Object.hasOwn(variables, name) ? variables[name] : null;
  const type = typeFromAST(schema, definition.type);
  if (!isInputType(type) || JSON.stringify(value ?? null).length > maxInputLength) return null;

  const correction = new Correction({ schema, spaces });
  const corrected = correction.correct(value, type, name);
  return buildHint(`"${name}": ${JSON.stringify(corrected)}`, correction);
}

/** Returns null if the arguments are too long for a hint. */
function readArguments(node: FieldNode, request: RefusedRequest): Values | null {
  const { name, arguments: args = [] } = node;
  const lastNode = args.at(-1) ?? name;
  const length = (lastNode.loc?.end ?? 0) - (name.loc?.start ?? 0);
  if (length > maxInputLength) return null;

  return Object.fromEntries(
    args.map((argument) => [argument.name.value, readLiteral(argument.value, request)]),
  );
}

const listSelectedFields = ({ selectionSet }: FieldNode): readonly FieldNode[] =>
  selectionSet?.selections.filter((node) => node.kind === Kind.FIELD) ?? [];

const listSelectedNames = (node: FieldNode): readonly string[] =>
  listSelectedFields(node).map(({ name }) => name.value);

const hasSubfield = ({ type }: Field, wanted: string): boolean =>
  listFields(type).some(({ name }) => name === wanted);

/** Points to the list if the query for one row is used like a list, and the other way round. */
function buildOtherQueryHint({ node, parent, field }: Selection, request: RefusedRequest): Hint | null {
  const pair = field === null ? null : findQueryPair(field, parent, request);
  const given = readArguments(node, request);
  if (pair === null || given === null) return null;

  const { one, many } = pair;
  const asRow = new Correction(request);
  const rowCall = printCall(one, asRow.correctArguments(given, one));
  const asList = new Correction(request);
  const listCall = printCall(many, asList.correctArguments(given, many));
  const identifiesRow = asRow.notes.size === 0;
  const argumentNames = Object.keys(given);
  const hasListArgument = argumentNames.some(
    (name) => findByName(many.args, name, inputSynonyms) && !findByName(one.args, name),
  );
  const selectsList = listSelectedNames(node).some(
    (name) => hasSubfield(many, name) && !hasSubfield(one, name),
  );

  let hint: Hint | null = null;
  if (field === many && identifiesRow && !hasListArgument)
    hint = buildHint(rowCall + printOwnSelection(one, node), asRow);
  if (field === one && (selectsList || (hasListArgument && !identifiesRow)))
    hint = buildHint(listCall + printOwnSelection(many, node), asList);
  if (hint === null) return null;
  return { ...hint, text: `${one.name} is one row, and ${many.name} is the list. ${hint.text}` };
}

function buildFieldHint(selection: Selection, request: RefusedRequest): Hint | null {
  const { node, parent, field, enclosing } = selection;
  const query = field === null ? enclosing : selection;
  const otherQueryHint = query === undefined ? null : buildOtherQueryHint(query, request);
  if (otherQueryHint !== null) return otherQueryHint;

  const given = readArguments(node, request);
  if (given === null) return null;

  const correction = new Correction(request);
  const printCorrectedCall = (called: Field) => printCall(called, correction.correctArguments(given, called));
  if (field !== null && node.selectionSet !== undefined)
    return buildHint(printCorrectedCall(field), correction);

  const intended = field === null ? findIntendedFields(node.name.value, parent, request) : [{ field }];
  if (intended.length === 0) return listAvailableFields(parent);

  const forms = intended.map((candidate) =>
    printInPlace(printCorrectedCall(candidate.field), candidate, node),
  );
  return buildHint(forms.join(' or '), correction);
}

function listAvailableFields(type: GraphQLCompositeType): Hint | null {
  // The few fields of an interface would distract from the inline fragment that graphql-js suggests.
  if (isAbstractType(type)) return null;
  const names = listNames(listFields(type));
  return names === '' ? null : { text: `${type.name} has ${names}.`, keepsSuggestion: true };
}

/** Adds a selection set to a call, and encloses the call in the fields or the operation that it belongs in. */
function printInPlace(call: string, { field, subfield, within }: IntendedField, node: FieldNode): string {
  const isAboutSubfield =
    subfield !== undefined && (fitsSelection(subfield, node) || !fitsSelection(field, node));
  const selection = isAboutSubfield
    ? ` { ${subfield.name}${printOwnSelection(subfield, node)} }`
    : printOwnSelection(field, node);
  return within === undefined ? call + selection : `${within} { ${call}${selection} }`;
}

/** Returns the subfield that needs no arguments and has this name. */
const findPlainSubfield = ({ type }: Field, wanted: string): Field | undefined =>
  listFields(type).find(({ name, args }) => name === wanted && !args.some(isRequired));

/** True if the client has selected subfields, and the field has them all. */
function fitsSelection(field: Field, node: FieldNode): boolean {
  const names = listSelectedNames(node);
  return names.length > 0 && names.every((name) => findPlainSubfield(field, name) !== undefined);
}

/** Prints the client's selection set as far as it fits the field, and an example for the rest. */
function printOwnSelection(field: Field, node: FieldNode): string {
  if (!fitsSelection(field, node)) return printSelection(field.type);

  const printed = listSelectedFields(node).flatMap((selected) => {
    const subfield = findPlainSubfield(field, selected.name.value);
    return subfield === undefined ? [] : subfield.name + printOwnSelection(subfield, selected);
  });
  return ` { ${printed.join(' ')} }`;
}

/** Converts a literal to JSON. Variables stay variables, and a number that JSON would round becomes a string. */
function readLiteral(node: ValueNode, request: RefusedRequest): unknown {
  if (node.kind === Kind.VARIABLE) return readVariable(node.name.value, request);
  if (node.kind === Kind.LIST) return node.values.map((item) => readLiteral(item, request));
  if (node.kind === Kind.OBJECT) {
    return Object.fromEntries(
      node.fields.map(({ name, value }) => [name.value, readLiteral(value, request)]),
    );
  }

  const isNumber = node.kind === Kind.INT || node.kind === Kind.FLOAT;
  return isNumber && !isExactNumber(Number(node.value)) ? node.value : valueFromASTUntyped(node);
}

function readVariable(name: string, { schema, definition }: RefusedRequest): Variable {
  const declaration = definition.variableDefinitions?.find(({ variable }) => variable.name.value === name);
  const type = declaration === undefined ? undefined : typeFromAST(schema, declaration.type);
  if (type === undefined || declaration?.defaultValue === undefined) return new Variable(name, type);
  // A variable with a default can stand where a value is required.
  return new Variable(name, new GraphQLNonNull(getNullableType(type)));
}

function buildHint(form: string, { notes, hasTypo }: Correction): Hint | null {
  if (form.length > maxFormLength) return null;

  const introduction = notes.size === 0 ? 'Write:' : 'For example:';
  const shownNotes = [...notes].slice(0, maxNotes);
  return { text: [...shownNotes, introduction, form].join(' '), keepsSuggestion: hasTypo };
}

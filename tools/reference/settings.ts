/* The tables of docs/configuration.md. test/compatibility reads the names and the defaults from these tables. */
import { z } from 'zod';
import { defineVariableGroups } from '../../src/config/variables.js';
import { code, type Parts, renderGroups, renderTable } from './markdown.js';

type Variables = Readonly<Record<string, z.ZodType>>;

export function renderSettings(): Parts {
  const groups = defineVariableGroups({ cwd: '.', packageRoot: '.' });
  return renderGroups<Variables>(groups, (variables) =>
    renderTable(['Variable', 'Default', 'Meaning'], variables, describeVariable),
  );
}

function describeVariable(schema: z.ZodType, name: string): readonly string[] {
  const { description } = schema;
  if (description === undefined) throw new Error(`${name} has no description`);
  return [describeDefault(schema), description];
}

function describeDefault(schema: z.ZodType): string {
  const text = schema.meta()?.['defaultText'];
  if (typeof text === 'string') return text;

  const value = schema.parse(undefined);
  if (typeof value === 'boolean') return value ? 'on' : 'off';
  if (typeof value === 'string' || typeof value === 'number') return code(String(value));
  return Array.isArray(value) && value.length > 0 ? code(value.join(',')) : 'none';
}

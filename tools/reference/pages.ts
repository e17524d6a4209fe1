/* Renders the generated parts of each reference page. The text around these parts is written in the page itself. */
import type { DeploymentCheck } from '../../src/admin/checks/findings.js';
import { optionChecks } from '../../src/admin/checks/option-checks.js';
import { selectOnlyChecks } from '../../src/admin/checks/select-only-checks.js';
import { settingsChecks } from '../../src/admin/checks/settings-checks.js';
import { rowChecks } from '../../src/admin/checks/rows/row-checks.js';
import { taskChecks } from '../../src/admin/checks/task-checks.js';
import { accessKeys } from '../../src/auth/declared-access.js';
import { inputErrorCodes } from '../../src/base/errors.js';
import { replicaSetChecks, wholeClusterChecks } from '../../src/cli/check.js';
import { defaultOptions } from '../../src/config/options/default-options.js';
import { changeLogKeys, roleKeys } from '../../src/config/role-keys.js';
import { type ErrorCodeDefinition, errorCodeGroups } from '../../src/graphql/errors/error-codes.js';
import { derivedKeys } from '../../src/records/declaration/derived-keys.js';
import { fieldKeys } from '../../src/records/declaration/field-key-definitions.js';

import type { KeyDefinitions } from '../../src/records/declaration/key-definition.js';
import { spaceKeys } from '../../src/records/declaration/space-keys.js';
import { recordErrorKinds } from '../../src/records/model/errors.js';
import { transferRefusals } from '../../src/replicaset/errors.js';
import { taskFailureCodes, type TaskFailureDefinition } from '../../src/tasks/failure-codes.js';
import { renderCommands } from './commands.js';
import { code, type Parts, renderGroups, renderTable } from './markdown.js';
import { renderMetrics } from './metrics.js';
import { renderSettings } from './settings.js';

export const renderersByPage: Readonly<Record<string, () => Parts>> = {
  'docs/checks.md': renderChecks,
  'docs/commands.md': renderCommands,
  'docs/configuration.md': renderConfiguration,
  'docs/declaration.md': renderDeclaration,
  'docs/errors.md': renderErrors,
  'docs/metrics.md': renderMetrics,
};

function renderConfiguration(): Parts {
  const options = renderTable(['Option', 'Default'], defaultOptions, (value) => [code(String(value))]);
  return { ...renderSettings(), 'default options': options };
}

function renderChecks(): Parts {
  return {
    settings: renderCheckTable({ ...optionChecks, ...settingsChecks }),
    'replica set': renderCheckTable({ ...replicaSetChecks, ...rowChecks }),
    cluster: renderCheckTable({ ...wholeClusterChecks, ...taskChecks }),
    'select-only': renderCheckTable(selectOnlyChecks),
  };
}

function renderCheckTable(checks: Readonly<Record<string, DeploymentCheck<never>>>): string {
  return renderTable(['Check', 'What must be true'], checks, ({ rule }) => [rule]);
}

function renderDeclaration(): Parts {
  return {
    role: renderKeyTable(roleKeys),
    access: renderKeyTable(accessKeys),
    changes: renderKeyTable(changeLogKeys),
    space: renderKeyTable(spaceKeys),
    field: renderKeyTable(fieldKeys),
    derived: renderKeyTable(derivedKeys),
  };
}

function renderKeyTable(keys: KeyDefinitions): string {
  return renderTable(['Key', 'Value', 'Default', 'Meaning'], keys, (key) => [
    key.shape?.text ?? key.type,
    key.isRequired ? 'required' : (key.default ?? ''),
    key.description,
  ]);
}

function renderErrors(): Parts {
  const rowErrors = Object.entries(recordErrorKinds).map(
    ([suffix, kind]) => [`EMPLOYEE${suffix}`, kind] as const,
  );
  return {
    ...renderGroups(errorCodeGroups, renderErrorTable),
    inputs: renderTable(['`code`', 'Meaning'], inputErrorCodes, (meaning) => [meaning]),
    rows: renderTable(['Code', 'Cause'], Object.fromEntries(rowErrors), ({ cause }) => [cause]),
    tasks: renderTable<TaskFailureDefinition>(['Code', 'Meaning'], taskFailureCodes, (failure) => [
      describeFailure(failure),
    ]),
    transfers: renderTable(['`reason`', 'Cause'], transferRefusals, ({ cause }) => [cause]),
  };
}

function renderErrorTable(codes: Readonly<Record<string, ErrorCodeDefinition>>): string {
  return renderTable(['Code', 'Meaning', 'Applied', 'Retryable'], codes, (error) => [
    describeFailure(error),
    error.applied ?? '',
    error.retryable ? 'yes' : '',
  ]);
}

function describeFailure({ cause, remedy }: TaskFailureDefinition | ErrorCodeDefinition): string {
  return remedy === undefined ? cause : `${cause} ${remedy}`;
}

import { askOperator, type AdvisingError } from '../../base/errors.js';
import { StoreError, formatIndexDeclaration } from './errors.js';

/** An index that the space lacks, and that would spare the rules related rows: read/advice.lua. */
interface RuleIndex {
  readonly space: string;
  readonly fields: readonly string[];
  readonly is_order: boolean;
}

/** The access rules of a write depend on more related rows than a transaction may examine. Nothing was applied. */
export class RuleTooExpensiveError extends StoreError implements AdvisingError {
  readonly clientMessage: string;

  constructor(max: number, missingIndex?: RuleIndex) {
    const problem = `The rules of a write may examine ${max} rows at most`;
    const advice =
      missingIndex === undefined
        ? 'write fewer rows at once, or let the rules test fewer related rows'
        : `declare ${formatIndexDeclaration(missingIndex)} in ${missingIndex.space} of config.yaml`;
    super('LIMIT_EXCEEDED', `${problem}: ${advice}`, { limit: 'examinedRows', max });
    this.clientMessage = `${problem}: write fewer rows at once, or ${askOperator}`;
  }
}

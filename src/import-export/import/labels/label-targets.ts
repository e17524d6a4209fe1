import { getNamedType } from 'graphql';
import { getRelationName, lookUpSpace, type Space, type SpaceField } from '../../../records/model/space.js';
import type { FileJob } from '../../file-job.js';
import type { LabelTarget } from '../../read/row-file.js';

/* A "label" gives a reference by a unique field of the referenced space, as the column `category.name` does. */

/** Lists the labels that the caller of an import may use. */
export function listLabelTargets(job: FileJob): readonly LabelTarget[] {
  return job.space.fields.flatMap((reference) => {
    const space =
      reference.references === null ? undefined : lookUpSpace(reference.references, job.context.spaces);
    if (space === undefined) return [];

    const fields = space.fields.filter(
      (field) => field.isUnique && !field.isKey && mayFindRowsBy(job, space, field),
    );
    const relation = getRelationName(reference);
    return fields.map((field) => ({ name: `${relation}.${field.graphqlName}`, reference, space, field }));
  });
}

/** A label tells whether a row has a value, and its id. So it needs the permissions of a list query that filters by the field. */
function mayFindRowsBy(job: FileJob, { names, key }: Space, field: SpaceField): boolean {
  const listQuery = job.schema.getQueryType()?.getFields()[names.many];
  const filterType = getNamedType(listQuery?.args.find(({ name }) => name === 'filter')?.type);
  if (filterType === undefined) return false;

  const coordinates = [
    `Query.${names.many}`,
    `${names.type}.${key[0].graphqlName}`,
    `${names.type}.${field.graphqlName}`,
    `${filterType.name}.${field.graphqlName}`,
  ];
  return coordinates.every((coordinate) => job.allows(coordinate));
}

/** True if the label refers to rows of the imported space, which can be rows of the same file. */
export const isSelfLabel = ({ space }: LabelTarget, imported: Space): boolean =>
  space.name === (imported.renamedTo ?? imported.name);

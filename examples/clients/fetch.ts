import { createFetch, type GatewayError } from 'employee-gateway/client';

const gatewayFetch = createFetch();

export class GatewayFailure extends Error {
  override readonly name = 'GatewayFailure';

  /** `data` has the results of the mutations that succeeded, if the operation has several. */
  constructor(
    readonly errors: readonly GatewayError[],
    readonly data: unknown,
  ) {
    super(errors.map(({ message }) => message).join('; '));
  }
}

/** Resolves to the data of an operation, without a GraphQL library. */
export async function request<Data>(
  url: string,
  operation: { readonly query: string; readonly variables?: object; readonly extensions?: object },
): Promise<Data> {
  const response = await gatewayFetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(operation),
  });
  const { data, errors } = JSON.parse(await response.text());
  if (errors === undefined || (data != null && errors.every(isPrivateField))) return data;
  throw new GatewayFailure(errors, data);
}

/** A field of a row that the token cannot read is null, and the rest is valid. */
const isPrivateField = ({ extensions, path = [] }: GatewayError): boolean =>
  extensions?.code === 'FORBIDDEN' && path.length > 1;

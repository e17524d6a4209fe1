import { AwsV4Signer } from 'aws4fetch';
import { OperationError } from 'employee-gateway';

const lifetimeSeconds = 600;

/** Resolves to a URL with which anyone can send this request for a file, with exactly these headers. */
export async function signUrl(
  method: 'GET' | 'PUT' | 'DELETE',
  file: string,
  headers: Record<string, string> = {},
): Promise<string> {
  const { S3_BUCKET_URL: bucketUrl, S3_REGION: region = 'us-east-1' } = process.env;
  const { S3_ACCESS_KEY_ID: accessKeyId, S3_SECRET_ACCESS_KEY: secretAccessKey } = process.env;
  if (!bucketUrl || !accessKeyId || !secretAccessKey)
    throw new OperationError('NO_BUCKET', 'Set S3_BUCKET_URL, S3_ACCESS_KEY_ID and S3_SECRET_ACCESS_KEY');

  const url = `${bucketUrl.replace(/\/$/, '')}/${file}?X-Amz-Expires=${lifetimeSeconds}`;
  const credentials = { service: 's3', region, accessKeyId, secretAccessKey };
  const signer = new AwsV4Signer({ ...credentials, method, url, headers, signQuery: true, allHeaders: true });
  const signed = await signer.sign();
  return signed.url.href;
}

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AwsClient } from 'aws4fetch';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { Launched } from './launched.js';

const keys = { accessKeyId: 'blog', secretAccessKey: 'a-secret-of-tests' };

export interface S3Server {
  readonly bucketUrl: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly stop: () => Promise<void>;
}

/** Starts SeaweedFS on loopback, with one private bucket. */
export async function startS3Server(): Promise<S3Server> {
  const directory = await mkdtemp(join(tmpdir(), 's3-'));
  const credentials = [{ accessKey: keys.accessKeyId, secretKey: keys.secretAccessKey }];
  const identities = [{ name: 'blog', credentials, actions: ['Admin', 'Read', 'Write'] }];
  await writeFile(join(directory, 's3.json'), JSON.stringify({ identities }));

  const portOptions = ['s3', 'master', 'volume', 'filer'].flatMap((part) => [
    `${part}.port`,
    `${part}.port.grpc`,
  ]);
  const ports = await findFreePorts(portOptions.length);
  const options = [
    ...portOptions.map((option, index) => `-${option}=${ports[index]}`),
    ...'-s3 -s3.config=s3.json -s3.port.iceberg=0 -ip=127.0.0.1 -dir=. -master.telemetry=false'.split(' '),
    ...'-master.volumeSizeLimitMB=16 -volume.preStopSeconds=0'.split(' '),
  ];
  const server = new Launched(['weed', 'server', ...options], { PATH: process.env['PATH'] }, directory);
  const stop = async () => {
    server.signal('SIGTERM');
    await server.exit();
    await rm(directory, { recursive: true });
  };

  const bucketUrl = `http://127.0.0.1:${ports[0]}/pictures`;
  const client = new AwsClient({ ...keys, service: 's3', region: 'us-east-1', retries: 0 });
  const createBucket = async () =>
    (await client.fetch(bucketUrl, { method: 'PUT' }).catch(() => null))?.ok === true;
  try {
    await waitFor('SeaweedFS has created the bucket', createBucket, { timeoutMs: 60_000 });
  } catch (error) {
    await stop();
    throw error;
  }
  return { bucketUrl, ...keys, stop };
}

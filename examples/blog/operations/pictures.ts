import { randomUUID } from 'node:crypto';
import { field, mutation, t, task } from 'employee-gateway';
import { signUrl } from './bucket.js';

const permission = 'pictures:write';

export const addPicture = mutation(
  {
    args: { articleId: t.id, format: t.enum('UploadFormat', ['jpeg', 'png', 'webp']), bytes: t.int },
    returns: t.object('Upload', { id: t.uuid, uploadUrl: t.string }),
    writes: ['pictures'],
    permission,
  },
  async ({ articleId, format, bytes }, db) => {
    const id = randomUUID();
    // If a rule refuses this row, the client gets no URL.
    await db.pictures.add({ id, articleId, format, bytes });
    const headers = { 'content-type': `image/${format}`, 'content-length': String(bytes) };
    return { id, uploadUrl: await signUrl('PUT', id, headers) };
  },
);

// The signed URL outlives the row, so an upload after the removal leaves a file without a row.
export const removePicture = mutation(
  { args: { id: t.uuid }, returns: t.boolean, writes: ['pictures'], permission },
  async ({ id }, db) => {
    await db.pictures.remove(id);
    return true;
  },
);

export const url = field('pictures', { returns: t.string, permission: 'pictures:read' }, (pictures) =>
  Promise.all(pictures.map(({ id }) => signUrl('GET', id))),
);

export const deletePictureFile = task(
  { on: { space: 'pictures', kinds: ['REMOVED'] } },
  async ({ before }, _db, { signal }) => {
    const response = await fetch(await signUrl('DELETE', before.id), { method: 'DELETE', signal });
    if (!response.ok) throw new Error(`The bucket responded with ${response.status}`);
  },
);

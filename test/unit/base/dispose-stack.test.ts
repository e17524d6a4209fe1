import { expect, test } from 'vitest';
import { DisposeStack } from '../../../src/base/dispose-stack.js';

test('resources are released one by one, in reverse order', async () => {
  const released: string[] = [];
  const stack = new DisposeStack();
  stack.push(() => void released.push('first'));
  stack.push(async () => {
    await Promise.resolve();
    released.push('second');
  });
  await stack.releaseAll();
  expect(released).toEqual(['second', 'first']);
});

test('after a failed release the others still run, and the first error is thrown', async () => {
  const released: string[] = [];
  const stack = new DisposeStack();
  stack.push(() => void released.push('first'));
  stack.push(() => Promise.reject(new Error('second')));
  stack.push(() => {
    throw new Error('third');
  });
  await expect(stack.releaseAll()).rejects.toThrow('third');
  expect(released).toEqual(['first']);
});

test('resources are released once, however often releaseAll() is called', async () => {
  let count = 0;
  const stack = new DisposeStack();
  stack.push(() => void (count += 1));
  await Promise.all([stack.releaseAll(), stack.releaseAll()]);
  expect(count).toBe(1);
});

import { expect, test } from 'vitest';
import { spaceWith } from '../../spaces/declared.js';
import { read } from './reading.js';

const space = spaceWith({ name: 'name', type: 'string' });

function encode(name: string, encoding: string): Buffer {
  const everyByte = Uint8Array.from({ length: 256 }, (_, byte) => byte);
  const characters = new TextDecoder(encoding).decode(everyByte, { stream: true });
  return Buffer.from(Array.from(`name\r\nAnn\r\n${name}`, (character) => characters.indexOf(character)));
}

const split = (names: string, encoding: string) => names.split(' ').map((name) => [name, encoding] as const);

test.each([
  ...split(
    'Łódź Paweł Gdańsk Wrocław Dąbrowa Bożena Jaś Dvořák Kučera Plzeň Győr Bucureşti Marić',
    'windows-1250',
  ),
  ...split('Мир Москва', 'windows-1251'),
  ...split('Müller Köln Café José', 'macintosh'),
])('%s in %s is a question that shows this reading', async (name, encoding) => {
  const { problems } = await read(space, encode(name, encoding), { chunkSize: 3 });
  expect(problems).toMatchObject([
    {
      line: 3,
      message: expect.stringContaining(`"${name}" in ${encoding}`),
      question: { option: 'encoding' },
    },
  ]);
});

test.each(
  'Größe Zoë cœur Crème São Camões Muñoz ¿Qué Þórður Ærø Jyväskylä così où £5 m³ 1º Mª l’été ½ 20°C “Søren” Škoda®'.split(
    ' ',
  ),
)('%s is read as Windows-1252, and a warning has it as the example', async (name) => {
  const { values, messages, warnings } = await read(space, encode(name, 'windows-1252'), { chunkSize: 3 });
  expect({ name: values[1]?.[1], messages }).toEqual({ name, messages: [] });
  expect(warnings).toEqual([expect.stringContaining('read as Windows-1252, so line 3 has "')]);
});

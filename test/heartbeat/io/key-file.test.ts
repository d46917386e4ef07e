import {chmodSync, chownSync, mkdtempSync, rmSync, symlinkSync, writeFileSync} from 'node:fs';
import {execFileSync} from 'node:child_process';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterAll, describe, expect, test} from 'vitest';
import {
  generateKey,
  keyErrors,
  parseKeyFile,
  readKeyFile,
  renderKeyFile,
} from '../../../src/base/host/key-file.ts';
import {naming} from '../../naming.ts';

const directory = mkdtempSync(join(tmpdir(), 'ha-key-'));
afterAll(() => rmSync(directory, {recursive: true}));

const hex = Buffer.from(generateKey(1).secret).toString('hex');
let files = 0;

function fileOf(content: string, mode = 0o600): string {
  files += 1;
  const path = join(directory, `secret${files}.key`);
  writeFileSync(path, content, {mode});
  chmodSync(path, mode);
  return path;
}

/** `CODE: message`, with DIR for the directory. */
async function refusal(path: string): Promise<string> {
  const read = await readKeyFile(path);
  if (read.ok) return 'accepted';
  const code = read.error.code as keyof typeof keyErrors;
  // Who can change it is said with the command that ends it.
  if (code !== 'HA_KEY_OWNER') expect(read.error.hint).toBe(keyErrors[code]);
  return `${read.error.code}: ${read.error.message}`.replaceAll(directory, 'DIR');
}

describe('secret.key', () => {
  test('comes back as it was written, the signing key first', async () => {
    const keys = [generateKey(2), generateKey(1)];
    const read = await readKeyFile(fileOf(renderKeyFile(keys)));
    expect(read).toEqual({ok: true, value: keys});
  });

  test('holds keys of 256 bits, a new one each time', () => {
    const [one, two] = [generateKey(1), generateKey(1)];
    expect(one.secret).toHaveLength(32);
    expect(one.secret).not.toEqual(two.secret);
  });

  test.each<[string, string, string]>([
    ['empty', '', 'HA_KEY_FORMAT: secret.key: the file contains no key'],
    ['only a comment', '# none\n', 'HA_KEY_FORMAT: secret.key: the file contains no key'],
    [
      'Windows line ends',
      `1 ${hex}\r\n`,
      'HA_KEY_FORMAT: secret.key: the file contains carriage returns (Windows line ends); ' +
        'convert it to Unix format',
    ],
    [
      'bare digits',
      `# key\n${hex}\n`,
      'HA_KEY_FORMAT: secret.key:2: expected a key id (1 to 65535), ' +
        'a space and 64 hexadecimal digits',
    ],
    [
      'key id 0',
      `0 ${hex}\n`,
      'HA_KEY_FORMAT: secret.key:1: expected a key id (1 to 65535), ' +
        'a space and 64 hexadecimal digits',
    ],
    [
      'key id 65,536',
      `65536 ${hex}\n`,
      'HA_KEY_FORMAT: secret.key:1: expected a key id (1 to 65535), ' +
        'a space and 64 hexadecimal digits',
    ],
    [
      'a short key',
      `1 ${hex.slice(2)}\n`,
      'HA_KEY_FORMAT: secret.key:1: expected 64 hexadecimal digits, found 62',
    ],
    [
      'a long key',
      `1 ${hex}00\n`,
      'HA_KEY_FORMAT: secret.key:1: expected 64 hexadecimal digits, found 66',
    ],
    [
      'zeros',
      `1 ${'00'.repeat(32)}\n`,
      'HA_KEY_WEAK: secret.key:1: the key is weak: it is a pattern, not random',
    ],
    [
      'a row of digits',
      `1 ${'0123456789abcdef'.repeat(4)}\n`,
      'HA_KEY_WEAK: secret.key:1: the key is weak: it is a pattern, not random',
    ],
    [
      'the same id twice',
      `1 ${hex}\n1 ${hex}\n`,
      'HA_KEY_FORMAT: secret.key: both keys have the id 1; the ids must differ',
    ],
    [
      'three keys',
      `1 ${hex}\n2 ${hex}\n3 ${hex}\n`,
      'HA_KEY_FORMAT: secret.key has 3 keys, but at most 2 are allowed',
    ],
  ])('is refused with %s', (_, content, message) => {
    const parsed = parseKeyFile(content, 'secret.key');
    expect(parsed.ok ? '' : `${parsed.error.code}: ${parsed.error.message}`).toBe(message);
  });

  test('is refused where others can read it, or where it is no plain file', async () => {
    const good = `1 ${hex}\n`;
    const link = join(directory, 'secret.key');
    symlinkSync(fileOf(good), link);
    const pipe = join(directory, 'x');
    execFileSync('mkfifo', ['-m', '600', pipe]);
    expect({
      missing: await refusal(join(directory, 'secret99.key')),
      group: await refusal(fileOf(good, 0o640)),
      world: await refusal(fileOf(good, 0o604)),
      link: await refusal(link),
      pipe: await refusal(pipe),
      directory: await refusal(directory),
      large: await refusal(fileOf(good.repeat(100))),
    }).toMatchSnapshot();
  });

  test.runIf(process.getuid?.() === 0)('is refused where another user owns it', async () => {
    const path = fileOf(`1 ${hex}\n`);
    chownSync(path, 12_345, 0);
    expect(await refusal(path)).toEqual(naming('HA_KEY_OWNER', /DIR\/secret\d+\.key/, 12_345));
  });

  test('is refused where others can write to its folder', async () => {
    const path = fileOf(`1 ${hex}\n`);
    chmodSync(directory, 0o777);
    expect(await refusal(path)).toEqual(
      naming('HA_KEY_OWNER', /DIR\/secret\d+\.key: DIR: /, 'everybody'),
    );
  });
});

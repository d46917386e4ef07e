/** Files of a service from another node: what is believed of them, and whose files stay. */

import fc from 'fast-check';
import {describe, expect, test} from 'vitest';
import {
  bundleBytesMax,
  bundleEntriesMax,
  changedMsOf,
  judgeOffer,
  parseBundle,
  type BundleEntry,
  type HeldFiles,
} from '../../src/config/edit/bundle.ts';

const file = (path: string, content = 'aGFsbG8=', mode = 0o644): BundleEntry => ({
  path,
  kind: 'file',
  mode,
  changedMs: 5_000,
  content,
});
const folder: BundleEntry = {path: 'web.d', kind: 'folder', mode: 0o755, changedMs: 9, content: ''};
const toLink: BundleEntry = {...folder, kind: 'link', mode: 0, content: '/svc1/init.d'};
const bundle = (...entries: readonly unknown[]) => ({service: 'web', entries});
const message = (value: unknown): string => {
  const parsed = parseBundle(value, 'web');
  return parsed.ok
    ? 'taken'
    : parsed.error.message.replace('refused the service files that the other node sent: ', '');
};

describe('the files of another node', () => {
  test('are taken where each of them belongs to its service', () => {
    for (const value of [
      bundle(file('web.conf')),
      bundle(file('web.env'), folder, file('web.d/S10web', '', 0o755)),
      bundle(file('web.conf'), toLink),
    ]) {
      expect(parseBundle(value, 'web')).toEqual({ok: true, value});
    }
    expect(changedMsOf({service: 'web', entries: [folder, file('web.conf')]})).toBe(5_000);
  });

  test.each<[string, unknown, string]>([
    ['nothing', null, 'the response does not list the files of the requested service'],
    [
      'another service',
      {service: 'db', entries: []},
      'the response does not list the files of the requested service',
    ],
    ['no file', bundle(), `there are 0 files, but there must be 1 to ${bundleEntriesMax}`],
    ['no defining file', bundle(folder), 'they must include exactly one of web.conf and web.env'],
    [
      'two of them',
      bundle(file('web.conf'), file('web.env')),
      'they must include exactly one of web.conf and web.env',
    ],
    ['a file of another service', bundle(file('db.conf')), 'db.conf does not belong to web'],
    ['the key', bundle(file('web.conf'), file('secret.key')), 'secret.key does not belong to web'],
    [
      'a way out',
      bundle(file('web.conf'), folder, file('web.d/../x')),
      'they include an invalid path',
    ],
    ['an absolute path', bundle(file('/web.conf')), 'they include an invalid path'],
    ['a path twice', bundle(file('web.conf'), file('web.conf')), 'they include an invalid path'],
    [
      'a file below a file',
      bundle(file('web.conf'), file('web.conf/x')),
      'the parent directory of web.conf/x is missing',
    ],
    [
      'a file below a link',
      bundle(file('web.conf'), toLink, file('web.d/x')),
      'the parent directory of web.d/x is missing',
    ],
    [
      'a folder as web.conf',
      bundle({...folder, path: 'web.conf'}),
      'web.conf must not be a directory',
    ],
    ['a file as web.d', bundle(file('web.conf'), file('web.d')), 'web.d must not be a file'],
    [
      'a mode that changes the user',
      bundle(file('web.conf', '', 0o4755)),
      'they include an invalid entry',
    ],
    ['no base64', bundle(file('web.conf', '%%')), 'they include an invalid entry'],
    [
      'an empty link',
      bundle(file('web.conf'), {...toLink, content: ''}),
      'they include an invalid entry',
    ],
    ['a pipe', bundle({...file('web.conf'), kind: 'pipe'}), 'they include an invalid entry'],
    [
      'too many bytes',
      bundle(file('web.conf', 'A'.repeat(1_500_000))),
      `together they exceed the limit of ${bundleBytesMax} bytes`,
    ],
  ])('are refused with %s', (_name, value, text) => {
    expect(message(value)).toBe(text);
  });

  test('are read whatever comes', () => {
    fc.assert(
      fc.property(fc.anything(), (value) => {
        parseBundle(value, 'web');
        parseBundle({service: 'web', entries: [value]}, 'web');
      }),
    );
  });
});

describe('an offer', () => {
  const held = (extra: Partial<HeldFiles> = {}): HeldFiles => ({
    sum: 'old',
    changedMs: 1_000,
    base: null,
    runs: false,
    ...extra,
  });
  const offer = {sum: 'new', changedMs: 2_000, base: null, force: false};

  test.each([
    ['of a service that is not here', null, offer, 'take'],
    ['of the same files', held({sum: 'new', runs: true}), offer, 'same'],
    ['of newer files', held(), offer, 'take'],
    ['of older files', held({changedMs: 3_000}), offer, 'newer-here'],
    [
      'by whom started from ours, whatever the clocks say',
      held({changedMs: 3_000}),
      {...offer, base: 'old'},
      'take',
    ],
    ['over what was changed since the last copy', held({base: 'common'}), offer, 'changed-here'],
    [
      'of an old copy over a later one',
      held({base: 'old', changedMs: 3_000}),
      {...offer, base: 'new'},
      'newer-here',
    ],
    ['where the service runs', held({runs: true}), {...offer, base: 'old'}, 'runs-here'],
    [
      'with force',
      held({runs: true, base: 'common', changedMs: 3_000}),
      {...offer, force: true},
      'take',
    ],
  ] as const)('%s', (_name, have, offered, verdict) => {
    expect(judgeOffer(have, offered)).toBe(verdict);
  });
});

/** Which files belong to the cluster, and what is shown of them. */

import {mkdirSync, writeFileSync} from 'node:fs';
import {dirname} from 'node:path';
import {expect, test} from 'vitest';
import {snapshotOf, type Snapshot} from '../../../src/daemon/files/carried.ts';
import {fileChanges} from '../../../src/daemon/apply/file-changes.ts';
import {pathsOf} from '../../../src/daemon/files/marks.ts';
import {listTree} from '../../../src/daemon/files/tree.ts';
import {inFolder} from '../../limits/edge.ts';

/** `ETC` stands for the directory. A text that begins with `#!` is executable. */
const snapshot = (files: Readonly<Record<string, string>>): Promise<Snapshot> =>
  inFolder(async (path) => {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(`${path}/${name}`), {recursive: true});
      const mode = text.startsWith('#!') ? 0o755 : 0o644;
      writeFileSync(`${path}/${name}`, text.replaceAll('ETC', path), {mode});
    }
    return snapshotOf(await listTree(path, new Map()), path, new Set());
  });

const cluster = `[fence#node2]
password_file = ETC/bmc.password
[fence#node1]
password_file@node2 = ETC/mine.password
[web]
certificate = ETC/web.crt
key = ETC/web.key
[arbitrator#1]
ca_file = ETC/witness.pem
key_file = ETC/witness.pem
cert_file = ETC/client.crt
`;
const web = `[app#1]
start = /bin/cat --from={etc}/{name}.ini
start@node2 = special
stop@drpnodes = {initd}/far
check = /bin/test -f ETC/flag
`;

test('files travel if the cluster needs them, and stay if they belong to one node', async () => {
  const carried = [
    'bmc.password',
    'configs/a/b',
    'lib/common.sh',
    'web.d/far',
    'web.ini',
    'witness.pem',
  ];
  const own = ['client.crt', 'mine.password', 'web.crt', 'web.d/special', 'web.key'];
  const others = ['secret.key', 'web-tokens', 'host.key', 'web.conf.bak', 'web.d/#far#', '.git/x'];
  const found = await snapshot({
    ...Object.fromEntries([...carried, ...own, ...others].map((name) => [name, 'text'])),
    'cluster.conf': cluster,
    'web.conf': web,
    'power': '#!/bin/sh',
    'flag': '',
  });
  const expected = [...carried, 'cluster.conf', 'power', 'web.conf'];
  expect(pathsOf([...found.marks]).toSorted()).toEqual(expected.toSorted());
  expect([...found.spared.keys()].toSorted()).toEqual(own);
  expect(found.unnamed).toEqual(['flag', 'host.key']);
});

test('a difference shows that a secret has changed, and never the secret', async () => {
  const files = (word: string): Record<string, string> => ({
    'cluster.conf': `[fence#node1]\npassword = ${word}\nport = 1\nurl = https://me:${word}@bmc/\n`,
    'web.conf': '[app#1]\n',
    'web.d/run': `#!/bin/sh\nPGPASSWORD=${word} psql\n`,
    'web.d/password': word,
    'secrets/db/login': `#!${word}`,
  });
  const [before, after] = [await snapshot(files('hunter1')), await snapshot(files('hunter2'))];
  const changes = fileChanges(
    before.marks,
    after.marks,
    new Map([...before.contents, ...after.contents]),
  );
  expect(changes.map(({path, lines}) => [path, lines?.map((line) => line[0]).join('')])).toEqual([
    ['cluster.conf', ' -+-+'],
    ['secrets/db/login', undefined],
    ['web.d/password', undefined],
    ['web.d/run', '-+'],
  ]);
  expect(JSON.stringify(changes)).not.toContain('hunter');
});

test('new line endings are reported once, beside the lines that really differ', async () => {
  const before = await snapshot({'cluster.conf': '[cluster]\nname = a\ndead = 4s\n'});
  const after = await snapshot({'cluster.conf': '[cluster]\r\nname = a\r\ndead = 5s\r\n'});
  const contents = new Map([...before.contents, ...after.contents]);
  expect(fileChanges(before.marks, after.marks, contents)[0]!.lines).toEqual([
    expect.stringMatching(/ LF .* CRLF/),
    '  [cluster]',
    '- dead = 4s',
    '+ dead = 5s',
  ]);
});

test('the examples of the package are neither carried nor listed', async () => {
  const found = await snapshot({'cluster.conf': '', 'SERVICE.conf.example': 'a', 'notes': 'b'});
  expect([[...found.marks.keys()], found.unnamed]).toEqual([['cluster.conf'], ['notes']]);
});

/** The sample files of Debian's keepalived become configurations that are valid here. */

import {existsSync, readdirSync, readFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect, it} from 'vitest';
import {readKeepalived} from '../../src/tools/import/io/read-keepalived.ts';
import {accepted, imported, notesOf, textsOf} from '../import/kit.ts';

// Small installations leave out /usr/share/doc, but they have the sample in /etc.
const main = '/etc/keepalived/keepalived.conf.sample';
const folder = '/usr/share/doc/keepalived/samples';
const others = (existsSync(folder) ? readdirSync(folder) : [])
  .filter((name) => name.startsWith('keepalived.conf.') && !name.endsWith('.gz'))
  .map((name) => join(folder, name));

it.skipIf(!existsSync(main)).each([main, ...others])(
  '%s keeps its addresses, and its load balancing is named',
  async (path) => {
    const text = readFileSync(path, 'utf8');
    const files = {'keepalived.conf': text};
    const result = await imported(readKeepalived, files, {nodes: ['node1', 'node2']});
    accepted(result);
    const blocks = text.match(/^\s*virtual_ipaddress\w*\s*\{[^}]*/gm) ?? [];
    const addresses = blocks.join('\n').match(/(?<=^\s*)\d[\d.]+/gm) ?? [];
    const written = Object.values(textsOf(result)).join('\n');
    const names = written.match(/(?<=^ipname = ).+/gm) ?? [];
    expect(names.toSorted()).toEqual(addresses.toSorted());
    const isNamed = /:\d.*: virtual_server: /.test(notesOf(result, 'missing'));
    expect(isNamed).toBe(/^\s*virtual_server\s/m.test(text));
  },
);

/** A key of `[cluster]` that was added at the end of the file. */

import {expect, test} from 'vitest';
import {parse, twoLinks, withDisk} from './support.ts';

const witness = `${twoLinks}[arbitrator#1]\ntype = etcd\nendpoints = https://192.0.2.9:2379\n`;

test.each([
  ['lease = short', 'a disk', withDisk, true],
  ['lease = short', 'a link', twoLinks, true],
  ['lease = short', 'the witness', witness, true],
  ['takeover = manual', 'a disk', withDisk, true],
  ['lease = soon', 'a disk', withDisk, false],
  ['name = first', 'a link', twoLinks, false],
])('%s in the section of %s', (line, _, text, belongs) => {
  const {findings} = parse({'cluster.conf': `${text}${line}\n`});
  const own = findings.filter(({message}) => message.includes(`"${line.split(' ')[0]}"`));
  expect(own.map(({hint}) => hint.includes('[cluster]'))).toEqual([belongs]);
});

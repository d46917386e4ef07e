/** The authority of `tls = yes` through the changes of a cluster. */

import {writeFileSync} from 'node:fs';
import {expect} from 'vitest';
import {naming} from '../naming.ts';
import {waitFor} from './harness/wait-for.ts';
import {pairTest} from './kit/pair.ts';

const options = {disk: 'none', sections: ['[web]', 'listen = *:7780', 'tls = yes']} as const;
/** The exit code of curl for a certificate that it does not trust. */
const untrusted = 60;

pairTest('clients keep their trust until the operator ends it', options, async (pair) => {
  const one = pair.node('node1');
  const fetchAs = async (file: string): Promise<string> => {
    const {stdout, stderr} = await pair.ha('node1', 'web', 'certificate');
    expect(stdout.match(/BEGIN [A-Z ]+/g)).toEqual(['BEGIN CERTIFICATE']);
    writeFileSync(one.path(`/run/${file}`), stdout);
    return stderr;
  };
  const untilCurl = (file: string, host: string, code: number): Promise<unknown> =>
    waitFor(`curl with ${file} to ${host} ends with ${code}`, async () => {
      const line = `curl -s -m 5 --noproxy * --connect-to ::10.50.0.2: --cacert /run/${file}`;
      return (await one.exec([...line.split(' '), `https://${host}:7780/node`])).code === code;
    });
  await pair.start('node1', 'node2');
  await pair.untilRuns('node1', 'node2');
  await fetchAs('derived');
  await untilCurl('derived', 'node2', 0);
  await pair.must('node1', 'key', 'change', '--yes');
  await untilCurl('derived', 'node2', untrusted);

  expect((await pair.ha('node1', 'web', 'certificate', 'new')).code).toBe(107);
  await pair.must('node1', 'web', 'certificate', 'new', '--yes');
  await fetchAs('own');
  await untilCurl('own', 'node2', 0);
  await pair.must('node1', 'key', 'change', '--yes');
  await one.must(['sed', '-i', 's/^tls = yes/&\\nnames = shop/', '/etc/ha/cluster.conf']);
  await pair.must('node1', 'apply');
  expect(await fetchAs('more')).toEqual(naming('shop', 'ha web certificate extend'));
  await untilCurl('own', 'node2', 0);
  await untilCurl('more', 'shop', untrusted);
  await pair.must('node1', 'web', 'certificate', 'extend', '--yes');
  await untilCurl('more', 'shop', 0);
});

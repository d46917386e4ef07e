/** Files that people, other programs and former versions wrote, spoiled. */

import {describe, expect, it} from 'vitest';
import {configCodes} from '../../src/config/findings/codes.ts';
import {setKey} from '../../src/config/edit/ini.ts';
import {parseHastConf} from '../../src/drivers/disk/hast/config/parse.ts';
import {ocfTimeMs, readOcfMetadata} from '../../src/config/read/ocf-metadata.ts';
import {readProxyFile} from '../../src/drivers/array/config/proxy/proxy-file.ts';
import {readPython} from '../../src/drivers/array/config/proxy/python-data.ts';
import type {Finding} from '../../src/config/findings/place.ts';
import {formatFacts, parseFacts} from '../../src/daemon/saved-state/facts-format.ts';
import {parseKeyFile, renderKeyFile} from '../../src/base/host/key-file.ts';
import {parseLine} from '../../src/journal/chain.ts';
import {hideSecretWords} from '../../src/base/common/secret-names.ts';
import {parseSchedule} from '../../src/base/common/schedule/parse.ts';
import {noNodeFacts} from '../../src/state/saved-state.ts';
import {gettingStarted, openhaFiles, parse, webService, withDisk} from '../config/support.ts';
import {startedHere, web} from '../engine/rig.ts';
import {expectModest, expectQuick, play} from './play.ts';
import {spoiled} from './spoil.ts';

/** A place, a cause and a remedy that fit on a screen. */
function isPlain({file, line, code, message, hint}: Finding): boolean {
  // That some were left out is said of no file.
  const isPlace = Number.isInteger(line) && (file !== '' || code === 'HA_CONF_MORE_FINDINGS');
  const isSentence = message.length > 0 && message.length < 1_000 && hint.length > 0;
  return isPlace && isSentence && Object.hasOwn(configCodes, code);
}

const language = `[DEFAULT]
nodes = node1 node2
env = PRD
[env]
size = 10g
port = 80$(1+2)
[app#1]
script = /opt/{svcname}/{env.port}
start = yes
stop@node1 = no
check = yes
tags = {rid} {nodes[0]} {svcname|upper}
[fs#1]
type = ext4
dev = /dev/{svcname}
mnt = /srv/{svcname}/$({env.size} // 2)
`;

type Spoiled = readonly [texts: Readonly<Record<string, string>>, name: string];

/** A configuration, and which of its files is spoiled. */
const configurations: Readonly<Record<string, Spoiled>> = {
  'cluster.conf': [{'cluster.conf': withDisk, 'web.conf': webService}, 'cluster.conf'],
  'a service file': [{'cluster.conf': withDisk, 'web.conf': webService}, 'web.conf'],
  'a service file with references': [{'cluster.conf': withDisk, 'web.conf': language}, 'web.conf'],
  'a service file of OpenSVC': [{'cluster.conf': withDisk, 'web.env': gettingStarted}, 'web.env'],
  'nodes of OpenHA': [openhaFiles, 'nodes'],
  'monitor of OpenHA': [openhaFiles, 'monitor'],
  'services of OpenHA': [openhaFiles, 'services'],
};

describe('a spoiled configuration is taken, or refused with place and remedy', () => {
  it.each(Object.entries(configurations))('%s', (_name, [texts, name]) => {
    play(spoiled([texts[name]!]), (text) => {
      const {config, findings} = parse({...texts, [name]: text});
      expect(findings.filter((finding) => !isPlain(finding))).toEqual([]);
      expect(config === null).toBe(findings.some(({severity}) => severity === 'error'));
    });
  });

  it('hast.conf, or the line that hastd would refuse', () => {
    const whole = `control uds:///var/run/hastctl
replication memsync
resource disk1 {
  on alpha { local ada1 remote tcp4://172.16.0.2 }
  on beta { local ada1 remote tcp4://172.16.0.1 }
}
`;
    play(spoiled([whole]), (text) => {
      const read = parseHastConf(text);
      if (read.ok) expectModest(read.conf, text);
      else expect(read.fault.message.length).toBeLessThan(1_000);
    });
  });

  it('what ha config set wrote into it is read back', () => {
    const path = {section: 'DEFAULT', key: 'comment', scope: null};
    play(spoiled([webService, gettingStarted]), (text) => {
      const set = setKey(text, path, 'as told');
      if (set.ok) expect(setKey(set.value, path, 'as told')).toEqual(set);
    });
  });
});

describe('a spoiled file of ours', () => {
  it('of what services did is refused, unless nothing in it has changed', () => {
    const clocks = {nowMs: 500, wallMs: Date.UTC(2026, 10, 20, 12)};
    const known = {
      cluster: 'blue',
      node: 'node1',
      incarnation: 4,
      services: new Map([[web, startedHere]]),
      nodeFacts: noNodeFacts,
    };
    const {text: whole} = formatFacts(known, 3);
    const truth = parseFacts(whole, clocks);
    expect(truth.ok).toBe(true);
    play(spoiled([whole]), (text) => {
      const read = parseFacts(text, clocks);
      if (read.ok) expect(read).toEqual(truth);
    });
  });

  it('with the keys of the cluster is refused, or has whole keys', () => {
    const whole = renderKeyFile([
      {id: 1, secret: new Uint8Array(32).fill(7)},
      {id: 2, secret: new Uint8Array(32).fill(9)},
    ]);
    play(spoiled([whole]), (text) => {
      const read = parseKeyFile(text, 'secret.key');
      for (const {secret} of read.ok ? read.value : []) expect(secret.length).toBe(32);
    });
  });

  it('of the journal has records, or lines that are none', () => {
    const line = '{"seq":1,"at":"2026-01-01T00:00:00Z","kind":"stall","hash":"0123456789abcdef"}';
    play(spoiled([line]), (text) => expectModest(parseLine(text), text));
  });
});

describe('a spoiled text is data or a fault', () => {
  it.each<[string, (text: string) => unknown, string]>([
    [
      'metadata of an agent',
      readOcfMetadata,
      '<?xml version="1.0"?><!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">' +
        '<resource-agent name="a"><parameters><parameter name="ip" required="1">' +
        '<content type="string" default="&lt;"/></parameter></parameters>' +
        '<actions><action name="start" timeout="20s"/></actions>' +
        '</resource-agent>',
    ],
    ['array-proxy.ini', readProxyFile, '[proxy]\nport = 443\n[allow#1]\narray = hp1\n'],
    ['data of Python', readPython, "a = {'b': [1, 2.5, None, True, 'x\\'y'], 'c': (1,)}\n"],
    [
      'a text for people, without its secrets',
      (text) => hideSecretWords(text, '***'),
      'PGPASSWORD="x y" fence_x --token abc http://me:secret@192.0.2.1/ a.b-c=d',
    ],
    ['a schedule', parseSchedule, '["00:00-01:00@61 mon-fri:last jan-mar", "!12:00-13:00"]'],
  ])('%s', (_name, read, sample) => {
    play(spoiled([sample]), (text) => expectModest(read(text), text));
  });
});

it('the last line of hast.conf is looked through once, and not from each of its #', () => {
  expectQuick(() => expect(parseHastConf('#'.repeat(250_000)).ok).toBe(true));
});

it('an unclosed text of Python is looked through once, and not from each of its quotes', () => {
  const source = `a = 1\nb = '${"\\'".repeat(100_000)}\n`;
  expectQuick(() => expect(readPython(source)).toMatchObject({ok: false, error: {line: 2}}));
});

it("a long gap in an agent's time is looked through once, and not from each blank", () => {
  expectQuick(() => expect(ocfTimeMs(`2${' '.repeat(200_000)}0s`)).toBeNull());
  expect(ocfTimeMs(' 20 s ')).toBe(20_000);
});

it('a long word is looked through once for secrets, and not from each of its letters', () => {
  const text = `${'7'.repeat(500_000)} PASSWORD=x`;
  expect(hideSecretWords(text, '***')).toBe(text.replace('=x', '=***'));
});

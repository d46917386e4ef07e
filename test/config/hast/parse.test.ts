/** hast.conf(5): what hastd takes is read, what it refuses is refused, with lines from 1. */

import {describe, expect, it} from 'vitest';
import fc from 'fast-check';
import {namesOfHost, resourceOn} from '../../../src/drivers/disk/hast/config/on-node.ts';
import {parseHastConf} from '../../../src/drivers/disk/hast/config/parse.ts';
import type {HastConf} from '../../../src/drivers/disk/hast/config/types.ts';
import {naming} from '../../naming.ts';

const seed = `
resource disk1 {
        on hast1 {
                local /dev/ad1
                remote hast2
        }
        on  hast2 {
                local /dev/ad1
                remote hast1
        }
}
`;

const full = `# both nodes carry the same file
control uds:///var/run/hastctl
pidfile /var/run/hastd.pid
listen tcp4://0.0.0.0:8457
listen tcp6://[::]:8457
replication memsync
timeout 10
exec /usr/local/libexec/ha/hast-event
on alpha { listen 172.16.0.1 pidfile /tmp/p control /tmp/c }
resource disk1 {
  checksum crc32 compression lzf replication async metaflush off
  name data local ada1
  on alpha { remote tcp4://172.16.0.2 source tcp4://172.16.0.1 metaflush on }
  on beta { local /dev/zvol/tank/x name other remote none }
}
`;

function read(text: string): HastConf {
  const parsed = parseHastConf(text);
  if (!parsed.ok) throw new Error(`${parsed.fault.line}: ${parsed.fault.message}`);
  return parsed.conf;
}

function refusal(text: string): string {
  const parsed = parseHastConf(text);
  return parsed.ok ? 'taken' : `${parsed.fault.line}: ${parsed.fault.message}`;
}

describe('hast.conf', () => {
  it('is read as the guides write it', () => {
    expect(resourceOn(read(seed), 'disk1', ['hast2'])).toEqual({
      resource: 'disk1',
      line: 2,
      device: 'disk1',
      local: '/dev/ad1',
      remote: 'hast1',
      replication: null,
      exec: null,
    });
  });

  it('gives to each node what is written deepest', () => {
    const conf = read(full);
    expect(resourceOn(conf, 'disk1', ['alpha'])).toMatchObject({
      device: 'data',
      local: '/dev/ada1',
      remote: 'tcp4://172.16.0.2',
      replication: 'async',
      exec: '/usr/local/libexec/ha/hast-event',
    });
    expect(resourceOn(conf, 'disk1', ['beta'])).toMatchObject({
      device: 'other',
      local: '/dev/zvol/tank/x',
      remote: null,
    });
  });

  it('knows a host by its name, the first label of it, and its uuid', () => {
    const uuid = '4C4C4544-0042-3510-8052-B9C04F464431';
    expect(namesOfHost('hast1.freebsd.loc', uuid)).toEqual([
      'hast1.freebsd.loc',
      'hast1',
      uuid.toLowerCase(),
    ]);
    const conf = read(`resource a { on ${uuid} { local /dev/a remote none } }`);
    expect(resourceOn(conf, 'a', namesOfHost('x', uuid))).toMatchObject({local: '/dev/a'});
  });

  it('is taken as hastd takes it: the last of two counts, odd characters are nothing', () => {
    const conf = read(
      'timeout 5 timeout 7\r\non n1 { } on n1 { }\n' +
        'resource a { local = "/dev/a"; local /dev/b,\n' +
        ' on n1 { remote 10.0.0.1 name x } on n1.site { remote 10.0.0.2 }\n}\n# the end\n',
    );
    expect(conf.defaults.timeout).toBe(7);
    expect(resourceOn(conf, 'a', ['n1.site', 'n1'])).toMatchObject({
      line: 3,
      device: 'x',
      local: '/dev/b',
      remote: '10.0.0.2',
    });
    const hint = parseHastConf('# the end');
    expect(hint).toMatchObject({fault: {hint: naming('newline')}});
  });

  it('is not judged where it names hosts by numbers that nobody tells us', () => {
    for (const node of ['4C4C4544-0042-3510-8052-B9C04F464431', 'hostid2715270131']) {
      const conf = read(`resource a { on ${node} { local /dev/a remote none } }`);
      expect(resourceOn(conf, 'a', ['n1'])).toBeNull();
    }
  });

  it('says what is missing for this node', () => {
    const of = (text: string, name = 'a'): unknown => resourceOn(read(text), name, ['n1']);
    expect(of('resource a { on n2 { local /dev/a remote none } }')).toMatchSnapshot({line: 1});
    expect(of('\nresource a {\n on n1 { remote none } }')).toEqual({
      line: 3,
      message: 'resource a on n1 lacks the key "local"',
    });
    expect(of('resource a { local /dev/a on n1 { } }')).toMatchObject({
      message: 'resource a on n1 lacks the key "remote"',
    });
    expect(of(seed, 'disk2')).toMatchObject({hint: naming('disk1')});
  });
});

const refusals: readonly (readonly [string, string])[] = [
  ['resource', '1: expected the name of a resource, found the end of the file'],
  ['resource a', '1: expected "{", found the end of the file'],
  ['resource a {\n\n', '3: the file ends before the "{" in line 1 is closed'],
  ['resource 20 { }', '1: expected the name of a resource, found "20"'],
  ['resource source { }', '1: expected the name of a resource, found "source"'],
  ['resource a { }\nresource a { }', '2: resource "a" is defined twice'],
  ['timeout 0', '1: timeout must be a positive number of seconds, but is "0"'],
  ['timeout 10s', '1: timeout must be a positive number of seconds, but is "10s"'],
  ['replication sync', '1: replication must be one of fullsync, memsync, async, but is "sync"'],
  [
    'remote a',
    '1: remote is not allowed outside of all braces; write it in "on NODE { }" within a resource',
  ],
  [
    'resource a { on n { timeout 5 } }',
    '1: timeout is not allowed in "on NODE { }" within a resource; ' +
      'write it outside of all braces or in resource NAME { }',
  ],
  [
    'local /dev/x',
    '1: local is not allowed outside of all braces; ' +
      'write it in resource NAME { } or in "on NODE { }" within a resource',
  ],
  ['resource a { local /dev/a b }', '1: expected a key of hast.conf, found "b"'],
  ['resource a { }\n# the end', '2: expected a key of hast.conf, found "the"'],
  ['friends a b', '1: the key "friends" is not valid in hast.conf'],
  ['replicaton memsync', '1: expected a key of hast.conf, found "replicaton"'],
  ['resource a { }\n}', '2: expected a key of hast.conf, found "}"'],
  ['# c\nRESOURCE a { }', '2: expected a key of hast.conf, found "RESOURCE"'],
  ['resource a { local on }', '1: expected a value for local, found "on"'],
  ['exec', '1: expected a value for exec, found the end of the file'],
];

describe('a hast.conf that hastd refuses', () => {
  it.each(refusals)('%j', (text, expected) => {
    expect(refusal(text)).toBe(expected);
  });

  it('has a hint for a misspelt key and for the patch', () => {
    const hint = (text: string): unknown => {
      const parsed = parseHastConf(text);
      return parsed.ok ? null : parsed.fault.hint;
    };
    expect(hint('replicaton memsync')).toBe('Did you mean "replication"?');
    expect(hint('friends a')).toMatchSnapshot();
  });

  it('is never an exception, whatever it holds', () => {
    const words = ['resource', 'on', '{', '}', 'a', '7', 'local', '/dev/a', '\n', '#', '"', 'none'];
    const texts = fc.oneof(
      fc.string({maxLength: 60}),
      fc.array(fc.constantFrom(...words), {maxLength: 30}).map((list) => list.join(' ')),
    );
    fc.assert(
      fc.property(texts, (text) => {
        const parsed = parseHastConf(text);
        const lines = text.split('\n').length;
        return parsed.ok || (parsed.fault.line >= 1 && parsed.fault.line <= lines);
      }),
    );
  });

  it('is bounded', () => {
    expect(refusal('#'.repeat(300_000))).toContain('more than 262144 characters');
    const many = Array.from({length: 257}, (_, index) => `resource r${index} { }`).join('\n');
    expect(refusal(many)).toMatchSnapshot();
  });
});

/** Sections that OpenSVC accepts although they start nothing and copy nothing. */

import {describe, expect, it} from 'vitest';
import {accepted, readService} from './read.ts';

const head = '[DEFAULT]\nnodes = node1 node2\n';
const app = '[app#9]\nstart = /a\nstop = /b\ncheck = /c\n';

describe('an application with "check" alone', () => {
  it.each(['check = /opt/look', 'script = /opt/look\ncheck = true'])(
    'is probed, but does not count for its service: %j',
    (lines) => {
      const {service, codes} = readService(`${head}[app#1]\n${lines}\n${app}`);
      expect(service?.resources).toMatchObject([
        {rid: 'app#1', neutral: true, start: null, stop: null},
        {rid: 'app#9', neutral: false},
      ]);
      expect(codes).toEqual(['3 HA_CONF_IDLE_SECTION']);
    },
  );

  it('gets a flag if nothing else shows where the service runs', () => {
    const {resources} = accepted(`${head}[app#1]\ncheck = /opt/look\n`);
    expect(resources.map(({rid}) => rid)).toEqual(['fs#i0', 'app#1']);
  });

  it.each(['monitor = true', 'strat = /a', 'start@node2 = /a'])('is refused with %s', (line) => {
    const {service, codes} = readService(`${head}[app#1]\ncheck = /opt/look\n${line}\n${app}`);
    expect(service).toBeNull();
    expect(codes).toContain('3 HA_CONF_NO_START');
  });

  it('is an ordinary application if it inherits a start, as in version 0.1', () => {
    const {resources} = accepted(`${head}start = /a\n[app#1]\ncheck = /opt/look\n`);
    expect(resources).toMatchObject([{rid: 'app#1', neutral: false, start: ['/a']}]);
  });
});

describe('a copy by rsync without "target"', () => {
  const copy = '[sync#1]\nsrc = /srv/a/\ndst = /srv/a\n';
  const ridsOf = (text: string): readonly string[] => accepted(text).resources.map(({rid}) => rid);

  it('copies nothing, with a warning, and keeps the class of its service', () => {
    const {service, codes} = readService(`${head}${copy}${app}`);
    expect(service).toMatchObject({serviceClass: 'data', resources: [{rid: 'app#9'}]});
    expect(codes).toEqual(['3 HA_CONF_IDLE_SECTION']);
  });

  it('leaves a flag if the service has nothing else', () => {
    expect(ridsOf(`${head}${copy}`)).toEqual(['fs#i0']);
  });

  it('copies if it inherits the key', () => {
    expect(ridsOf(`${head}target = nodes\n${copy}${app}`)).toContain('sync#1');
  });

  it.each([
    ['web.env', ''],
    ['web.conf', 'targets = nodes\n'],
    ['web.conf', 'target@node2 = nodes\n'],
  ])('is refused in %s with %j', (name, line) => {
    const {service, codes} = readService(`${head}${copy}${line}${app}`, {name});
    expect(service).toBeNull();
    expect(codes).toContain('3 HA_CONF_MISSING_KEY');
  });
});

import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import type {ResourceConfig} from '../../src/config/types.ts';
import {createRegistry} from './all-drivers.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import type {Readiness} from '../../src/base/common/readiness.ts';
import {accept, parse, twoLinks} from '../config/support.ts';
import {appResource, contextFor, makeFolder, type Folder} from './scripts.ts';

const {driverFor} = createRegistry({node: nodeName('node1')});
let folder: Folder;

beforeEach(async () => {
  folder = await makeFolder();
});
afterEach(() => folder.remove());

async function keeping(text: string, copy = true): Promise<ResourceConfig> {
  const argv = [await folder.script('copy', text)];
  const commands = {start: argv, check: argv, readyCommand: argv};
  return appResource({...commands, ...(copy && {keepsCopy: true})});
}

async function ready(text: string): Promise<Readiness> {
  const app = await keeping(text);
  return driverFor(app).ready(app, {...contextFor(app), isElsewhere: true});
}

describe('a script that keeps copies', () => {
  test.each([
    ['echo copy: others=whole', {shared: true}],
    ['echo copy: others=whole; exit 3', {}],
    ['echo copy: others=whole; echo copy: others=behind; echo done', {behind: true}],
    ['echo copy: others=fine', {behind: true}],
    ['echo others=whole', {}],
  ])('tells of the others by "%s"', async (text, expected) => {
    const app = await keeping(text);
    const {shared, behind} = await driverFor(app).probe(app, contextFor(app));
    expect({shared, behind}).toEqual(expected);
  });

  test.each([
    [{}, true, '/'],
    [{alone: true}, true, '1/'],
    [{gone: [nodeName('node2')], forced: true}, true, '1/1'],
    [{alone: true, forced: true}, false, '/'],
  ])('is told of %o with copy = %s', async (grounds, copy, expected) => {
    const app = await keeping('echo "$HA_ALONE/$HA_FORCE"', copy);
    const context = contextFor(app, grounds);
    await driverFor(app).start(app, context);
    expect(context.lines).toContain(`output: ${expected}`);
  });

  test('tells the origin of its own copy', async () => {
    expect(await ready('echo copy: writer=node2 whole=yes lacks=1100000000; exit 2')).toEqual({
      word: 'behind',
      detail: expect.stringContaining('1.1 GB'),
      copy: {writer: 'node2', isWhole: true, lacks: {bytes: 1_100_000_000}},
    });
  });

  test.each([
    ['whole=yes lacks=0', 0, 'ready'],
    ['whole=yes lacks=0', 1, 'not-ready'],
    ['whole=yes lacks=1', 0, 'behind'],
    ['whole=no', 0, 'behind'],
    ['whole=yes lacks=0 diverged=yes', 0, 'not-ready'],
    ['writer=node2', 0, 'unknown'],
    ['whole=yes lacks=-1', 0, 'unknown'],
    ['colour=red', 1, 'not-ready'],
  ])('with "%s" and exit code %i is %s', async (fields, code, word) => {
    expect((await ready(`echo copy: ${fields}; exit ${code}`)).word).toBe(word);
  });

  test('needs a check', () => {
    const files = (more: string): Record<string, string> => ({
      'cluster.conf': twoLinks,
      'db.conf': `[DEFAULT]\nnodes = node1 node2\n[app#1]\nstart = /a\ncopy = yes\n${more}`,
    });
    expect(parse(files('')).findings.map(({code}) => code)).toContain('HA_CONF_MISSING_KEY');
    expect(accept(files('check = /c\n')).services[0]!.resources).toMatchObject([{keepsCopy: true}]);
  });
});

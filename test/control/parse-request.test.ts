import fc from 'fast-check';
import {describe, expect, test} from 'vitest';
import {parseRequest} from '../../src/operator/control/parse-request.ts';
import {naming} from '../naming.ts';

const base = {v: 1, id: 7, node: null, actor: 'root@pts/1'};
const freeze = {by: '', why: 'disk swap', since: '', untilMs: 7_200_000, until: null};

const run = {begunMs: 5, endedMs: null, ok: null, detail: 'begun'};

const parse = (value: unknown) => parseRequest(JSON.stringify(value));
const message = (value: unknown): string => {
  const parsed = parse(value);
  return parsed.ok ? 'no error' : parsed.error.message;
};

describe('a request', () => {
  test.each<[string, object]>([
    ['view', {...base, op: 'view'}],
    ['of another node', {...base, op: 'view', node: 'node2'}],
    ['view of one service', {...base, op: 'view', about: 'web'}],
    ['view of one service with all alarms', {...base, op: 'view', about: 'web', allAlarms: true}],
    ['view without the parts of services', {...base, op: 'view', about: null}],
    ['hello', {...base, op: 'hello'}],
    ['an answer to whether it is still wanted', {...base, op: 'still-asked', request: 7}],
    ['reload', {...base, op: 'reload'}],
    ['alert-notes', {...base, op: 'alert-notes', notes: ['problem 5 id-1 alert#1 DOWN web']}],
    [
      'patch',
      {
        ...base,
        op: 'patch',
        action: 'start',
        order: {command: 'true', reboot: true, commandMs: 1, readyMs: 1},
      },
    ],
    ['patch-record', {...base, op: 'patch-record', patch: null, waiting: ''}],
    ['drill', {...base, op: 'drill', fault: 'cut', medium: 'hb#1', forMs: 30_000}],
    ['drill-notice', {...base, op: 'drill-notice', forMs: 30_000}],
    ['hint', {...base, op: 'hint', hint: {source: 'hast', words: ['split-brain', 'disk1']}}],
    ['fence-copy', {...base, op: 'fence-copy', disk: 'r0', peers: ['node2']}],
    ['outdate-copy', {...base, op: 'outdate-copy', disk: 'r0'}],
    ['run-task', {...base, op: 'run-task', service: 'web', rid: 'task#1'}],
    ['task-ran', {...base, op: 'task-ran', service: 'web', rid: 'task#1', run}],
    [
      'sync',
      {...base, op: 'sync', service: 'web', verb: 'nodes', rid: null, force: true, dryRun: false},
    ],
    ['postsync', {...base, op: 'postsync', service: 'web'}],
    ['copy-ready', {...base, op: 'copy-ready', service: 'web', rid: 'sync#1'}],
    ['copy-done', {...base, op: 'copy-done', service: 'web', rid: 'sync#1', ageMs: 60_000}],
    ['copy-lags', {...base, op: 'copy-lags', service: null}],
    ['revoked-tokens', {...base, op: 'revoked-tokens', revoke: {name: 'a', atMs: 2e12, by: 'n1'}}],
    ['hardware', {...base, op: 'hardware'}],
    ['agent-news', {...base, op: 'agent-news', service: 'web', rid: 'ocf#1', lines: ['a']}],
    ['storage-ids', {...base, op: 'storage-ids', service: 'web'}],
    ['stored-data', {...base, op: 'stored-data', service: 'db', rid: 'app#1'}],
    ['hand-back', {...base, op: 'hand-back', service: 'db', dryRun: true}],
    ['hand-over', {...base, op: 'hand-over', service: 'db', step: 'look'}],
    ['processes', {...base, op: 'processes', service: 'web'}],
    ['connections', {...base, op: 'connections'}],
    ['ssh-keys', {...base, op: 'ssh-keys'}],
    ['ready-checks', {...base, op: 'ready-checks', services: ['web', 'db']}],
    ['view with checks', {...base, op: 'view', about: 'web', withChecks: true}],
    ['log-part', {...base, op: 'log-part', service: 'web', after: null, waitMs: 1_000}],
    ['config-sums', {...base, op: 'config-sums', seen: 'ab'}],
    ['config-entries', {...base, op: 'config-entries', service: 'web'}],
    ['config-entries of the cluster', {...base, op: 'config-entries', service: null}],
    ['events', {...base, op: 'events', service: 'web', sinceSeq: 4, limit: 10, follow: true}],
    ['plan', {...base, op: 'plan', command: {verb: 'start', service: 'web'}}],
    [
      'plan after a move',
      {...base, op: 'plan', command: {verb: 'start', service: 'web'}, handed: ['db', 'web']},
    ],
    [
      'plan of a part',
      {
        ...base,
        op: 'plan',
        command: {
          verb: 'start',
          service: 'web',
          select: {rid: 'fs#1', tags: null, subset: null, upto: 'app', downto: null},
        },
      },
    ],
    ...[
      {verb: 'stop', service: 'web'},
      {verb: 'stop', service: 'web', force: true},
      {verb: 'restart', service: 'p26.opensvc.com'},
      {verb: 'switch', service: 'web', to: null},
      {verb: 'switch', service: 'web', to: 'node2'},
      {verb: 'takeover', service: 'web'},
      {verb: 'freeze', scope: {kind: 'service', service: 'web'}, freeze},
      {verb: 'freeze', scope: {kind: 'cluster'}, freeze: {...freeze, untilMs: null}},
      {verb: 'unfreeze', scope: {kind: 'node'}},
      {verb: 'freeze-stop', service: 'web', freeze},
      {verb: 'freeze-start', service: 'web', freeze},
      {verb: 'clear', service: 'web', confirmStopped: true},
      {verb: 'declare', service: 'web', running: false},
      {verb: 'drain', freeze},
      {verb: 'undrain'},
      {verb: 'confirm-dead', node: 'node2'},
      {verb: 'probe', service: 'web'},
      {verb: 'shutdown', keep: true, keepMs: 600_000},
    ].map((command): [string, object] => [
      `${command.verb} ${JSON.stringify(command)}`,
      {...base, op: 'command', command, wait: true},
    ]),
  ])('%s is taken as it is', (_name, request) => {
    expect(parse(request)).toEqual({ok: true, value: request});
  });

  test.each<[string, unknown, string]>([
    ['a number', 5, 'request: expected an object, found 5'],
    ['a list', [], 'request: expected an object, found a list'],
    [
      'another version',
      {...base, v: 2, op: 'view'},
      'unsupported protocol version: 2 (the daemon uses 1)',
    ],
    ['no version', {op: 'view'}, 'unsupported protocol version: none (the daemon uses 1)'],
    [
      'an unknown operation',
      {...base, op: 'reboot'},
      'request: op: expected one of view, plan, command, events, run-task, task-ran, ' +
        'sync, trial, postsync, copy-ready, copy-folder, copy-done, copy-lags, node-news, ' +
        'config-sums, config-entries, log-part, ready-checks, ssh-keys, ' +
        'fence-copy, outdate-copy, hint, drill, drill-notice, ' +
        'alert-notes, revoked-tokens, apply, apply-edits, config-history, config-diff, ' +
        'files-state, ' +
        'files-history, files-contents, files-step, patch, patch-record, reload, processes, ' +
        'storage-ids, stored-data, hand-back, hand-over, agent-news, connections, hardware, ' +
        'still-asked, forget, hello, found "reboot"',
    ],
    ['an unknown field', {...base, op: 'view', x: 1}, 'request: "x" is not a known field'],
    [
      'a path as a node',
      {...base, op: 'view', node: '../etc'},
      'request: node: expected a name, found "../etc"',
    ],
    [
      'no node',
      {v: 1, id: 1, actor: '', op: 'view'},
      'request: node: expected a name, found nothing',
    ],
    [
      'an escape sequence as the actor',
      {...base, actor: '\u001b[2J', op: 'view'},
      'request: actor: expected a text of at most 200 characters without control characters, ' +
        'found "\\u001b[2J"',
    ],
    [
      'a broken id',
      {...base, id: 1.5, op: 'view'},
      'request: id: expected a whole number from 0 to 9007199254740991, found 1.5',
    ],
    [
      'an unknown verb',
      {...base, op: 'plan', command: {verb: 'explode'}},
      'request.command: verb: expected one of start, stop, restart, switch, takeover, freeze, ' +
        'unfreeze, freeze-stop, freeze-start, clear, declare, drain, undrain, confirm-dead, ' +
        'fence, reset-medium, probe, shutdown, found "explode"',
    ],
    [
      'a field of another verb',
      {...base, op: 'plan', command: {verb: 'start', service: 'web', to: 'node2'}},
      'request.command: "to" is not a known field',
    ],
    [
      'a freeze of a year of years',
      {
        ...base,
        op: 'command',
        wait: true,
        command: {verb: 'drain', freeze: {...freeze, untilMs: 1e15}},
      },
      'request.command.freeze: untilMs: expected a whole number from 0 to 315360000000, ' +
        'found 1000000000000000',
    ],
    [
      'a scope without its service',
      {...base, op: 'plan', command: {verb: 'unfreeze', scope: {kind: 'service'}}},
      'request.command.scope: service: expected a name, found nothing',
    ],
  ])('with %s is refused with a sentence', (_name, request, expected) => {
    expect(message(request)).toBe(expected);
  });

  test('that is no JSON is refused with its beginning', () => {
    expect(parseRequest('GET / HTTP/1.1')).toMatchObject({
      ok: false,
      error: {message: naming('JSON', '"GET / HTTP/1.1"')},
    });
  });

  test('cannot reach the prototype of anything', () => {
    const line = '{"v":1,"id":1,"node":null,"actor":"","op":"view","__proto__":{"op":"reload"}}';
    expect(parseRequest(line)).toMatchObject({
      ok: false,
      error: {message: naming('"__proto__"', 'field')},
    });
    expect(message({...base, op: 'constructor'})).toEqual(
      naming('op: ', 'view, plan', '"constructor"'),
    );
    expect(message(JSON.parse('{"v":1,"__proto__":{"id":1,"op":"view"}}'))).toContain('expected');
  });

  test('that is nested as deeply as a line has room for is refused', () => {
    const deep = `${'['.repeat(30_000)}${']'.repeat(30_000)}`;
    for (const line of [`{"v":${deep}}`, `{"v":1,"op":${deep}}`, `{"v":1,"x":${deep}}`]) {
      expect(parseRequest(line)).toMatchObject({ok: false});
    }
  });

  test('of any shape never throws', () => {
    fc.assert(
      fc.property(fc.json(), (line) => {
        expect(typeof parseRequest(line).ok).toBe('boolean');
      }),
    );
    fc.assert(
      fc.property(
        fc.object({key: fc.constantFrom('v', 'op', 'command', 'verb', 'id')}),
        (value) => {
          expect(typeof parse({...base, ...value}).ok).toBe('boolean');
        },
      ),
    );
  });
});

/** Slips at the doors of the daemon: control socket, channel between nodes, keys, lock, files. */

import type {Defect} from '../defect.ts';

const socket = {test: 'test/control/io/unix-server.test.ts'};
const channel = {test: 'test/control/io/peer-channel.test.ts'};
const key = {test: 'test/heartbeat/io/key-file.test.ts'};

export const requests: readonly Defect[] = [
  {
    name: 'every user may talk to the daemon',
    file: 'operator/control/io/unix-server.ts',
    find: 'await chmod(path, 0o600);',
    replace: 'await chmod(path, 0o666);',
    by: socket,
  },
  {
    name: 'the socket of a living daemon is taken away',
    file: 'operator/control/io/unix-server.ts',
    find: 'if (await answers(path)) return busy(path);\n    if (!(await removeStale(path)))',
    replace: 'await unlink(path);\n    if (!(await removeStale(path)))',
    by: socket,
  },
  {
    name: 'a byte now and then keeps a connection for ever',
    file: 'operator/control/io/session.ts',
    find: 'if (fresh && this.#lineTimer !== null) {',
    replace: 'if (this.#lineTimer !== null) {',
    by: socket,
  },
  {
    name: 'a client that reads nothing is waited for without a limit',
    file: 'operator/control/io/session.ts',
    find: 'if (queued > this.#limits.queueBytesMax || crowded) this.#stream.destroy();',
    replace: 'if (crowded) this.#stream.destroy();',
    by: socket,
  },
  {
    name: 'who is no member is let in with the key',
    file: 'operator/control/io/peer-server.ts',
    find: ' || !options.isMember(claimed.node)',
    replace: '',
    by: channel,
  },
  {
    name: 'a node that was taken out keeps its connection',
    file: 'operator/control/io/peer-server.ts',
    find: "if (keyFor(identities.get(socket) ?? '', options) === null) socket.destroy();",
    replace: "keyFor(identities.get(socket) ?? '', options);",
    by: channel,
  },
  {
    name: 'a key that others can read is used',
    file: 'base/host/key-file.ts',
    find: 'if ((mode & 0o077) !== 0) {',
    replace: 'if ((mode & 0o007) !== 0) {',
    by: key,
  },
  {
    name: 'a link stands in for the key',
    file: 'base/host/key-file.ts',
    find: 'constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK',
    replace: 'constants.O_RDONLY | constants.O_NONBLOCK',
    by: key,
  },
  {
    name: 'the new key does not sign after a change',
    file: 'heartbeat/io/hmac-auth.ts',
    find: 'this.#keys = keys.map(',
    replace: 'this.#keys = keys.toReversed().map(',
    by: {test: 'test/heartbeat/io/hmac-auth.test.ts'},
  },
  {
    name: 'one part that can not be closed keeps the others from their end',
    file: 'daemon/process/in-turn.ts',
    find: 'for (const [what, step] of Object.entries(steps)) {\n    await settled(',
    replace:
      'for (const [what, step] of Object.entries(steps)) {\n    await step();\n    await settled(',
    by: {test: 'test/daemon/process/in-turn.test.ts'},
  },
  {
    name: 'a call of a fence device that throws counts as a proof',
    file: 'drivers/fence/fence.ts',
    find: '(detail) => ({off: false, detail}),',
    replace: '(detail) => ({off: true, detail}),',
    by: {test: 'test/daemon/node/fencer.test.ts', title: 'a level that throws'},
  },
  {
    name: 'a daily job runs again after each restart',
    file: 'failover/io/scheduler.ts',
    find: 'const begunMs = history.lastOf(id)?.begunMs ?? null;',
    replace:
      'const begunMs = this.#running.has(id) ? (history.lastOf(id)?.begunMs ?? null) : null;',
    by: {test: 'test/failover/io/scheduler.test.ts'},
  },
  {
    name: 'the comment behind a value belongs to the value',
    file: 'config/read/ini.ts',
    find: 'const content = stripComment(whole);',
    replace: 'const content = whole;',
    by: {test: 'test/config/ini.test.ts'},
  },
  {
    name: 'an answer that fills more than a line goes out in one',
    file: 'operator/control/io/session.ts',
    find: 'while (bytes <= lineBytesMax) {',
    replace: 'while (bytes <= 2 * lineBytesMax) {',
    by: {test: 'test/control/io/unix-server.test.ts', title: 'in parts where a line'},
  },
  {
    name: 'a reload keeps what a service file said before it was changed',
    file: 'config/service/unchanged-service.ts',
    find: 'former?.text === text && former.around === around',
    replace: 'former?.around === around',
    by: {test: 'test/config/unchanged-service.test.ts', title: 'its text'},
  },
];

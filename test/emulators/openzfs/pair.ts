/**
 * Two hosts with an OpenZFS each and a way by ssh from the first to the second. Each call of `zfs`
 * or `ssh` by the product is a process, which asks this one; so a test sees what the pools hold,
 * and cuts the way at whichever command it likes. The second host runs what `ha dr serve` lets
 * through, and nothing else.
 */

import {createServer, type Server, type Socket} from 'node:net';
import {parseWords, refusalOf} from '../../../src/drivers/copy/zfs/rules/permit.ts';
import type {Folder} from '../../drivers/scripts.ts';
import type {Said} from './dataset.ts';
import {OpenZfsHost} from './host.ts';

/**
 * Its name and words, then its input where it reads any; exit code and length of the complaints
 * come back first. No module is loaded: that would take longer than all else.
 */
const clientOf = (path: string, name: string): string => `#!/usr/bin/perl
socket(S, 1, 1, 0) && connect(S, pack('S a*', 1, '${path}')) or die "$!";
my $words = join("\\0", '${name}', @ARGV);
syswrite(S, length($words) . "\\n$words");
if ($words =~ /zfs[\\0 ]receive(?!.* -A )/s) { syswrite(S, $_) while sysread(STDIN, $_, 65536) }
shutdown(S, 1);
my $code = int(<S> // 255);
read(S, my $said, int(<S> // 0));
syswrite(STDERR, $said);
syswrite(STDOUT, $_) while read(S, $_, 65536);
exit $code;
`;

/**
 * How the way breaks at a command: before it came there, with its answer, or in the middle of what
 * it reads. `death`: of the first host, whose own commands count too.
 */
export type Cut = 'before' | 'after' | 'amid' | 'death';

const refused = 'ssh: connect to host node2 port 22: Connection refused\n';
const dropped = 'client_loop: send disconnect: Broken pipe\n';

const reply = ({code, out, err}: Said): string => `${code}\n${err.length}\n${err}${out}`;

export class OpenZfsPair {
  readonly node1 = new OpenZfsHost();
  readonly node2 = new OpenZfsHost();
  /** Who the product is on the second host. */
  user = 'root';
  /** Datasets that its key opens there. */
  readonly served: string[] = [];
  /** `node1: zfs ...` in order. */
  readonly calls: string[] = [];
  /** All ends at the command with this number, from 0, and stays so. */
  cut: {readonly at: number; readonly how: Cut} | null = null;
  /** Called before each command of a host: what somebody else does at that moment. */
  meanwhile: (call: string) => void = () => undefined;
  /** `zfs` and `ssh` of the first host; `far-zfs`: for root on the second one. */
  programs: Readonly<Record<string, string>> = {};
  #farCount = 0;
  #count = 0;
  readonly #server: Server;
  readonly #masters = new Set<Socket>();

  private constructor() {
    this.#server = createServer({allowHalfOpen: true}, (socket) => {
      const parts: Buffer[] = [];
      socket.on('error', () => socket.destroy());
      socket.on('data', (part) => parts.push(part));
      socket.on('end', () => this.#take(socket, Buffer.concat(parts).toString('latin1')));
    });
  }

  static async start(folder: Folder): Promise<OpenZfsPair> {
    const pair = new OpenZfsPair();
    const socket = `${folder.path}/zfs.sock`;
    await new Promise<void>((resolve) => pair.#server.listen(socket, resolve));
    const made = ['zfs', 'ssh', 'far-zfs'].map(async (name) => {
      return [name, await folder.file(name, clientOf(socket, name), 0o755)] as const;
    });
    pair.programs = Object.fromEntries(await Promise.all(made));
    return pair;
  }

  /** All is well again, and commands are counted anew. */
  mend(): void {
    this.#farCount = 0;
    this.#count = 0;
    this.cut = null;
  }

  async end(): Promise<void> {
    for (const socket of this.#masters) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #take(socket: Socket, text: string): void {
    const head = text.slice(0, text.indexOf('\n'));
    const from = head.length + 1;
    const words = text.slice(from, from + Number(head)).split('\0');
    const input = text.slice(from + Number(head));
    // The shared connection: it stays until it is ended.
    if (words[0] === 'ssh' && words.includes('-M')) return void this.#masters.add(socket);
    if (words[0] === 'far-zfs') return void socket.end(reply(this.node2.run(words, {input})));
    const isDead = this.cut?.how === 'death' && this.#count >= this.cut.at;
    this.#count += 1;
    const run = (): Said =>
      words[0] === 'ssh' ? this.#far(words, input) : this.#here(words, input);
    socket.end(reply(isDead ? {code: 1, out: '', err: 'it is off\n'} : run()));
  }

  #here(words: readonly string[], input: string): Said {
    this.#note(`node1: ${words.join(' ')}`);
    return this.node1.run(words, {input});
  }

  #far(argv: readonly string[], input: string): Said {
    const number = this.#farCount;
    this.#farCount += 1;
    const {at, how} =
      this.cut === null || this.cut.how === 'death'
        ? {at: Number.POSITIVE_INFINITY, how: 'before'}
        : this.cut;
    const isFirst = number === at;
    if (number > at || (isFirst && how === 'before')) return {code: 255, out: '', err: refused};
    const line = argv.at(-1)!;
    this.#note(`node2: ${line}`);
    const part = isFirst && how === 'amid' ? input.slice(0, -2) : input;
    const said = this.#serve(line, part);
    return isFirst ? {code: 255, out: '', err: dropped} : said;
  }

  #serve(line: string, input: string): Said {
    const words = parseWords(line);
    const refusal = words === null ? 'no words' : refusalOf(words, this.served);
    if (refusal !== null) return {code: 77, out: '', err: `ha: refused: ${refusal}: ${line}\n`};
    return this.node2.run(words!, {user: this.user, input});
  }

  #note(call: string): void {
    this.calls.push(call);
    this.meanwhile(call);
  }
}

/** Finds and removes an address with ip(8) or ifconfig(8): without rtnetlink or koffi. */

import {spawn, spawnSync} from 'node:child_process';
import {writeFileSync} from 'node:fs';
import {parseAddress, sameAddress, type IpAddress} from '../common/ip-address.ts';
import {listBytesMax} from '../common/limits.ts';
import {fixedPath} from './fixed-path.ts';
import {system} from '../os/system.ts';
import {switchOf} from '../os/linux/network-files.ts';

const options = {env: {PATH: fixedPath}, timeout: 400, killSignal: 'SIGKILL'} as const;
const usesIfconfig = system.network.listCommand[0] === 'ifconfig';

/** Begins the removal, and does not wait. */
export function removeByProgram(address: IpAddress): void {
  const {family, text} = address;
  if (usesIfconfig) {
    for (const device of devicesIn(printed('ifconfig', ['-a']), address)) {
      const [program = '', ...words] = system.network.deleteCommand({
        address,
        prefix: 'PREFIX',
        device,
      });
      begin(program, words);
    }
    return;
  }
  try {
    // Otherwise Linux removes the other addresses of a network together with the first one.
    if (family === 4) writeFileSync(switchOf('all'), '1');
  } catch {
    // The address must go all the same, because another node is about to take it.
  }
  begin('ip', ['addr', 'flush', 'to', text]);
}

/** Throws if the program fails. */
export function isListedByProgram(address: IpAddress): boolean {
  return usesIfconfig
    ? devicesIn(printed('ifconfig', ['-a']), address).length > 0
    : printed('ip', ['-o', 'addr', 'show', 'to', address.text]).trim() !== '';
}

/** The interfaces that have the address, according to the output of `ifconfig -a`. */
export function devicesIn(text: string, address: IpAddress): readonly string[] {
  const hasIt = (block: string): boolean =>
    [...block.matchAll(/^\s+inet6? ([\da-f.:]+)/gm)].some(([, written = '']) => {
      const found = parseAddress(written);
      return found !== null && sameAddress(found, address);
    });
  const blocks = text.split(/^(?=\S)/m).filter(hasIt);
  return blocks.map((block) => block.slice(0, block.indexOf(':')));
}

function begin(program: string, words: readonly string[]): void {
  spawn(program, words, {...options, stdio: 'ignore'}).on('error', () => undefined);
}

function printed(program: string, words: readonly string[]): string {
  const ended = spawnSync(program, words, {...options, encoding: 'utf8', maxBuffer: listBytesMax});
  if (ended.status !== 0) throw new Error(`${program} can not list the addresses`);
  return ended.stdout;
}

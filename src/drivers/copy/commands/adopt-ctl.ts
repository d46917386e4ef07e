/** Reads the disks of a ctl.conf(5), the configuration of FreeBSD's ctld. */

import {AdoptFault, type Tell, type ServedDisk} from './adopt-text.ts';

/** A statement: its words, and the statements in its braces. */
interface Clause {
  readonly words: string[];
  readonly line: number;
  readonly inner: Clause[];
}

/** Returns a section for each disk in the file. Null if the text is not a ctl.conf. */
export function disksOfCtl(text: string, tell: Tell): readonly ServedDisk[] | null {
  if (!/^\s*target\s+[^\s{]+\s*\{/m.test(text)) return null;
  const all = clausesOf(text);
  return all
    .filter(({words}) => words[0] === 'target')
    .flatMap((target) => {
      const [, iqn = ''] = target.words;
      const access = accessOf(target, all, tell);
      const groups = allOf(target, 'portal-group').filter((name) => name !== 'default');
      return target.inner
        .filter(({words}) => words[0] === 'lun')
        .flatMap((lun) => {
          const disk = diskOf(lun, all, tell);
          if (disk === null) return [];
          return [{server: 'ctld', iqn, ...disk, portals: groups.join(' '), ...access}];
        });
    });
}

function clausesOf(text: string): readonly Clause[] {
  const top: Clause = {words: [], line: 0, inner: []};
  const stack = [top];
  let line = 1;
  let isOpen = false;
  for (const [token, quoted] of text.matchAll(/#.*|"([^"\n]*)"|[{};\n]|[^\s"{};#]+|"/g)) {
    const inside = stack.at(-1)!;
    if (token === '"') throw new AdoptFault(line, 'a string on this line has no closing quote');
    if (token === '{') {
      const last = inside.inner.at(-1);
      if (last === undefined) throw new AdoptFault(line, 'a keyword is missing before "{"');
      stack.push(last);
    } else if (token === '}') {
      if (stack.length === 1) throw new AdoptFault(line, 'this } has no matching {');
      stack.pop();
    } else if (!/^[#;\n]/.test(token)) {
      const word = quoted ?? token;
      if (isOpen) inside.inner.at(-1)!.words.push(word);
      else inside.inner.push({words: [word], line, inner: []});
    }
    isOpen = !/^[#{};\n]/.test(token);
    if (token === '\n') line += 1;
  }
  if (stack.length > 1) {
    throw new AdoptFault(stack.at(-1)!.line, 'this block has no closing }');
  }
  return top.inner;
}

const allOf = ({inner}: Clause, key: string): readonly string[] =>
  inner.filter(({words}) => words[0] === key).map(({words}) => words[1] ?? '');

/**
 * Converts a target's access rules to options of a share: the allowed clients and the CHAP login.
 */
function accessOf(target: Clause, all: readonly Clause[], tell: Tell): ServedDisk {
  const clause = target.inner.find(({words}) => words[0] === 'auth-group');
  const name = clause?.words[1];
  if (name === 'no-authentication') return {clients: 'ALL'};
  const isGroup = ({words}: Clause): boolean => words[0] === 'auth-group' && words[1] === name;
  const group = clause === undefined ? target : all.find(isGroup);
  if (group === undefined && name !== 'no-access' && name !== 'default') {
    const message = `the auth-group "${name}" is not defined in this file`;
    throw new AdoptFault(clause!.line, message);
  }
  const proofs = group?.inner.filter(({words}) => /^chap(?:-mutual)?$/.test(words[0]!)) ?? [];
  const clients = group === undefined ? [] : clientsOf(group);
  const isOpen =
    proofs.length > 0 || (group !== undefined && allOf(group, 'auth-type')[0] === 'none');
  if (clients.length === 0 && !isOpen) {
    tell(
      target.line,
      'this target does not allow any client to log in. ' +
        'In its [share#N] section, list the allowed clients in the key "clients"',
    );
    return {};
  }
  const [proof, ...others] = proofs;
  if (others.length > 0)
    tell(
      others[0]!.line,
      'this CHAP user is ignored, because ha supports only one CHAP user per disk',
    );
  if (proof?.words[0] === 'chap-mutual') {
    tell(proof.line, 'mutual CHAP is not supported: disable it in the clients');
  }
  const file = `/etc/ha/chap.${target.words[1]!.replace(/^.*:/, '')}`;
  return {
    clients: clients.join(' ') || 'ALL',
    ...(proof === undefined ? {} : {chap_user: proof.words[1] ?? '', chap_file: file}),
  };
}

const clientsOf = (group: Clause): readonly string[] => [
  ...allOf(group, 'initiator-name'),
  ...allOf(group, 'initiator-portal'),
];

/** Returns the section for one disk. Null if ha can not serve this disk. */
function diskOf(clause: Clause, all: readonly Clause[], tell: Tell): ServedDisk | null {
  const [, lun = '', name] = clause.words;
  const isNamed = ({words}: Clause): boolean => words[0] === 'lun' && words[1] === name;
  const disk = name === undefined ? clause : all.find(isNamed);
  if (disk === undefined) {
    throw new AdoptFault(clause.line, `the lun "${name}" is not defined in this file`);
  }
  const [dev] = allOf(disk, 'path');
  if (dev === undefined) {
    tell(disk.line, 'this disk has no "path" setting, so no [share#N] section is made for it');
    return null;
  }
  const option = (key: string): string | undefined =>
    disk.inner.find(({words}) => words[0] === 'option' && words[1] === key)?.words[2];
  const [naa, serial] = [option('naa'), allOf(disk, 'serial')[0]];
  if (naa === undefined) {
    tell(
      disk.line,
      'this disk has no "option naa", so ha cannot keep its identifier, ' +
        'and clients will see it as a new disk',
    );
  }
  if (serial === undefined) {
    tell(
      disk.line,
      'this file does not give the disk\'s serial number: look it up with "ctladm devlist", ' +
        'and add it to the [share#N] section as the key "serial"',
    );
  }
  return {
    dev,
    lun,
    naa: (naa ?? '').replace(/^0x/i, '').toLowerCase(),
    serial: serial ?? '',
    vendor: option('vendor') ?? 'FREEBSD',
    product: option('product') ?? 'CTLDISK',
  };
}

import {system} from '../../os/system.ts';

/** The folder with the resource agents. Packages of FreeBSD install them below /usr/local. */
export const ocfRoot = system.name === 'freebsd' ? '/usr/local/lib/ocf' : '/usr/lib/ocf';

/** `[disk#N]` with `type = crypt`: a device encrypted with LUKS. */

import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import {deviceName} from '../../../config/language/exposed.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import {reportMissing} from '../../../config/resources/missing-key.ts';
import {reservedKeys, withReservation} from '../scsireserv/type.ts';
import type {Values} from '../../../config/resources/values.ts';

export interface CryptResource extends ResourceBase {
  readonly type: 'disk.crypt';
  /** The encrypted device or image file. */
  readonly device: string;
  /** The name of the decrypted device in /dev/mapper. */
  readonly name: string;
  /** File whose whole content is the passphrase or key. */
  readonly keyFile: string;
}

const note = {type: 'text', fallback: '-', fate: 'unused'} as const;

const cryptKeys = {
  type: {type: 'choice', choices: ['crypt'], fallback: '-'},
  dev: {type: 'path', fallback: '-', scoped: true},
  name: {type: 'word', fallback: '`SERVICE.disk.N`', ownOnly: true},
  key_file: {type: 'path', fallback: '-', scoped: true},
  manage_passphrase: note,
  label: note,
  formatlabel: note,
  secret: {...note, fate: 'refused'},
  ...reservedKeys,
} as const satisfies KeyTable;

export const cryptKind = defineKind<CryptResource, typeof cryptKeys>({
  type: 'disk.crypt',
  sections: [{section: 'disk', types: ['crypt']}],
  holdsData: true,
  keys: cryptKeys,
  read: readCrypt,
  needs: ({keyFile}) => ({programs: ['cryptsetup'], secrets: [keyFile]}),
  digest: ({name}) => [name],
});

/**
 * Valid names for the device-mapper. They contain no slash, because the name becomes a file name
 * below /dev/mapper.
 */
const namePattern = /^[A-Za-z0-9_.][A-Za-z0-9_.#:+-]{0,100}$/;

function readCrypt(
  values: Values<typeof cryptKeys & typeof commonKeys>,
  base: ResourceBase,
  options: ReadOptions,
): ResourceDraft<CryptResource> | null {
  const [device, keyFile] = [values.get('dev'), values.get('key_file')];
  if (device === null) reportMissing(values, 'dev', '/dev/disk/by-id/NAME', options);
  if (keyFile === null) reportMissing(values, 'key_file', '/etc/ha/web.key', options);
  if (device === null || keyFile === null) return null;
  const name = values.get('name') ?? deviceName(options.service, values.name);
  if (!namePattern.test(name) || name === '.' || name === '..' || name === 'control') {
    const message = `${quote(name)} is not a valid name for a device in /dev/mapper`;
    options.report('HA_CONF_BAD_VALUE', values.placeOf('name'), message);
    return null;
  }
  const resource: CryptResource = {...base, type: 'disk.crypt', device, name, keyFile};
  return withReservation({resource, startOrder: null, stopOrder: null}, values, options);
}

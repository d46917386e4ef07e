/** `[disk#N]` with `type = crypt`: a device encrypted with LUKS. */

import {quote} from '../../../config/findings/findings.ts';
import {deviceName} from '../../../config/language/exposed.ts';
import {defineType, type Resource, type ResourceKind} from '../../../config/declare/kind.ts';
import {reservable} from '../scsireserv/type.ts';
import {key} from '../../../config/read/key.ts';

const note = {type: 'text', fate: 'unused'} as const;

const keys = {
  dev: key.path('The encrypted device or image file.', {
    required: '/dev/disk/by-id/NAME',
    scoped: true,
    field: 'device',
  }),
  name: key.word('The name of the decrypted device in `/dev/mapper`.', {
    otherwise: '`SERVICE.disk.N`',
    ownOnly: true,
    agree: true,
  }),
  key_file: key.path(
    'The file that contains the passphrase or key. It must have mode 0600. Every byte is part ' +
      'of the key, including a trailing newline.',
    {required: '/etc/ha/web.key', scoped: true},
  ),
  manage_passphrase: note,
  label: note,
  formatlabel: note,
  secret: {...note, fate: 'refused'},
} as const;

export type CryptResource = Resource<'disk.crypt', typeof keys> & {readonly name: string};

export const cryptKind: ResourceKind<CryptResource> = defineType({
  type: 'disk.crypt',
  holdsData: true,
  keys,
  addition: reservable,
  read(settings, {service, values, refuse}) {
    const name = settings.name ?? deviceName(service, values.name);
    if (namePattern.test(name) && !['.', '..', 'control'].includes(name))
      return {...settings, name};
    const message = `${quote(name)} is not a valid name for a device in /dev/mapper`;
    return refuse('name', {message});
  },
  needs: ({keyFile}) => ({programs: ['cryptsetup'], secrets: [keyFile]}),
  makes: ({name}, path) => path === `/dev/mapper/${name}`,
});

/**
 * Valid names for the device-mapper. They contain no slash, because the name becomes a file name
 * below /dev/mapper.
 */
const namePattern = /^[A-Za-z0-9_.][A-Za-z0-9_.#:+-]{0,100}$/;

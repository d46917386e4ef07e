/** What people call a link. To the engine and in JSON, a bucket is a disk whose label is a URL. */

interface Named {
  readonly kind: string;
  readonly label: string;
}

const isBucket = ({kind, label}: Named): boolean => kind === 'disk' && /^https?:\/\//.test(label);

export const mediumText = (medium: Named): string =>
  `${isBucket(medium) ? 'bucket' : medium.kind} ${medium.label}`;

/** The word for all that are no network. */
export function diskWord(media: readonly Named[]): string {
  const disks = media.filter(({kind}) => kind === 'disk');
  return disks.length > 0 && disks.every(isBucket) ? 'bucket' : 'shared disk';
}

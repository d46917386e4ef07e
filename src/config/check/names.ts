/**
 * Reports names that have the same 32-bit hash. Heartbeats contain only these hashes, so the names
 * could not be distinguished.
 */

import {hashName} from '../../base/common/hash.ts';
import type {ClusterDraft} from '../draft.ts';
import type {Report} from '../findings/findings.ts';
import type {Place} from '../findings/place.ts';

interface Named {
  readonly name: string;
  readonly place: Place;
}

export function checkNames(draft: ClusterDraft, report: Report): void {
  const {config, media, place} = draft;
  checkHashes(
    config.nodes.map((name) => ({name, place})),
    report,
  );
  checkHashes(
    config.services.map((service) => ({name: service.name, place: service.place})),
    report,
  );
  const ids = [...media.links, ...media.disks].map(({config: medium}) => ({
    name: medium.id,
    place: medium.place,
  }));
  checkHashes(ids, report);
}

function checkHashes(named: readonly Named[], report: Report): void {
  const owners = new Map<number, string>();
  for (const {name, place} of named) {
    const hash = hashName(name);
    const owner = owners.get(hash);
    if (owner === undefined) owners.set(hash, name);
    else if (owner !== name) {
      report(
        'HA_CONF_NAME_COLLISION',
        place,
        `the names ${name} and ${owner} have the same hash, so heartbeats cannot tell them apart`,
      );
    }
  }
}

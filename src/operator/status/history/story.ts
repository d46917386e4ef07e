/** The end of `ha history`: the incidents of one service, and its availability. */

import type {EventRecord} from '../events.ts';
import {blank, dim, pageWidth, paragraph, type Line} from '../lines.ts';
import {wrap} from '../text.ts';
import {availabilityOf, availabilityText, muteText} from './availability.ts';
import {incidentsOf, type Incident} from './incidents.ts';
import {stretchesOf, type Present} from './stretches.ts';

export interface Sources {
  readonly records: readonly EventRecord[];
  readonly present: Present;
  /** Nodes whose journal could not be read. */
  readonly mute: readonly string[];
}

/** `limit` is the number of incidents. No lines for a service that is not configured. */
export function storyLines(service: string, sources: Sources, limit: number): readonly Line[] {
  const {records, present, mute} = sources;
  const incidents = incidentsOf(records, present);
  const own = availabilityOf(incidents, stretchesOf(records, present), present).get(service);
  if (own === undefined) return [];
  return [
    blank,
    ...own.incidents.slice(-limit).flatMap(incidentLines),
    ...paragraph(availabilityText(own)),
    ...(mute.length === 0 ? [] : paragraph(muteText(mute), 0, 'warn')),
  ];
}

function incidentLines({atMs, sentence, isPlanned}: Incident): readonly Line[] {
  const time = `${new Date(atMs).toISOString().slice(0, 19)}Z `;
  return wrap(sentence, pageWidth - time.length).map((text, index) => [
    dim(index === 0 ? time : ' '.repeat(time.length)),
    {text, tone: isPlanned ? 'plain' : 'warn'},
  ]);
}

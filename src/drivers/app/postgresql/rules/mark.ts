/**
 * The file that says that a copy has been the primary. It is on disk BEFORE the promotion, and is
 * removed BEFORE the copy follows another one. The other nodes read it through PostgreSQL.
 */

export const markFile = 'ha-wrote';

export interface Mark {
  /** The epoch of the last promotion. 0 for a database that ha has never promoted. */
  readonly epoch: number;
  /** The first timeline that this copy has begun since it last followed. 0 if none is known. */
  readonly timeline: number;
  /** True if it may have confirmed commits that no other copy has. */
  readonly isAlone: boolean;
  /** True if it was promoted by force, so that other copies may have commits that it lacks. */
  readonly isForced: boolean;
}

export const newcomer: Mark = {epoch: 0, timeline: 0, isAlone: true, isForced: false};

/** The length is fixed, so that the file is overwritten in place, also on a full disk. */
export function markText({epoch, timeline, isAlone, isForced}: Mark): string {
  const words = [epoch, timeline, isAlone ? 'alone' : 'shared', isForced ? 'forced' : 'proved'];
  return `${words.join(' ').padEnd(47)}\n`;
}

/** What the text does not say is taken so that data is kept. A script wrote only the epoch. */
export function readMark(text: string | null): Mark | null {
  if (text === null || text === '') return null;
  const [epoch, timeline, company, ground] = text.trim().split(' ');
  const count = (word = ''): number => (/^\d{1,15}$/.test(word) ? Number(word) : 0);
  return {
    epoch: count(epoch),
    timeline: count(timeline),
    isAlone: company !== 'shared',
    isForced: ground === 'forced',
  };
}

/**
 * What daemons tell each other about folders that rsync copies.
 *
 * A round is one sync of a source to its receivers. It is written `SOURCE:TIME`: an id of the
 * storage that holds the source, and a number that grows with each round of that source.
 */

export type FolderStep =
  /** Asks where the files in `dst` came from. Only `names` in it count, if there are any. */
  | {readonly kind: 'look'; readonly dst: string; readonly names: readonly string[]}
  /** Asks whether there is room to keep the files that a transfer replaces in `dst`. */
  | {readonly kind: 'room'; readonly dst: string}
  /**
   * A transfer is writing to `dst`. This is repeated for as long as it does. `keeps` is set if the
   * transfer moves the files that it replaces into `keptFolderOf(dst)`.
   */
  | {readonly kind: 'open'; readonly dst: string; readonly round: string; readonly keeps?: boolean}
  | {
      readonly kind: 'close';
      readonly dst: string;
      readonly round: string;
      /** The rounds that the folder now contains. Empty if the transfer did not finish. */
      readonly rounds: readonly string[];
      /** The epoch of the service, if the folder has all that was written in it. Otherwise 0. */
      readonly whole: number;
    }
  /** The sender has refused a transfer, to protect the receiver's files. */
  | {readonly kind: 'refused'; readonly text: string}
  /** The service was stopped on purpose, and the last transfer of this epoch follows. */
  | {readonly kind: 'last'; readonly epoch: number}
  /** Asks when the service last ran on that node. */
  | {readonly kind: 'ran'};

/** The directory for the kept files of `dst`. It is outside `dst`, where no transfer reaches. */
export const keptFolderOf = (dst: string): string => `${dst.replace(/\/+$/, '')}.ha-kept`;

/** A folder remembers the latest round of this many sources. */
export const roundsMax = 16;

export const sourceOf = (round: string): string => round.slice(0, round.indexOf(':'));
const timeOf = (round: string): number => Number(round.slice(round.indexOf(':') + 1));

/** True if a folder with `rounds` has had everything that `round` brought. */
export function hasRound(rounds: readonly string[], round: string): boolean {
  return rounds.some((one) => sourceOf(one) === sourceOf(round) && timeOf(one) >= timeOf(round));
}

export function withRound(rounds: readonly string[], round: string): readonly string[] {
  return [...rounds.filter((one) => sourceOf(one) !== sourceOf(round)), round].slice(-roundsMax);
}

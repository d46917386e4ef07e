/** Types for the code that reads the configurations of other iSCSI servers. */

/** Thrown if the format of a file was recognized, but a part of the file is missing or invalid. */
export class AdoptFault extends Error {
  readonly line: number;

  constructor(line: number, message: string) {
    super(message);
    this.line = line;
  }
}

/** Tells the user about a setting that can not be converted, or that works differently in ha. */
export type Tell = (line: number, text: string) => void;

/** The options of the [share#N] section that is printed for one disk. */
export type ServedDisk = Readonly<Record<string, string>>;

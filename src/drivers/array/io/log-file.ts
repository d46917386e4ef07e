/**
 * A log with one JSON object per line. No caller waits for the disk. If the disk is slow, a limited
 * number of lines waits in memory. Further lines are dropped and counted. After an error, such as a
 * full disk, the next line opens the file again. When the file reaches its maximum size, it is
 * renamed to NAME.1 and a new one is started.
 */

import {createWriteStream, openSync, fstatSync, type WriteStream} from 'node:fs';
import {rename} from 'node:fs/promises';

export const logBytesMax = 32 * 1_024 * 1_024;
const waitingBytesMax = 1_024 * 1_024;
/** The log shows who sent which command, so only the file's owner and group may read it. */
const mode = 0o640;

export class LogFile {
  readonly #path: string;
  readonly #bytesMax: number;
  readonly #complain: (text: string) => void;
  #stream: WriteStream;
  #bytes = 0;
  #droppedCount = 0;
  #isTurning = false;
  /**
   * The last reported write error, remembered to avoid reporting it again for every line. A
   * successful write clears it.
   */
  #said = '';

  /** Opens the file. Throws if this fails, because the proxy must not run without its logs. */
  constructor(
    path: string,
    complain: (text: string) => void,
    {bytesMax = logBytesMax}: {readonly bytesMax?: number} = {},
  ) {
    this.#path = path;
    this.#bytesMax = bytesMax;
    this.#complain = complain;
    this.#stream = this.#open();
  }

  write(entry: Readonly<Record<string, string | number>>): void {
    if (this.#stream.errored !== null) this.reopen();
    if (this.#stream.errored !== null || this.#stream.writableLength > waitingBytesMax) {
      this.#droppedCount += 1;
      return;
    }
    const dropped = this.#droppedCount === 0 ? {} : {droppedLines: this.#droppedCount};
    this.#droppedCount = 0;
    const line = `${JSON.stringify({time: new Date().toISOString(), ...entry, ...dropped})}\n`;
    this.#bytes += Buffer.byteLength(line);
    this.#stream.write(line, (error) => {
      if (error) this.#droppedCount += 1;
      else this.#said = '';
    });
    if (this.#bytes >= this.#bytesMax) void this.#turn();
  }

  /** Call this after the file was moved away: the next line goes to a new file. */
  reopen(): void {
    const old = this.#stream;
    try {
      this.#stream = this.#open();
    } catch (error) {
      this.#tell(`the log cannot be reopened, so the old file is still used: ${String(error)}`);
      return;
    }
    old.end();
  }

  async close(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#stream.once('error', () => resolve()).end(() => resolve());
    });
  }

  #open(): WriteStream {
    const fd = openSync(this.#path, 'a', mode);
    this.#bytes = fstatSync(fd).size;
    const stream = createWriteStream(this.#path, {fd});
    stream.on('error', (error) => this.#tell(error.message));
    return stream;
  }

  #tell(text: string): void {
    if (text !== this.#said) this.#complain(`${this.#path}: ${text}`);
    this.#said = text;
  }

  async #turn(): Promise<void> {
    if (this.#isTurning) return;
    this.#isTurning = true;
    try {
      await rename(this.#path, `${this.#path}.1`);
    } catch (error) {
      // The rename failed, so keep writing to the current file. Reset the byte count, so that the
      // rotation is retried after another `#bytesMax` bytes rather than at every line.
      this.#bytes = 0;
      this.#tell(`the log cannot be rotated: ${String(error)}`);
      this.#isTurning = false;
      return;
    }
    this.reopen();
    this.#isTurning = false;
  }
}

/** Checks in /sys whether an interface is up and has carrier (Linux). */

import {open, type FileHandle} from 'node:fs/promises';

export const interfacesFolder = '/sys/class/net';

/**
 * Checks the carrier of one interface. The file in /sys stays open between two checks, because
 * opening it each time would add a lot to the CPU use of an idle daemon. Each check reads the file
 * from its start, and so gets the current state.
 */
export class Carrier {
  readonly #folder: string;
  #iface: string | null = null;
  #file: FileHandle | null = null;

  constructor(folder = interfacesFolder) {
    this.#folder = folder;
  }

  /**
   * Checks an interface. Returns an error message if it is down, has no carrier or does not exist,
   * and null if it has carrier. Returns undefined if this is unknown.
   */
  async look(iface: string | null): Promise<string | null | undefined> {
    if (iface === null) return undefined;
    if (iface !== this.#iface) this.close();
    this.#iface = iface;
    const isKept = this.#file !== null;
    try {
      return (await this.#readFirst(iface)) === '0' ? `no carrier on ${iface}` : null;
    } catch (error) {
      const {code} = error as NodeJS.ErrnoException;
      // If the interface is down, its file exists but can not be read.
      if (code === 'EINVAL') return `${iface} is down`;
      this.close();
      // The file that we kept open becomes stale if the interface is removed and created again.
      // Retry once with a freshly opened file.
      if (isKept) return this.look(iface);
      return code === 'ENOENT' ? `no interface ${iface}` : undefined;
    }
  }

  close(): void {
    this.#file?.close().catch(() => undefined);
    this.#file = null;
  }

  async #readFirst(iface: string): Promise<string> {
    this.#file ??= await open(`${this.#folder}/${iface}/carrier`);
    const {buffer, bytesRead} = await this.#file.read(Buffer.alloc(1), 0, 1, 0);
    return buffer.toString('latin1', 0, bytesRead);
  }
}

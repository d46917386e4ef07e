/** Code that only some configurations need. It is loaded ahead, so that its use never waits. */

export interface Lazy<Code> {
  /** Reads no file once it has succeeded, because an upgrade may have removed the file since. */
  load(): Promise<void>;
  /** Throws unless `load` has succeeded. */
  get(): Code;
  ifLoaded(): Code | undefined;
}

export function lazy<Code>(what: string, read: () => Promise<Code>): Lazy<Code> {
  let code: Code | undefined;
  return {
    async load() {
      code ??= await read().catch((cause: unknown) => {
        throw new Error(`${what} cannot be loaded: ${String(cause)}`, {cause});
      });
    },
    get() {
      if (code === undefined) throw new Error(`${what} is not loaded`);
      return code;
    },
    ifLoaded: () => code,
  };
}

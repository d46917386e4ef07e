/** Something that an operating system can not do. `ha check` refuses a resource that needs it. */
export interface Lack {
  /** Types of resources, as in drivers/types.ts. */
  readonly types: readonly string[];
  /** Absent if the system lacks these types altogether. */
  readonly when?: {
    /** The key of the file, for the message and its line. */
    readonly key: string;
    /** The property of the resource that holds its value, such as `runAs.limits`. */
    readonly field: string;
    /** Absent means any value but null, false, an empty text or an empty list. */
    readonly values?: readonly string[];
  };
  /** Follows "can not work on FreeBSD: ". */
  readonly reason: string;
  /** What to write instead. */
  readonly hint?: string;
}

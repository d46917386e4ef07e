/** Numbers with their nouns, for messages. */

/** Returns a text such as `1 disk` or `2 disks`. Pass `many` for an irregular plural. */
export const plural = (count: number, one: string, many = `${one}s`): string =>
  `${count} ${count === 1 ? one : many}`;

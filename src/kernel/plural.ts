/** Numbers with their nouns, for messages. */

/** `1 disk`, `2 disks`. `many` is needed if the plural is not made by adding an s. */
export const plural = (count: number, one: string, many = `${one}s`): string =>
  `${count} ${count === 1 ? one : many}`;

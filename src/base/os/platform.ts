/** For code that must start fast: unlike `system.ts`, this loads nothing. */

export const {platform} = process;

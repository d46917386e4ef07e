/**
 * Valid names for a group on a storage array. They contain no character with a special meaning for
 * the array.
 */
export const groupNamePattern = /^[A-Za-z0-9_][A-Za-z0-9_.:-]{0,62}$/;

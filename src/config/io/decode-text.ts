import {legacyHookDecode} from '@exodus/bytes/encoding-lite.js';

/**
 * Decodes a file as UTF-8, or as UTF-16 if it begins with that byte order mark. The mark is
 * removed. A byte that is not valid becomes U+FFFD, which the parsers report outside comments.
 */
export const decodeText = (bytes: Uint8Array): string => legacyHookDecode(bytes);

/** A socket that listens on all addresses reports an IPv4 client in the form `::ffff:127.0.0.1`. */
export const isLoopback = (host: string): boolean => /^(?:(?:::ffff:)?127\.|::1$)/.test(host);

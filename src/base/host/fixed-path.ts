/** The PATH of every child process: root's usual PATH, regardless of the daemon's own PATH. */
export const fixedPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

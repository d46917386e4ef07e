/** The section for a service file whose test gives storage a class that is too weak for production. */
export const acceptsWeakClass = '\n[accept]\nHA_CONF_CLASS_UNSAFE = The test has no fencing.\n';

/** Parsing a larger Compose or env file would block the process. Real files are much smaller. */
export const MAX_FILE_CHARS = 1_000_000
/** Lower, because the window converts pasted commands after each keystroke. */
export const MAX_COMMAND_CHARS = 100_000

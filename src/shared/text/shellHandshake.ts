/**
 * The code of the OSC (operating system command) escape sequence that a shell prints at startup to report its
 * details to Swarmdeck. Terminals do not display the sequence. Its fields are separated by semicolons:
 * marker, PID, start time, path, user, device and available shells.
 */
export const SHELL_HANDSHAKE_OSC = 777

/**
 * At startup, a shell reports its details to Swarmdeck by printing an OSC (operating system command) escape
 * sequence with this code. Terminals do not display the sequence. Its fields are separated by semicolons:
 * marker, PID, start time, path, user, device and available shells.
 */
export const SHELL_HANDSHAKE_OSC = 777

/**
 * The OSC escape code with which a shell reports its details to Swarmdeck at startup. Terminals do not display it.
 * The payload is separated by semicolons: marker, PID, start time, path, user, device and available shells.
 */
export const SHELL_HANDSHAKE_OSC = 777

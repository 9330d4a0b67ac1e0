/**
 * The private OSC code that a shell started by Swarmdeck uses to identify itself. Terminals do not display it.
 * The payload is separated by semicolons: marker, PID, start time, path, user, device and available shells.
 */
export const SHELL_HANDSHAKE_OSC = 777

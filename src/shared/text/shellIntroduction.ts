/**
 * The private sequence (OSC) by which a shell that Swarmdeck started introduces itself; no terminal shows it. Its text, separated
 * by semicolons: the mark given to it, its pid, when it began, its path, its user, its device, and the shells that are there.
 */
export const shellIntroduction = 777

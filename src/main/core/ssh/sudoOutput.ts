// Interprets sudo's error output.

/**
 * Returns `missing` if sudo requires a password, `refused` if the password was wrong, and null for other
 * errors.
 * Also matches the messages of sudo-rs (Ubuntu 25.10).
 */
export function classifySudoError(output: string): 'missing' | 'refused' | null {
  if (/incorrect (password|authentication)|(?<!resolve host.*)try again/i.test(output)) return 'refused'
  return /password is required|authentication is required/i.test(output) ? 'missing' : null
}

/** Returns the reason for a refusal. Warnings, such as "unable to resolve host", come before it. */
export const findSudoReason = (output: string): string =>
  (output.split('\n').findLast((line) => line.trim() !== '' && !line.startsWith('This incident')) ?? '')
    .trim()
    .replace(/\.$/, '')

export const REQUIRETTY_HINT = 'Run visudo on the server, and remove “Defaults requiretty”.'
export const requiresTty = (output: string): boolean => output.includes('must have a tty')

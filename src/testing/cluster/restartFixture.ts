// For tests: a machine that stops and starts its engine by itself.

/** What a script there prints. @param onStart hears of each restart */
export function restartAnswer(script: string, onStart: () => void = () => {}): string {
  if (script.startsWith('root=')) return 'service sysv\nmember yes\n'
  if (script.includes('mktemp')) return '/var/lib/docker/swarmdeck-abcdef\n'
  if (script.includes('detach guard')) onStart()
  return script.includes('echo waiting') ? 'started\n' : ''
}

/** The same as the shell of a `FakeMachine`. */
export const restartingShell =
  (onStart: () => void) =>
  async (script: string): Promise<string> =>
    restartAnswer(script, onStart)

// Fakes the output of the scripts that Swarmdeck runs on a node to restart Docker.

/** @param onStart called on each restart */
export function fakeRestartOutput(script: string, onStart: () => void = () => {}): string {
  if (script.startsWith('root=')) return 'service sysv\nmember yes\n'
  if (script.includes('mktemp')) return '/var/lib/docker/swarmdeck-abcdef\n'
  if (script.includes('detach guard')) onStart()
  return script.includes('echo waiting') ? 'started\n' : ''
}

/** Adapts `fakeRestartOutput` for use as the shell of a `FakeMachine`. */
export const restartingShell =
  (onStart: () => void) =>
  async (script: string): Promise<string> =>
    fakeRestartOutput(script, onStart)

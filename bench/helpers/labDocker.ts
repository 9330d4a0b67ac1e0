// Sets up the environment for running `docker -H ssh://` against a test swarm. Docker has no option for the
// SSH key, so a wrapper script on the PATH passes the key to ssh.
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'

export interface LabDocker {
  /** A temporary folder that holds the ssh wrapper and serves as DOCKER_CONFIG. */
  readonly home: string
  readonly env: NodeJS.ProcessEnv
  readonly close: () => void
}

export function createLabDocker({ folder }: { readonly folder: string }): LabDocker {
  const home = mkdtempSync(join(tmpdir(), 'swarmdeck-bench-'))
  const options = ['StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null', 'LogLevel=ERROR']
  const args = ['-i', join(folder, 'id_ed25519'), ...options.flatMap((each) => ['-o', each])].join(' ')
  writeFileSync(join(home, 'ssh'), `#!/bin/sh\nexec /usr/bin/ssh -F /dev/null ${args} "$@"\n`)
  chmodSync(join(home, 'ssh'), 0o755)
  return {
    home,
    env: { ...process.env, PATH: `${home}${delimiter}${process.env['PATH'] ?? ''}`, DOCKER_CONFIG: home },
    close: () => rmSync(home, { recursive: true }),
  }
}

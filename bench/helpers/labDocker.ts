// Sets up the environment for running `docker -H ssh://` against a test swarm. Docker has no option for the
// SSH key, so a wrapper script on the PATH passes the key to ssh.
import { spawnSync } from 'node:child_process'
import {
  chmodSync,
  mkdtempSync,
  rmSync,
  writeFileSync,
  copyFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { obtainCondaPackage } from '../../scripts/lab/condaForge.ts'

export interface LabDocker {
  /** A temporary folder that holds the ssh wrapper, and serves as DOCKER_CONFIG and as Swarmdeck's HOME. */
  readonly home: string
  readonly env: NodeJS.ProcessEnv
  readonly close: () => void
}

/** @param sharesConnection makes all commands use one SSH connection, as Docker's documentation recommends */
export function createLabDocker(
  { folder, net }: { readonly folder: string; readonly net: string },
  { sharesConnection = false } = {},
): LabDocker {
  const home = mkdtempSync(join(tmpdir(), 'swarmdeck-bench-'))
  const options = ['StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null', 'LogLevel=ERROR']
  // ssh uses the first value of an option, so SSH_OPTIONS can turn the shared connection off.
  if (sharesConnection) options.push('ControlMaster=auto', `ControlPath=${home}/%h`, 'ControlPersist=600')
  const args = ['-i', join(folder, 'id_ed25519'), ...options.flatMap((each) => ['-o', each])].join(' ')
  writeFileSync(join(home, 'ssh'), `#!/bin/sh\nexec /usr/bin/ssh -F /dev/null $SSH_OPTIONS ${args} "$@"\n`)
  chmodSync(join(home, 'ssh'), 0o755)
  mkdirSync(join(home, '.ssh'))
  copyFileSync(join(folder, 'id_ed25519'), join(home, '.ssh/id_ed25519'))
  const knownHosts = readdirSync(folder)
    .filter((name) => /^node\d+$/.test(name))
    .map(
      (node) =>
        `${net}.${10 + Number(node.slice(4))} ${readFileSync(join(folder, node, 'host_key.pub'), 'utf8')}`,
    )
  writeFileSync(join(home, '.ssh/known_hosts'), knownHosts.join(''))
  return {
    home,
    env: { ...process.env, PATH: `${home}${delimiter}${process.env['PATH'] ?? ''}`, DOCKER_CONFIG: home },
    close: () => {
      if (sharesConnection) spawnSync(join(home, 'ssh'), ['-O', 'exit', `root@${net}.11`])
      rmSync(home, { recursive: true })
    },
  }
}

/** Makes `docker compose` work with the environment of a `LabDocker`. */
export async function addCompose(home: string, version: string): Promise<void> {
  const name = 'docker-compose'
  const folder = await obtainCondaPackage({ name, version, folder: 'bin' })
  mkdirSync(join(home, 'cli-plugins'))
  symlinkSync(join(folder, name), join(home, 'cli-plugins', name))
}

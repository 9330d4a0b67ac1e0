// Installs the built Swarmdeck as a service on a lab host with systemd, over SSH and with sudo.
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { FreshLab } from './freshLab.ts'

const execute = promisify(execFile)
const projectDir = join(import.meta.dirname, '../..')

/** Differs from the default port, so that clients must read the port from the unit. */
export const SERVICE_PORT = 7781

/** Runs a script over SSH as the sudo user, and returns its output. */
export async function runAsAdmin(
  lab: FreshLab,
  node: string,
  script: string,
  input?: Buffer,
): Promise<string> {
  const knownHosts = join(lab.folder, node, 'known_hosts')
  writeFileSync(
    knownHosts,
    `${lab.address(node)} ${readFileSync(join(lab.folder, node, 'host_key.pub'), 'utf8')}`,
  )
  const options = ['-Fnone', '-oBatchMode=yes', '-oIdentitiesOnly=yes', `-oUserKnownHostsFile=${knownHosts}`]
  const running = execute('ssh', [
    ...options,
    '-i',
    lab.key,
    `admin@${lab.address(node)}`,
    `set -e; ${script}`,
  ])
  // If ssh exits early, its own error is more useful than the broken pipe.
  running.child.stdin?.on('error', () => {}).end(input)
  return (await running).stdout
}

/**
 * Copies Node.js and the build to a private folder, as a version manager would, and returns the output of
 * `service install`.
 */
export async function installService(lab: FreshLab, node: string): Promise<string> {
  const { stdout: build } = await execute('tar', ['-c', '--exclude=*.map', 'package.json', 'out'], {
    cwd: projectDir,
    encoding: 'buffer',
    maxBuffer: Infinity,
  })
  await runAsAdmin(lab, node, 'mkdir -m 700 app; cat >app/node', readFileSync(process.execPath))
  return await runAsAdmin(
    lab,
    node,
    `cd app; tar -x; chmod +x node out/main/cli.js
sudo ln -s "$PWD/node" /usr/bin/node
sudo ln -s "$PWD/out/main/cli.js" /usr/bin/swarmdeck
sudo swarmdeck service install --port ${SERVICE_PORT}`,
    build,
  )
}

// Helpers for tests on the virtual machine (e2e/lab/vm-lab.sh), whose kernel supports NFS and IPVS.
import { execFileSync, spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freshLab } from '../../../e2e/lab/freshLab.ts'
import type { AppDeps } from '#core/deps.ts'
import { eventually } from './eventually.ts'
import { connectTestApp, type LabApp } from './labApp.ts'
import { shellLine } from '#shared/text/shellQuote.ts'

const folder = process.env['SWARMDECK_VM'] ?? ''
const vmAddress = process.env['SWARMDECK_VM_ADDRESS'] ?? '10.76.0.2'
export const hasVm = folder !== ''

/** The VM itself is the NFS server. This is its address as seen from the nodes. */
export const nfsServer = '10.77.0.1'
/** This computer's address on the VM's network. */
export const outsideAddress = vmAddress.replace(/\d+$/, '1')
export const nodeAddress = (node: number): string => `10.77.0.${10 + node}`

/** Runs a command in the VM. Throws if the command fails. */
export const inVm = (...args: string[]): string => pipeToVm('', ...args)

export const pipeToVm = (input: string | Buffer, ...args: string[]): string =>
  execFileSync(
    'ssh',
    [
      '-q',
      '-o',
      'StrictHostKeyChecking=no',
      '-o',
      'UserKnownHostsFile=/dev/null',
      // An SSH handshake takes seconds on the emulated VM, so all commands share one connection.
      ...['ControlMaster=auto', `ControlPath=${join(folder, 'ssh.sock')}`, 'ControlPersist=60'].flatMap(
        (option) => ['-o', option],
      ),
      '-i',
      join(folder, 'id_ed25519'),
      `root@${vmAddress}`,
      shellLine(args),
    ],
    { encoding: 'utf8', input, stdio: 'pipe', timeout: 300_000 },
  ).trim()

/** Forwards a socket on this computer to `HOST:PORT` in the VM's network, until the process is killed. */
export function forwardToVm(socketPath: string, target: string) {
  const options = ['-qN', '-o', 'StrictHostKeyChecking=no', '-o', 'UserKnownHostsFile=/dev/null']
  const login = ['-i', join(folder, 'id_ed25519'), `root@${vmAddress}`]
  return spawn('ssh', [...options, '-L', `${socketPath}:${target}`, ...login], { stdio: 'ignore' })
}

/** The VM cannot build the database images, because it reaches no package mirror. */
export async function copyDatabaseImages(): Promise<void> {
  if (inVm('ls', '/var/tmp/swarm-lab/registry/docker/registry/v2/repositories').includes('postgres')) return
  const lab = await freshLab({ hosts: 1 })
  try {
    await lab.lab('databases')
    const archive = execFileSync('tar', ['-cC', join(lab.folder, 'registry'), '.'], { maxBuffer: 2 ** 30 })
    pipeToVm(archive, 'tar', '--skip-old-files', '-xC', '/var/tmp/swarm-lab/registry')
  } finally {
    await lab.down()
  }
}

export const tryInVm = (...args: string[]): string => {
  try {
    return inVm(...args)
  } catch {
    return ''
  }
}

/** Runs the Docker CLI on a node inside the VM. */
export const dockerIn = (node: number, ...args: string[]): string =>
  inVm('lab.sh', 'exec', `node${node}`, 'docker', ...args)

/** Engine 20.10 lists none of a node's volumes while one of them hangs, but it releases a stale mount. */
export const isEngine20 = (): boolean => dockerIn(1, 'version', '-f', '{{.Server.Version}}').startsWith('20.')

const keyOf = (line: string): string => line.split(' ').slice(0, 2).join(' ').trim()

const listHostKeys = () => [
  { host: vmAddress, port: 22, key: keyOf(inVm('cat', '/etc/ssh/ssh_host_ed25519_key.pub')) },
  ...[1, 2, 3].map((node) => ({
    host: nodeAddress(node),
    port: 22,
    key: keyOf(inVm('cat', `/var/tmp/swarm-lab/node${node}/host_key.pub`)),
  })),
]

/** Writes the SSH settings with which the command line reaches the nodes. */
export function writeVmSshConfig(sshFolder: string): void {
  const config = `Host 10.77.0.*\n  ProxyJump root@${vmAddress}\nHost *\n  IdentityFile ${join(folder, 'id_ed25519')}\n`
  writeFileSync(join(sshFolder, 'config'), config)
  writeFileSync(
    join(sshFolder, 'known_hosts'),
    listHostKeys()
      .map(({ host, key }) => `${host} ${key}\n`)
      .join(''),
  )
}

/** Connects to the VM's swarm, with the VM as a jump host. */
export async function vmApp(deps: Partial<AppDeps> = {}, worksInBackground = false): Promise<LabApp> {
  const login = { user: 'root', auth: { kind: 'key', path: join(folder, 'id_ed25519') } } as const
  const lab = await connectTestApp(
    () => ({
      kind: 'ssh',
      host: nodeAddress(1),
      ...login,
      jump: [{ host: vmAddress, ...login }],
    }),
    listHostKeys,
    worksInBackground,
    deps,
  )
  const { connectionId, context, app } = lab
  // SSH handshakes are slow under emulation, so open all node connections before the tests start.
  await eventually(async () => {
    // The result is unused. The request makes the app load the node list, which it needs to connect to the nodes.
    await app.handlers.volumes.image({ connectionId }, context)
    const links = await app.handlers.nodes.testLink({ connectionId }, context)
    const failed = links.find(({ state }) => state.state !== 'ready')
    if (links.length < 3 || failed !== undefined)
      throw new Error(`The nodes are not connected yet: ${JSON.stringify(failed)}`)
  }, 600_000)
  return lab
}

/**
 * The folder for NFS exports created by `addExport`. It is outside the NFSv4 root, so clients must use NFSv3.
 */
const EXTRA_EXPORTS = '/srv/extra'

/** Creates an empty 32 MiB NFS export and returns its path. `cleanVm` removes the export. */
export function addExport(name: string, options: string): string {
  const path = `${EXTRA_EXPORTS}/${name}`
  const fsid = randomInt(100, 1_000_000)
  inVm(
    'sh',
    '-ec',
    `mkdir -p ${path}; mount -t tmpfs -o size=32m,mode=777 tmpfs ${path}; exportfs -o rw,no_subtree_check,fsid=${fsid},${options} '*:${path}'`,
  )
  return path
}

/** Opens the firewall, and removes the exports and files that a test added. */
export function resetServers(): void {
  const script = [
    'iptables -F INPUT',
    'exportfs -ra',
    `for d in ${EXTRA_EXPORTS}/*; do umount -l "$d" && rmdir "$d"; done`,
    `find /srv/nfs /srv/team -mindepth 1 -regextype egrep ! -regex '/srv/nfs/(anonymous|trusted|site|site/index.html)' -delete`,
  ]
  inVm('sh', '-c', script.join('; '))
}

/**
 * Removes a node's containers and volumes, and prints any that remain. It skips the Docker CLI if Docker's
 * folders are already empty, because the CLI takes seconds to start in the VM.
 */
const CLEAN_NODE_SCRIPT = [
  'cd /var/lib/docker',
  'left() { find containers volumes -mindepth 1 -maxdepth 1 -type d -printf "%f "; }',
  '[ -z "$(ls containers)" ] || docker rm -f $(ls containers) >/dev/null',
  '[ -z "$(left)" ] || docker volume rm $(left) >/dev/null',
  'left',
].join('; ')

/**
 * Removes everything that a test created. It removes the firewall rules first, because they may be blocking a
 * mounted share, and Docker hangs while a share is unreachable.
 */
export async function cleanVm(): Promise<void> {
  inVm('iptables', '-F', 'INPUT')
  onNode(1, 'docker service ls -q | xargs -r docker service rm')
  await eventually(() => {
    const leftovers = [1, 2, 3].map((node) => onNode(node, CLEAN_NODE_SCRIPT)).join('')
    if (leftovers !== '') throw new Error(`The nodes still have ${leftovers}`)
  }, VM_TIMEOUT_MS)
  dockerIn(1, 'network', 'prune', '-f')
  resetServers()
}

export const onNode = (node: number, script: string): string =>
  inVm('lab.sh', 'exec', `node${node}`, 'sh', '-c', script)

export const VM_TIMEOUT_MS = 480_000
/** An image that has a shell and is preloaded in the VM. */
export const image = 'registry.lab:5000/web:1.0'

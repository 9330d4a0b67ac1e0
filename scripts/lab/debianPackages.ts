// Installs the Debian packages that the tests need. This requires root on a Debian-based system.
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { run } from '../processes.ts'

const INSTALL_SCRIPT = join(import.meta.dirname, 'installPackages.sh')

/**
 * Maps each package to its programs, shared libraries or absolute paths. A package counts as installed if any
 * of these files exists.
 */
export type RequiredPackages = Readonly<Record<string, readonly string[]>>

export const labPackages: RequiredPackages = {
  'docker.io': ['dockerd'],
  'docker-registry': ['docker-registry'],
  'openssh-server': ['sshd'],
  'openssh-client': ['ssh-keygen'],
  iproute2: ['ip'],
  iptables: ['iptables'],
  'busybox-static': ['busybox'],
  'util-linux': ['nsenter'],
  nginx: ['nginx'],
  'libnginx-mod-stream': ['/usr/lib/nginx/modules/ngx_stream_module.so'],
  procps: ['pgrep'],
  openssl: ['openssl'],
  sqlite3: ['sqlite3'],
  debootstrap: ['debootstrap'],
  'chromium-headless-shell': ['chromium-headless-shell', 'chromium', 'google-chrome', 'google-chrome-stable'],
}

export const vmPackages: RequiredPackages = {
  ...labPackages,
  e2fsprogs: ['mke2fs'],
  'build-essential': ['gcc'],
}

/** Resolves to null once everything is installed, or to a message that lists the missing packages. */
export async function installMissing(required: RequiredPackages = labPackages): Promise<string | null> {
  const missing = missingPackages(required, (name) =>
    name.startsWith('/') ? existsSync(name) : /\.so\b/.test(name) ? hasLibrary(name) : isOnPath(name),
  )
  if (missing.length === 0) return null
  const reason = whyNoApt()
  if (reason !== null) return `missing: ${missing.join(', ')}, and ${reason}`
  process.stdout.write(`Installing system packages with apt-get: ${missing.join(' ')} …\n`)
  // An interrupted installation would leave packages unconfigured and the new daemons enabled.
  const { code, output, stdout } = await run('sh', [INSTALL_SCRIPT, ...missing], { outlivesParent: true })
  const disabled = stdout.trim().replaceAll('\n', ', ')
  if (disabled !== '') process.stdout.write(`Disabled the units that these packages added: ${disabled}\n`)
  return code === 0 ? null : `apt-get could not install ${missing.join(' ')}:\n${output.trim()}`
}

export function missingPackages(
  required: RequiredPackages,
  isInstalled: (program: string) => boolean,
): string[] {
  return Object.entries(required)
    .filter(([, programs]) => !programs.some(isInstalled))
    .map(([name]) => name)
}

function whyNoApt(): string | null {
  if (process.platform !== 'linux') return `this is ${process.platform}`
  if (process.getuid?.() !== 0) return 'only root may install them'
  return existsSync('/usr/bin/apt-get') ? null : 'there is no apt-get'
}

const hasLibrary = (name: string): boolean =>
  spawnSync('/sbin/ldconfig', ['-p'], { encoding: 'utf8' }).stdout?.includes(`\t${name} `) ?? false

export function isOnPath(program: string): boolean {
  const folders = [
    ...(process.env.PATH ?? '').split(delimiter),
    '/usr/local/sbin',
    '/usr/sbin',
    '/sbin',
    '/bin',
  ]
  return folders.some((folder) => existsSync(join(folder, program)))
}

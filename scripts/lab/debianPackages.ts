// Installs the Debian packages that the tests need. This requires root on a Debian-based system.
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { type ProcessResult, run } from '../processes.ts'

/**
 * Maps each package to its programs or shared libraries. A package counts as installed if any of these files
 * exists.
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
  procps: ['pgrep'],
  openssl: ['openssl'],
  sqlite3: ['sqlite3'],
  debootstrap: ['debootstrap'],
  'chromium-headless-shell': ['chromium-headless-shell', 'chromium', 'google-chrome', 'google-chrome-stable'],
}

export const vmPackages: RequiredPackages = {
  debootstrap: ['debootstrap'],
  e2fsprogs: ['mke2fs'],
  'build-essential': ['gcc'],
}

/** Resolves to null once everything is installed, or to a message that lists the missing packages. */
export async function installMissing(required: RequiredPackages = labPackages): Promise<string | null> {
  const missing = missingPackages(required, (name) =>
    /\.so\b/.test(name) ? hasLibrary(name) : isOnPath(name),
  )
  if (missing.length === 0) return null
  const reason = whyNoApt()
  if (reason !== null) return `missing: ${missing.join(', ')}, and ${reason}`
  process.stdout.write(`Installing ${missing.join(' ')} …\n`)
  return await withoutDaemonAutostart(async () => {
    if ((await install(missing)).code === 0) return null
    await apt('update', '-q')
    const { code, output } = await install(missing)
    return code === 0 ? null : `apt-get could not install ${missing.join(' ')}:\n${output.trimEnd()}`
  })
}

export function missingPackages(
  required: RequiredPackages,
  isInstalled: (program: string) => boolean,
): string[] {
  return Object.entries(required)
    .filter(([, programs]) => !programs.some(isInstalled))
    .map(([name]) => name)
}

// If Docker was installed from another repository, --no-remove stops apt from replacing it with docker.io.
const install = (names: readonly string[]): Promise<ProcessResult> =>
  apt('install', '-q', '-y', '--no-install-recommends', '--no-remove', ...names)

const apt = (...args: string[]): Promise<ProcessResult> =>
  run('apt-get', ['-o', 'DPkg::Lock::Timeout=300', ...args], {
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
  })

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

/**
 * Runs `work` with a policy-rc.d script that stops apt from starting newly installed daemons. The tests start
 * their own instances of these daemons.
 */
async function withoutDaemonAutostart<T>(work: () => Promise<T>): Promise<T> {
  const policy = '/usr/sbin/policy-rc.d'
  const mark = '# Swarmdeck’s tests, while they install packages'
  const hasOtherPolicy = existsSync(policy) && !readFileSync(policy, 'utf8').includes(mark)
  if (!hasOtherPolicy) writeFileSync(policy, `#!/bin/sh\n${mark}\nexit 101\n`, { mode: 0o755 })
  try {
    return await work()
  } finally {
    if (!hasOtherPolicy) rmSync(policy, { force: true })
  }
}

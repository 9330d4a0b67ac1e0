// `swarmdeck service` installs the browser host as a systemd service. Every change to the system is described
// as a `Step`, so that `--dry-run` can print the change instead of making it.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, realpathSync, statSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { SHUTDOWN_TIMEOUT_MS } from '#core/deps.ts'
import { buildPortForwardCommand } from '#core/platform/openInBrowser.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import {
  labelExecutable,
  DEFAULT_SERVICE_PORT,
  DEFAULT_SERVICE_USER,
  INSTALL_DIR,
  SERVE_OPTIONS,
  STATE_DIR,
  UNIT_FILE,
  UPDATE_DIR,
} from '#core/platform/servicePaths.ts'

export const usage = `Usage: swarmdeck service install [options]   install and start Swarmdeck as a systemd service
       swarmdeck service status              show whether it is running, and since when
       swarmdeck service uninstall           stop and remove the service, keeping its data
  --port N      port on 127.0.0.1 (7780)
  --user NAME   account to run as, created if missing (swarmdeck)
  --dry-run     only print what it would do
  --help        show this help`

const tokenFile = join(STATE_DIR, 'token')
const READY_TIMEOUT_MS = 30_000

export type Step = readonly [string, ...string[]] | { readonly file: string; readonly text: string }

export interface HostInfo {
  /** Absolute paths of the Node executable and of Swarmdeck's CLI script. */
  readonly node: string
  readonly script: string
  readonly hasAccount: (name: string) => boolean
  readonly hasGroup: (name: string) => boolean
  readonly isWorldReadable: (path: string) => boolean
}

/** These steps are safe to run over an existing installation, to change its version, port or account. */
export function installSteps({ port, user }: { port: number; user: string }, host: HostInfo): Step[] {
  const { node, script } = host
  // The `out` folder contains the whole application.
  const outDir = resolve(dirname(script), '..')
  // Node.js and Swarmdeck run in place only if both paths are world-readable and have no characters that are
  // special in systemd. Otherwise, both are copied to the install folder.
  const isCopied = ![node, script].every((path) => /^[\w@+:,./-]+$/.test(path) && host.isWorldReadable(path))
  const hasDockerGroup = host.hasGroup('docker')
  const [nodePath, scriptPath] = isCopied
    ? [join(INSTALL_DIR, 'bin/node'), join(INSTALL_DIR, 'out/main/cli.js')]
    : [node, script]
  return [
    ...(host.hasAccount(user)
      ? []
      : ([
          [
            'useradd',
            '--system',
            '--user-group',
            '--home-dir',
            STATE_DIR,
            '--shell',
            '/bin/sh',
            // Membership in this group grants access to the local Docker Engine.
            ...(hasDockerGroup ? ['--groups', 'docker'] : []),
            user,
          ],
        ] as const)),
    ...(isCopied
      ? ([
          ['mkdir', '-p', dirname(nodePath)],
          // Do not copy Node.js or the script if it is already in the install folder. The `rm` before the
          // copy would delete the source.
          ...(node === nodePath
            ? []
            : ([
                ['rm', '-f', nodePath],
                ['cp', '-L', node, nodePath],
              ] as const)),
          ...(script === scriptPath
            ? []
            : ([
                ['rm', '-rf', join(INSTALL_DIR, 'out')],
                ['cp', '-RL', outDir, join(INSTALL_DIR, 'out')],
                ['cp', '-L', join(outDir, '../package.json'), INSTALL_DIR],
              ] as const)),
          ['chmod', '-R', 'go+rX', INSTALL_DIR],
          ['sh', '-c', labelExecutable(nodePath)],
        ] as const)
      : []),
    { file: UNIT_FILE, text: renderUnit({ port, user, hasDockerGroup, command: [nodePath, scriptPath] }) },
    ['systemctl', 'daemon-reload'],
    ['systemctl', 'enable', 'swarmdeck.service'],
    ['systemctl', 'restart', 'swarmdeck.service'],
    // Creates the SSH key for connecting to other servers. Skipped if ssh-keygen is missing.
    [
      'runuser',
      '-u',
      user,
      '--',
      'sh',
      '-c',
      `umask 077; cd ~${user} && mkdir -p .ssh && ${createKeyCommand} || true`,
    ],
  ]
}

const createKeyCommand =
  '{ [ -e .ssh/id_ed25519 ] || ssh-keygen -q -t ed25519 -N "" -C "swarmdeck@$(uname -n)" -f .ssh/id_ed25519; }'

export const uninstallSteps = (): Step[] => [
  ['systemctl', 'disable', '--now', 'swarmdeck.service'],
  ['rm', '-rf', UNIT_FILE, INSTALL_DIR, UPDATE_DIR],
  ['systemctl', 'daemon-reload'],
]

interface Unit {
  readonly port: number
  readonly user: string
  /**
   * Whether this computer has a `docker` group. The unit lists the group only if it exists, because systemd
   * refuses to start a service with an unknown group.
   */
  readonly hasDockerGroup: boolean
  readonly command: readonly string[]
}

const renderUnit = ({ port, user, hasDockerGroup, command }: Unit): string => `[Unit]
Description=Swarmdeck
Wants=network-online.target
After=network-online.target docker.service

[Service]
# Its folder exists once systemctl returns.
Type=exec
User=${user}${hasDockerGroup ? '\nSupplementaryGroups=docker' : ''}
# glibc otherwise keeps freed memory in a separate pool for each thread.
Environment=MALLOC_ARENA_MAX=1
# For HTTPS_PROXY and other variables. The file is optional.
EnvironmentFile=-/etc/default/swarmdeck
StateDirectory=swarmdeck
StateDirectoryMode=0700
ExecStart=${command.join(' ')} serve --port ${port} ${SERVE_OPTIONS}
Restart=always
RestartSec=5
# Swarmdeck needs its SSH child processes to restart services that a running backup has stopped.
KillMode=mixed
TimeoutStopSec=${SHUTDOWN_TIMEOUT_MS / 1000 + 30}

[Install]
WantedBy=multi-user.target
`

export const toShellScript = (steps: readonly Step[]): string =>
  steps
    .map((step) => ('file' in step ? `cat > ${step.file} <<'END'\n${step.text}END` : shellLine(step)))
    .join('\n')

/** `script` is the path of Swarmdeck's CLI script. Returns the exit code. */
export async function runServiceCommand(args: readonly string[], script: string): Promise<number> {
  let parsed: ReturnType<typeof readOptions>
  try {
    parsed = readOptions(args)
  } catch (error) {
    console.error(
      `swarmdeck: ${error instanceof Error ? (error.message.split('. ')[0] ?? '') : ''}\n${usage}`,
    )
    return 2
  }
  const { verb, isDryRun, ...options } = parsed
  if (verb === 'help') {
    console.log(usage)
    return 0
  }
  const steps = verb === 'install' ? installSteps(options, readHostInfo(script)) : uninstallSteps()
  if (isDryRun && verb !== 'status') {
    console.log(toShellScript(steps))
    return 0
  }
  if (!existsSync('/run/systemd/system')) {
    console.error(
      `swarmdeck: this computer does not use systemd. Run \`swarmdeck serve\` with your service manager instead. To see the options to use, run \`swarmdeck service install --dry-run\`.`,
    )
    return 1
  }
  if (verb === 'status') return status()
  if (process.getuid?.() !== 0) {
    // Use absolute paths, because Node and Swarmdeck may not be on root's PATH.
    const line = shellLine(['sudo', process.execPath, realpathSync(script), 'service', ...args])
    console.error(`swarmdeck: this command needs root. Run:\n  ${line}`)
    return 1
  }
  if (verb === 'uninstall' && !existsSync(UNIT_FILE)) {
    console.log('Swarmdeck is not installed as a service on this computer.')
    return 0
  }
  for (const step of steps) if (!runStep(step)) return 1
  if (verb === 'uninstall') {
    console.log(
      `The Swarmdeck service was removed. Its data is still in ${STATE_DIR}. To delete the data:\n  sudo rm -r ${STATE_DIR}`,
    )
    return 0
  }
  return await printAccessInstructions(options)
}

function readOptions(args: readonly string[]) {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      port: { type: 'string', default: String(DEFAULT_SERVICE_PORT) },
      user: { type: 'string', default: DEFAULT_SERVICE_USER },
      'dry-run': { type: 'boolean', default: false },
      help: { type: 'boolean', short: 'h', default: false },
    },
  })
  const [verb, ...rest] = positionals
  const port = Number(values.port)
  if (!/^\d{1,5}$/.test(values.port) || port < 1 || port > 65_535)
    throw new Error(`--port takes a number from 1 to 65535, not ${values.port}.`)
  if (!/^[a-z_][a-z0-9_-]{0,31}$/.test(values.user))
    throw new Error(`--user takes the name of an account, not ${values.user}.`)
  const options = { port, user: values.user, isDryRun: values['dry-run'] }
  if (values.help) return { ...options, verb: 'help' as const }
  if ((verb !== 'install' && verb !== 'status' && verb !== 'uninstall') || rest.length > 0)
    throw new Error('Specify install, status or uninstall.')
  return { ...options, verb }
}

const readHostInfo = (script: string): HostInfo => ({
  node: process.execPath,
  script: realpathSync(script),
  hasAccount: (name) => hasEntry('/etc/passwd', name),
  hasGroup: (name) => hasEntry('/etc/group', name),
  isWorldReadable,
})

/** `getent` also finds entries from a directory service, which are not in /etc/passwd or /etc/group. */
const hasEntry = (file: '/etc/passwd' | '/etc/group', name: string): boolean =>
  spawnSync('getent', [file.slice(5), name]).status === 0 ||
  readFileSync(file, 'utf8')
    .split('\n')
    .some((line) => line.startsWith(`${name}:`))

export function isWorldReadable(path: string): boolean {
  const { mode } = statSync(path)
  if ((mode & 0o004) === 0) return false
  for (let folder = dirname(path); ; folder = dirname(folder)) {
    if ((statSync(folder).mode & 0o001) === 0) return false
    if (folder === dirname(folder)) return true
  }
}

/** Prints the error and returns false if the step fails. */
function runStep(step: Step): boolean {
  if ('file' in step) {
    mkdirSync(dirname(step.file), { recursive: true })
    writeFileSync(step.file, step.text)
    return true
  }
  const [command, ...args] = step
  const { status, stderr, error } = spawnSync(command, args, { encoding: 'utf8' })
  if (status === 0) return true
  const reason = error === undefined ? stderr.trim() : error.message
  console.error(`swarmdeck: this command failed:\n  ${shellLine(step)}\n${reason}`)
  return false
}

async function printAccessInstructions({ port, user }: { port: number; user: string }): Promise<number> {
  const address = `http://127.0.0.1:${port}/`
  const isReady = await waitUntil({
    read: () => isResponding(address),
    isDone: Boolean,
    intervalMs: 300,
    timeoutMs: READY_TIMEOUT_MS,
  })
  if (!isReady) {
    console.error('swarmdeck: the service started but is not responding. Its last log lines:')
    spawnSync('journalctl', ['-u', 'swarmdeck.service', '-n', '10', '--no-pager', '-o', 'cat'], {
      stdio: ['ignore', 2, 2],
    })
    return 1
  }
  const token = process.stdout.isTTY ? `#token=${readFileSync(tokenFile, 'utf8').trim()}` : ''
  console.log(`Swarmdeck is running at ${address}${token} and will start automatically at boot.`)
  if (token === '') console.log(`The access token is in ${tokenFile}.`)
  const username = process.env['SUDO_USER'] ?? userInfo().username
  const localMachine = { user: username, env: process.env, platform: process.platform }
  const forward = buildPortForwardCommand(new URL(address), localMachine)
  if (forward !== null)
    console.log(
      `To open Swarmdeck from your own computer, first run this command on that computer:\n  ${forward}`,
    )
  const key = spawnSync('sh', ['-c', `cat ~${user}/.ssh/id_ed25519.pub`], { encoding: 'utf8' }).stdout.trim()
  if (key !== '')
    console.log(
      `To give Swarmdeck access to other servers, add this SSH key to ~/.ssh/authorized_keys on each server:\n  ${key}`,
    )
  return 0
}

/**
 * Checks that Swarmdeck responds at `address`. The request uses Swarmdeck's token, so that another program on
 * the same port is not mistaken for Swarmdeck.
 */
async function isResponding(address: string): Promise<boolean> {
  try {
    const authorization = `Bearer ${readFileSync(tokenFile, 'utf8').trim()}`
    const signal = AbortSignal.timeout(2_000)
    return (await fetch(`${address}api/people`, { headers: { authorization }, signal })).ok
  } catch {
    return false
  }
}

function status(): number {
  const { stdout } = spawnSync(
    'systemctl',
    ['show', 'swarmdeck.service', '-p', 'LoadState,ActiveState,SubState,ActiveEnterTimestamp,ExecStart'],
    { encoding: 'utf8' },
  )
  const properties = new Map(
    stdout.split('\n').map((line) => {
      const index = line.indexOf('=')
      return [line.slice(0, index), line.slice(index + 1)]
    }),
  )
  if (properties.get('LoadState') !== 'loaded') {
    console.log('Swarmdeck is not installed as a service on this computer. Run: swarmdeck service install')
    return 3
  }
  const port = /--port (\d+)/.exec(properties.get('ExecStart') ?? '')?.[1] ?? ''
  if (properties.get('ActiveState') === 'active') {
    console.log(
      `Swarmdeck has been running at http://127.0.0.1:${port}/ since ${properties.get('ActiveEnterTimestamp') ?? ''}.`,
    )
    return 0
  }
  console.log(
    `Swarmdeck is not running (${properties.get('ActiveState') ?? ''}, ${properties.get('SubState') ?? ''}). See: journalctl -u swarmdeck`,
  )
  return 3
}

// Checks whether a server can run the always-on host, without changing anything.
import { AppError } from '#shared/errors.ts'
import type { Fix } from '#shared/fix.ts'
import type { Host, Shell } from '#core/hosts/host.ts'
import { ScriptLines } from '#core/hosts/scriptOutputLines.ts'
import {
  DATA_DIR,
  DEFAULT_SERVICE_PORT,
  DEFAULT_SERVICE_USER,
  INSTALL_DIR,
  RETIRED_DATA_DIR,
  SERVE_OPTIONS,
  STATE_DIR,
  UNIT_FILE,
  UPDATE_DIR,
} from '#core/platform/servicePaths.ts'
import { MAX_NODE_BYTES, NODE_CHECKSUMS, NODE_PATH, type Architecture } from './nodeRuntime.ts'

const MIN_GLIBC_MINOR = 28
const BUILD_BYTES = 30_000_000
/** Room for the database and the logs of a new host. */
const SPARE_BYTES = 100_000_000
const IDLE_MEMORY_MB = 200
/** Includes 268 MB for scrypt. */
const BACKUP_MEMORY_MB = 500
const ARCHITECTURES: Readonly<Record<string, Architecture>> = { x86_64: 'x64', aarch64: 'arm64' }
const INSTALL_LIBATOMIC = new Map([
  ['apt-get', ['apt-get update', 'apt-get install -y libatomic1']],
  ['dnf', ['dnf install -y libatomic']],
  ['zypper', ['zypper install -y libatomic1']],
])

const INSPECT_SCRIPT = `
echo "name $(uname -n)"
echo "system $(uname -s)"
echo "machine $(uname -m)"
echo "bits $(getconf LONG_BIT 2>/dev/null)"
[ ! -d /run/systemd/system ] || echo 'systemd yes'
getconf GNU_LIBC_VERSION 2>/dev/null
for program in gzip sha256sum useradd runuser ssh-keygen systemd-run; do
  command -v $program >/dev/null || echo "missing $program"
done
if libraries=$(ldconfig -p 2>/dev/null) && ! echo "$libraries" | grep -qF libatomic.so.1; then
  for program in ${[...INSTALL_LIBATOMIC.keys()].join(' ')} unknown; do command -v $program >/dev/null && break; done
  echo "lacksLibatomic $program"
fi
echo "sudo $SUDO_USER"
sed -n 's/^MemAvailable: */memory /p; s/^SwapFree: */swap /p' /proc/meminfo 2>/dev/null
disk() {
  folder=$2
  until [ -d "$folder" ]; do folder=$(dirname "$folder"); done
  [ -w "$folder" ] || echo "readOnly $folder"
  echo "$1 $(df -Pk "$folder" | tail -n 1)"
}
disk installDisk ${INSTALL_DIR}
disk dataDisk ${UPDATE_DIR}
[ ! -d ${DATA_DIR} ] || echo "dataKiB $(du -sk ${DATA_DIR} | cut -f1)"
if [ -L ${DATA_DIR} ] || mountpoint -q ${DATA_DIR}; then echo 'dataElsewhere yes'; fi
[ ! -d ${RETIRED_DATA_DIR} ] || echo 'uninstalling yes'
sed -n 's/^User=/user /p; s/^ExecStart=/command /p' ${UNIT_FILE} 2>/dev/null
[ ! -f ${NODE_PATH} ] || echo "node $(sha256sum <${NODE_PATH})"
sed 's/^/key /' ${STATE_DIR}/.ssh/id_ed25519.pub 2>/dev/null
cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | sed -n 's/^ *[0-9]*: [0-9A-F]*:\\([0-9A-F]*\\) [0-9A-F:]* 0A .*/listening \\1/p'
if command -v docker >/dev/null; then timeout 10 docker info -f 'nodeId {{.Swarm.NodeID}}' 2>/dev/null; fi
true`

export interface Server {
  readonly host: Host
  readonly shell: Shell
  /** The hostname. */
  readonly name: string
  readonly lines: ScriptLines
}

export async function inspectServer(host: Host, signal: AbortSignal): Promise<Server> {
  const shell = await host.shell(signal)
  const lines = new ScriptLines(await shell.runOrThrow(INSPECT_SCRIPT, { signal, asRoot: true }))
  return { host, shell, name: lines.first('name') || host.address, lines }
}

/** Refuses a service that `swarmdeck service install` did not set up, because its data may be somewhere else. */
export function assertStandardService({ name, lines }: Pick<Server, 'name' | 'lines'>): void {
  const isStandard =
    !lines.has('command') ||
    (/^\S+ \S+ serve --port \d+ (.*)$/.exec(lines.first('command'))?.[1] === SERVE_OPTIONS &&
      /^[a-z_][\w-]*$/.test(lines.first('user')))
  if (isStandard && !lines.has('dataElsewhere')) return
  throw new AppError(
    'engine.conflict',
    `The Swarmdeck service on ${name} has a custom unit or data folder.`,
    {
      hint: 'Update or remove it on that server, in the way that it was installed.',
    },
  )
}

export interface Installation {
  readonly architecture: Architecture
  readonly hasNode: boolean
  readonly port: number
  readonly user: string
}

/** Returns how to install on the server. Throws if the server is unsupported or lacks disk space. */
export function planInstallation(server: Pick<Server, 'name' | 'lines'>): Installation {
  const { name, lines } = server
  const unsupported = (reason: string, hint = 'Choose another server.', fixes: Fix[] = []) =>
    new AppError('input.invalid', `${name} cannot be the always-on host, because ${reason}.`, { hint, fixes })
  const architecture = ARCHITECTURES[lines.first('machine')]
  if (lines.first('system') !== 'Linux' || architecture === undefined)
    throw unsupported(
      `it runs ${lines.first('system')} on ${lines.first('machine')}`,
      'Choose a Linux server with an x64 or arm64 processor.',
    )
  // The 32-bit Raspberry Pi OS boots a 64-bit kernel.
  if (lines.first('bits') === '32')
    throw unsupported('its system is 32-bit', 'Install the 64-bit system, or choose another server.')
  if (!lines.has('systemd')) throw unsupported('it does not use systemd')
  if (!(Number(/^2\.(\d+)/.exec(lines.first('glibc'))?.[1]) >= MIN_GLIBC_MINOR))
    throw unsupported(
      `Node.js needs glibc 2.${MIN_GLIBC_MINOR} or later`,
      'Choose a server with a newer system.',
    )
  if (lines.has('missing'))
    throw unsupported(
      `it lacks ${lines.all('missing').join(', ')}`,
      'Install the missing programs, then try again.',
    )
  if (lines.has('lacksLibatomic')) {
    const prefix = lines.first('sudo') === '' ? '' : 'sudo '
    const command = INSTALL_LIBATOMIC.get(lines.first('lacksLibatomic'))
      ?.map((step) => prefix + step)
      .join(' && ')
    throw unsupported(
      'it lacks libatomic, which Node.js needs',
      'Install that library, then try again.',
      command === undefined ? [] : [{ kind: 'shell', command, node: name }],
    )
  }
  if (lines.has('readOnly')) throw unsupported(`${lines.first('readOnly')} is read-only`)
  assertStandardService(server)

  const hasNode = lines.first('node').startsWith(NODE_CHECKSUMS[architecture])
  assertSpace(server, {
    installDisk: BUILD_BYTES + (hasNode ? 0 : MAX_NODE_BYTES),
    dataDisk: SPARE_BYTES + Number(lines.first('dataKiB')) * 1024,
  })
  const listening = new Set(lines.all('listening').map((hex) => Number.parseInt(hex, 16)))
  let freePort = DEFAULT_SERVICE_PORT
  while (listening.has(freePort)) freePort += 1
  const port = Number(/--port (\d+)/.exec(lines.first('command'))?.[1] ?? freePort)
  return { architecture, hasNode, port, user: lines.first('user') || DEFAULT_SERVICE_USER }
}

function assertSpace({ name, lines }: Pick<Server, 'name' | 'lines'>, needs: Record<string, number>): void {
  const neededByMount = new Map<string, number>()
  for (const [disk, bytes] of Object.entries(needs)) {
    const [, freeKiB, mount = ''] = /(\d+) +(?:\d+%|-) +(.*)$/.exec(lines.first(disk)) ?? []
    const needed = bytes + (neededByMount.get(mount) ?? 0)
    neededByMount.set(mount, needed)
    const free = Number(freeKiB) * 1024
    if (free < needed)
      throw new AppError(
        'host.commandFailed',
        `${name} has only ${Math.floor(free / 1e6)} MB free on ${mount}, but needs ${Math.ceil(needed / 1e6)} MB.`,
        { hint: `Free up space on ${name}, then try again.` },
      )
  }
}

/** Low memory does not prevent an install, because only encrypted backups need the full amount. */
export function describeLowMemory({ name, lines }: Pick<Server, 'name' | 'lines'>): string | null {
  if (!lines.has('memory')) return null
  const readMb = (key: string): number => (Number.parseInt(lines.first(key) || '0', 10) * 1024) / 1e6
  const freeMb = Math.floor(readMb('memory') + readMb('swap'))
  // An installed service already occupies its idle memory.
  const neededMb = BACKUP_MEMORY_MB - (lines.has('command') ? IDLE_MEMORY_MB : 0)
  if (freeMb >= neededMb) return null
  return `${name} has ${freeMb} MB of free memory, but Swarmdeck needs about ${neededMb} MB during an encrypted backup. Add memory or swap.`
}

/** The app reaches the host only through an SSH tunnel. */
export async function assertForwarding(
  { host, name }: Server,
  port: number,
  signal: AbortSignal,
): Promise<void> {
  try {
    ;(await host.connect?.('127.0.0.1', port, signal))?.destroy()
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'port.closed') throw error
    // Reason 1 is SSH_OPEN_ADMINISTRATIVELY_PROHIBITED (RFC 4254).
    if (error.cause instanceof Error && 'reason' in error.cause && error.cause.reason === 1)
      throw new AppError('ssh.forwardRefused', `The SSH server on ${name} does not allow port forwarding.`, {
        hint: 'Set “AllowTcpForwarding yes” in its sshd_config, or choose another server.',
        cause: error,
      })
  }
}

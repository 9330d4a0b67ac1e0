// Inspects, upgrades and reboots a node's operating system over SSH.
import { randomUUID } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { PendingUpdates } from '#shared/model/nodeUpdates.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { withTimeout, runWithTimeout } from '#shared/util/withTimeout.ts'
import type { Host } from '#core/hosts/host.ts'
import { createCommandFailedError } from '#core/hosts/scriptFailure.ts'
import { detachFunction } from '#core/dockerRestart/dockerRestartScript.ts'
import {
  buildInstallScript,
  findErrorLine,
  inspectScript,
  parseInspection,
  refreshScript,
} from './packageScripts.ts'
import { poll, type Work } from './poll.ts'

export interface Server {
  /**
   * Lists the pending updates. Returns null if Swarmdeck cannot update this node.
   * @param mode `user` checks without root access, and `root` checks as root. `refresh` is like `root`, but
   * downloads the package lists first.
   */
  inspect(mode: 'user' | 'root' | 'refresh', signal: AbortSignal): Promise<PendingUpdates | null>
  /** If an interrupted update left a package installation running on the node, waits for it to finish. */
  waitUntilIdle(signal: AbortSignal): Work
  /**
   * Downloads the updates without installing them. Fails if the package manager stays locked or needs a
   * repair.
   */
  download(pending: PendingUpdates, heldPackages: readonly string[], signal: AbortSignal): Work
  /**
   * The installation continues on the node if the signal aborts or the connection drops. An error has
   * `details.exitCode` only if the package manager has exited without being killed.
   */
  install(pending: PendingUpdates, heldPackages: readonly string[], signal: AbortSignal): Work
  /** Reboots the node and waits until it reports a new boot ID. */
  reboot(signal: AbortSignal): Work
}

const BOOT_ID_PATH = '/proc/sys/kernel/random/boot_id'
const JOBS_PATH = '/var/lib/swarmdeck-updates'
const LOCK_PATH = `${JOBS_PATH}/lock`
const INSPECT_TIMEOUT_MS = 90_000
const REFRESH_TIMEOUT_MS = 10 * 60_000
const INSTALL_TIMEOUT_MS = 120 * 60_000
const REBOOT_TIMEOUT_MS = 20 * 60_000
/**
 * An installation holds a lock file while it runs, and writes its exit code when it finishes. If this many
 * consecutive polls find neither the lock nor an exit code, the installation is assumed to have been killed.
 */
const MAX_IDLE_POLLS = 30
const MAX_FAILED_POLLS = 60

const printLockState = `if [ ! -e ${LOCK_PATH} ] || flock -n ${LOCK_PATH} true; then echo idle; else echo busy; fi`
/**
 * Runs the installation under a lock. `flock -o` stops daemons that a package starts from inheriting the
 * lock. Proxy variables come from a file, because the script may run as a systemd unit, outside the SSH
 * session's environment.
 */
const jobScript = `cd "$1" || exit; . ./proxy; rm proxy; flock -o ${LOCK_PATH} sh install >log 2>&1; echo $? >exit`

/**
 * Docker's RPM packages leave its systemd unit disabled, so Docker stays down after a reboot. This script
 * starts Docker if the unit is disabled.
 */
const startDockerScript = `if [ -d /run/systemd/system ] && [ "$(systemctl is-enabled docker.service 2>/dev/null)" = disabled ]
then systemctl start --no-block docker.service; fi`

/**
 * Whether a failed command can be retried. A sudo password error is never retried, because repeated attempts
 * could lock the account.
 */
const isCommandError = (error: unknown): boolean =>
  error instanceof AppError &&
  (error.code === 'host.commandFailed' ||
    (error.code === 'host.rootNeeded' && error.details?.['sudo'] === undefined))

/**
 * Reduces each URL to its scheme and host. Package repository URLs can contain credentials in the user name,
 * the path or the query.
 */
const redactUrls = (text: string): string => text.replaceAll(/:\/\/(?:[^\s/]*@)?([^\s/]+)\S*/g, '://$1')

export function createSshServer(
  { hostname, engineVersion }: SwarmNode,
  getHost: (signal: AbortSignal) => Promise<Host>,
): Server {
  // Run commands only over SSH. A local Docker socket may be forwarded from another computer, so a local shell
  // could update the wrong machine.
  const isOverSsh = async (signal: AbortSignal) => (await getHost(signal)).overSsh === true

  async function run(script: string, signal: AbortSignal, asRoot = true): Promise<string> {
    const host = await getHost(signal)
    if (host.overSsh !== true) throw new AppError('host.noShell', `${hostname} is not connected over SSH.`)
    const { code, stdout, stderr } = await (await host.shell(signal)).run(script, { signal, asRoot })
    if (code === null || code > 128)
      throw new AppError('link.lost', `A command on ${hostname} was interrupted.`)
    if (code !== 0) throw createCommandFailedError(hostname, code, redactUrls(stderr))
    return stdout.trim()
  }

  async function* runJob(
    { packageManager }: PendingUpdates,
    heldPackages: readonly string[],
    downloadOnly: boolean,
    signal: AbortSignal,
  ): Work {
    const folder = `${JOBS_PATH}/swarmdeck-${randomUUID().slice(0, 8)}`
    // Every poll runs this script. It starts the job only if the log file does not exist yet, so a retry
    // after a lost response cannot start a second job.
    const script = `set -e; dir=${folder}
${detachFunction}
if [ ! -e $dir/log ]; then
  mkdir -p $dir; chmod 700 ${JOBS_PATH}
  printf '%s\\n' ${shellQuote(buildInstallScript(packageManager, heldPackages, downloadOnly))} >$dir/install
  printf '%s\\n' ${shellQuote(jobScript)} >$dir/job
  export -p | grep -iE '^export (https?|ftp|no)_proxy=' >$dir/proxy || :
  : >$dir/log; detach job
fi
if [ -s $dir/exit ]; then cat $dir/exit; else ${printLockState}; fi
tail -n 15 $dir/log`
    let status = ''
    let output: string[] = []
    let idlePolls = 0
    let failedPolls = 0
    yield* poll(`${packageManager} on ${hostname}`, INSTALL_TIMEOUT_MS, signal, async (each) => {
      const response = await run(script, each).catch((error: unknown) => {
        // Commands can fail briefly while sudo, PAM or the C library is being replaced.
        failedPolls += 1
        if (status === '' || failedPolls > MAX_FAILED_POLLS || !isCommandError(error)) throw error
        return null
      })
      if (response === null) return 'no response'
      failedPolls = 0
      const lines = redactUrls(response).split(/[\r\n]+/)
      status = lines[0] ?? ''
      output = lines.slice(1)
      idlePolls = status === 'idle' ? idlePolls + 1 : 0
      return /^\d+$/.test(status) || idlePolls > MAX_IDLE_POLLS ? null : (output.at(-1) ?? 'starting')
    })
    if (status === '0') return
    const detail = `${packageManager} ${status === 'idle' ? 'was interrupted' : `exited with code ${status}`} on ${hostname}`
    yield { detail, log: output }
    const cause = findErrorLine(output)
    const repair = packageManager === 'apt' ? 'dpkg --configure -a' : 'dnf check'
    throw new AppError('host.commandFailed', `${detail}${cause === undefined ? '' : `: ${cause}`}.`, {
      ...(Number(status) <= 128 && { details: { exitCode: Number(status) } }),
      hint: downloadOnly
        ? `No package was changed. Read ${folder}/log on the node, fix the cause, and run the update again.`
        : `On the node, read ${folder}/log and run “sudo ${repair}”. Then run the update again to continue.`,
    })
  }

  return {
    async inspect(mode, signal) {
      const timeoutMs = mode === 'refresh' ? REFRESH_TIMEOUT_MS : INSPECT_TIMEOUT_MS
      const read = async (limit: AbortSignal) => {
        if (!(await isOverSsh(limit))) return null
        if (mode === 'refresh') await run(refreshScript, limit)
        const localBootId = await readFile(BOOT_ID_PATH, 'utf8').catch(() => null)
        return parseInspection(
          await run(inspectScript, limit, mode !== 'user'),
          engineVersion,
          localBootId?.trim() ?? null,
        )
      }
      return runWithTimeout(signal, timeoutMs, read, (cause) => {
        throw new AppError('timeout', `The check for updates on ${hostname} timed out.`, { cause })
      })
    },

    async *waitUntilIdle(signal) {
      const isIdle = async (each: AbortSignal) => (await run(printLockState, each)) === 'idle'
      // Run the first check outside `poll`, so that an unreachable node fails immediately. `poll` would keep
      // retrying the connection.
      const limit = withTimeout(signal, INSPECT_TIMEOUT_MS)
      if (!(await isOverSsh(limit)) || (await isIdle(limit))) return
      yield* poll(hostname, INSTALL_TIMEOUT_MS, signal, async (each) =>
        (await isIdle(each)) ? null : 'an earlier installation is still running',
      )
    },

    download: (pending, heldPackages, signal) => runJob(pending, heldPackages, true, signal),
    install: (pending, heldPackages, signal) => runJob(pending, heldPackages, false, signal),

    async *reboot(signal) {
      const marker = `/run/swarmdeck-reboot-${randomUUID()}`
      let isRequested = false
      let previousId: string | undefined
      yield* poll(`${hostname} to reboot`, REBOOT_TIMEOUT_MS, signal, async (each) => {
        const bootId = await run(`cat ${BOOT_ID_PATH}`, each, false)
        if (bootId === '') return 'no response'
        previousId ??= bootId
        if (bootId !== previousId) {
          await run(startDockerScript, each)
          return null
        }
        // Send the reboot command only once. A second attempt could fail in sudo while the node is shutting
        // down.
        if (!isRequested)
          await run(
            `if [ "$(cat ${BOOT_ID_PATH})" = ${shellQuote(bootId)} ] && [ ! -e ${marker} ]; then : >${marker}; reboot; fi`,
            each,
          )
        isRequested = true
        return 'the node has not shut down yet'
      })
    },
  }
}

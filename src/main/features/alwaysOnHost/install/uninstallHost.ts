// The steps that remove the always-on host. The rules come back from a copy of its database, so this also works if the
// service is broken or runs an older build. The host's API then needs no method that returns secrets.
//
// The service is removed before any rule is imported, so no rule runs in both places. The data folder keeps a
// temporary name until the last step, so an interrupted uninstall continues from it.
import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { pluralize } from '#core/actions/previewText.ts'
import type { SecretStore } from '#core/deps.ts'
import type { Host } from '#core/hosts/host.ts'
import { ScriptLines } from '#core/hosts/scriptOutputLines.ts'
import { lateBinding } from '#core/lateBinding.ts'
import {
  DATA_DIR,
  INSTALL_DIR,
  RETIRED_DATA_DIR,
  STATE_DIR,
  UNIT_FILE,
  UPDATE_DIR,
} from '#core/platform/servicePaths.ts'
import { keyFileSecrets } from '#core/store/keyFile.ts'
import { AppError } from '#shared/errors.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { revokeKey } from '../authorizeHost.ts'
import { resolveDestinations } from '../grantHostAccess.ts'
import { matchDestinations } from '../matchDestinations.ts'
import type { HostMarkers } from '../hostMarkers.ts'
import type { MoveDeps } from '../moveCluster.ts'
import { waitForActivation } from './activateBuild.ts'
import { taskStep, type HostTask } from './hostTasks.ts'
import { assertStandardService, inspectServer, type Server } from './inspectServer.ts'
import { matchClusters, returnRules, type ReturnPlan } from './returnRules.ts'
import { waitForOperations } from './runningService.ts'
import { asRemoteHost, type OpenScratchApp, type ScratchApp } from './scratchApp.ts'

/** Longer than the unit's `TimeoutStopSec`. */
const SCRIPT_TIMEOUT_MS = 3 * 60_000
const RETURNED_MARKER = 'rules-returned'

const STOP_SCRIPT = `set -e
[ ! -e ${UNIT_FILE} ] || systemctl stop swarmdeck
for folder in ${DATA_DIR} ${RETIRED_DATA_DIR}; do
  [ -f $folder/swarmdeck.db ] || continue
  echo "folder $folder"
  echo "secret $(cat ${STATE_DIR}/key)"
  for file in swarmdeck.db swarmdeck.db-wal; do [ ! -f $folder/$file ] || echo "file $file"; done
  [ ! -e $folder/${RETURNED_MARKER} ] || echo 'returned yes'
  break
done`

const SET_ASIDE = `[ ! -d ${RETIRED_DATA_DIR} ] || {
  rm -f ${RETIRED_DATA_DIR}/${RETURNED_MARKER}
  mv -T ${RETIRED_DATA_DIR} ${STATE_DIR}/data-$(date +%Y%m%d-%H%M%S)
}`

const RETIRE_SCRIPT = `set -e
[ ! -e ${UNIT_FILE} ] || systemctl disable --quiet --now swarmdeck
rm -f ${UNIT_FILE}
systemctl daemon-reload
if [ -d ${DATA_DIR} ]; then
  ${SET_ASIDE}
  mv -T ${DATA_DIR} ${RETIRED_DATA_DIR}
fi
sync`

/** The files go to root before the account is deleted, because a later account could get the same user ID. */
const REMOVE_SCRIPT = `set -e
account=$(getent passwd | grep ':${STATE_DIR}:' | cut -d: -f1)
if [ -n "$account" ]; then
  [ ! -d ${STATE_DIR} ] || chown -hR root:root ${STATE_DIR}
  userdel $account
fi
[ -L ${STATE_DIR}/.ssh ] || rm -f ${STATE_DIR}/.ssh/id_ed25519 ${STATE_DIR}/.ssh/id_ed25519.pub
rm -rf ${INSTALL_DIR} ${UPDATE_DIR} ${STATE_DIR}/token
${SET_ASIDE}`

interface UninstallDeps extends MoveDeps {
  readonly openScratchApp: OpenScratchApp
  readonly markers: Pick<HostMarkers, 'remove'>
  readonly detach: () => Promise<void>
}

export function createUninstallTask(host: Host, name: string, deps: UninstallDeps): HostTask {
  const server = lateBinding<Server>('server')
  let copy: ScratchApp | null = null
  let plans: readonly ReturnPlan[] = []
  let state = 'Nothing was changed'
  /** Cannot be canceled, because a half-finished script would leave the service partly removed. */
  const runAsRoot = (script: string): Promise<string> =>
    server.get().shell.runOrThrow(script, { signal: abortAfter(SCRIPT_TIMEOUT_MS), asRoot: true })

  async function openCopy(lines: ScriptLines, signal: AbortSignal): Promise<ScratchApp> {
    const { shell } = server.get()
    let secrets: SecretStore
    try {
      secrets = keyFileSecrets(lines.first('secret'))
    } catch (cause) {
      throw new AppError('store.failed', `${STATE_DIR}/key on ${name} ${errorMessage(cause)}.`, { cause })
    }
    return deps.openScratchApp(secrets, async (dataDir) => {
      for (const file of ['swarmdeck.db', 'swarmdeck.db-wal'].filter((each) =>
        lines.all('file').includes(each),
      ))
        await pipeline(
          shell.bytes(`gzip -1 <${lines.first('folder')}/${file}`, { signal, asRoot: true }),
          createGunzip(),
          createWriteStream(join(dataDir, file), { mode: 0o600 }),
        )
    })
  }

  async function bringRulesBack(signal: AbortSignal): Promise<string> {
    const target = asRemoteHost(deps.localClient, 'this computer', deps)
    state = `No rules run on ${name} now. Run Uninstall again to bring them back`
    const lines = new ScriptLines(await runAsRoot(STOP_SCRIPT))
    try {
      if (lines.has('folder')) {
        copy = await openCopy(lines, signal)
        plans = await matchClusters(copy.source, target, name)
      }
      signal.throwIfAborted()
    } catch (error) {
      if (server.get().lines.has('command')) {
        await runAsRoot('systemctl start swarmdeck')
        state = `${name} still runs its rules`
      }
      throw error
    }
    await runAsRoot(RETIRE_SCRIPT)
    deps.handovers.abandonAll()
    let moved = 0
    const notes: string[] = []
    if (copy !== null && !lines.has('returned')) {
      for (const plan of plans) {
        const result = await returnRules(plan, copy.source, target, name)
        moved += result.moved
        notes.push(...result.notes)
      }
      await runAsRoot(`true >${RETIRED_DATA_DIR}/${RETURNED_MARKER}`)
    }
    state = 'The rules run on this computer again. Run Uninstall again to finish'
    return lines.has('returned') ? 'Already done' : [pluralize(moved, 'rule'), ...notes].join('\n')
  }

  async function revokeAccess(signal: AbortSignal): Promise<string> {
    const key = server.get().lines.first('key')
    // An account with a home folder of its own may use its key for other things.
    if (key === '') return 'The service has no SSH key of its own'
    const onHost = (await copy?.source.localClient.backups.destinations({})) ?? []
    const destinations = matchDestinations(await resolveDestinations(deps.localClient, deps), onHost)
      .filter((match) => match.state === 'found')
      .map((match) => match.destination)
    const clusters = plans.map((plan) => plan.local)
    const problems = await revokeKey(key, { clusters, destinations }, deps, signal)
    signal.throwIfAborted()
    return problems.length === 0
      ? ''
      : [...problems, 'Nobody can use the remaining entries, because the private key is deleted.'].join('\n')
  }

  /** Returns a message for each failure. */
  async function removeMarkers(): Promise<string[]> {
    const notes = plans.map(({ local }) =>
      deps.markers.remove(local.id, name).then(
        () => [],
        (error: unknown) =>
          `${local.name} still names ${name} as its host: ${errorMessage(error)} Select “Forget…” on its Automation page.`,
      ),
    )
    return (await Promise.all(notes)).flat()
  }

  const steps = [
    taskStep('Check the server', async (signal, report) => {
      await waitForActivation(await host.shell(signal), signal)
      const found = server.set(await inspectServer(host, signal))
      if (found.name !== name)
        throw new AppError(
          'engine.conflict',
          `${name} is the always-on host, but this server is ${found.name}.`,
          {
            hint: 'If the server was renamed, choose Change… and connect to it again.',
          },
        )
      assertStandardService(found)
      await waitForOperations(found, signal, report)
      return name
    }),
    taskStep('Bring the rules back', bringRulesBack),
    taskStep('Remove the host’s SSH key from your servers', revokeAccess),
    taskStep('Remove Swarmdeck and its account', async () => {
      const notes = await removeMarkers()
      await runAsRoot(REMOVE_SCRIPT)
      await deps.detach()
      return notes.join('\n')
    }),
  ]
  return {
    steps,
    summary: {
      done: () =>
        `Swarmdeck was removed from ${name}. Its history and saved passwords are still there. To delete them, run on ${name}: sudo rm -r ${STATE_DIR}`,
      describeState: () => state,
    },
    close: async () => void (await Promise.all([copy?.close(), host.close()])),
  }
}

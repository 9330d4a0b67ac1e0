// The steps that install this build as a service, or replace another build with it. Each step can be repeated.
import { AppError } from '#shared/errors.ts'
import { NODE_VERSION } from '#core/platform/nodeVersions.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { AppDeps } from '#core/deps.ts'
import type { Host } from '#core/hosts/host.ts'
import { isNewerVersion } from '#core/images/newestVersion.ts'
import { lateBinding } from '#core/lateBinding.ts'
import type { Build } from '#core/platform/build.ts'
import { readStatus } from '../hostConnection.ts'
import { activateBuild, waitForActivation } from './activateBuild.ts'
import { taskStep, type HostTask } from './hostTasks.ts'
import {
  assertForwarding,
  inspectServer,
  planInstallation,
  type Installation,
  type Server,
} from './inspectServer.ts'
import { uploadNode } from './nodeRuntime.ts'
import { askService, waitForOperations } from './runningService.ts'
import { getBuildDir, uploadBuild } from './uploadBuild.ts'

/** Covers stopping the service, copying its data, and starting up to two builds. */
const ACTIVATION_TIMEOUT_MS = 20 * 60_000

interface CheckedServer {
  readonly server: Server
  readonly installation: Installation
  readonly build: Build
  /** Whether the service already runs this build. */
  readonly isCurrent: boolean
}

/**
 * Every check that precedes an install or an update. The preview runs the same checks.
 * @param configuredName the name of the current always-on host, if any
 */
export async function checkServer(
  host: Host,
  { build, version }: AppDeps,
  configuredName: string | undefined,
  signal: AbortSignal,
): Promise<CheckedServer> {
  if (build === undefined)
    throw new AppError(
      'input.invalid',
      'This Swarmdeck runs from its sources, so it has no build to install.',
      {
        hint: 'Start it with “npm start”.',
      },
    )
  const server = await inspectServer(host, signal)
  const { name, lines } = server
  if (configuredName !== undefined && configuredName !== name)
    throw new AppError(
      'engine.conflict',
      `${configuredName} is the always-on host, but this server is ${name}.`,
      {
        hint: `Uninstall or forget ${configuredName} first.`,
      },
    )
  if (configuredName !== undefined && lines.has('uninstalling') && !lines.has('command'))
    throw new AppError('engine.conflict', `The uninstall on ${name} is not finished.`, {
      hint: 'Run Uninstall again, so that the rules return to this computer.',
    })
  const installation = planInstallation(server)
  await assertForwarding(server, installation.port, signal)
  const running = await askService(server, signal, readStatus)
  if (running !== null && isNewerVersion(running.version, version))
    throw new AppError(
      'host.otherVersion',
      `${name} runs Swarmdeck ${running.version}, which is newer than ${version}.`,
    )
  return { server, installation, build, isCurrent: running?.build === build.id }
}

export function createInstallTask(
  host: Host,
  deps: AppDeps,
  configuredName: string | undefined,
  /** Connects to the started service. */
  connect: () => Promise<unknown>,
): HostTask {
  const checked = lateBinding<CheckedServer>('checked server')
  let state = 'Nothing was changed'
  const steps = [
    taskStep('Check the server', async (signal) => {
      await waitForActivation(await host.shell(signal), signal)
      return checked.set(await checkServer(host, deps, configuredName, signal)).server.name
    }),
    taskStep(`Upload Node.js ${NODE_VERSION}`, async (signal, report) => {
      const { server, installation, isCurrent } = checked.get()
      if (isCurrent || installation.hasNode) return 'Already there'
      state = 'The service was not changed'
      await uploadNode({ ...server, ...installation }, deps, report, signal)
      return 'Checksum verified'
    }),
    taskStep('Upload Swarmdeck', async (signal) => {
      const { server, build, isCurrent } = checked.get()
      if (isCurrent) return 'Already there'
      state = 'The service was not changed'
      await uploadBuild(server.shell, build, deps.version, signal)
      return ''
    }),
    taskStep('Start the service', async (signal, report) => {
      const { server, installation, build, isCurrent } = checked.get()
      if (!isCurrent) await waitForOperations(server, signal, report)
      state = 'You can run this again'
      // From here on, the server finishes the switch whatever happens, so a stop would only hide the result.
      if (!isCurrent)
        await activateBuild(server, getBuildDir(build), installation, abortAfter(ACTIVATION_TIMEOUT_MS))
      await connect()
    }),
  ]
  return {
    steps,
    summary: {
      done: () => `Swarmdeck is running on ${checked.get().server.name}.`,
      describeState: () => state,
    },
    close: () => host.close(),
  }
}

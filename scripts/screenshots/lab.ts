// Screenshots that need real servers: the setup wizard and failure scenarios.
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { DesktopSession } from '../../e2e/electron/session.ts'
import { saveConnection } from '../../e2e/fixtures/browserHost.ts'
import { freshLab, type FreshLab, type FreshLabOptions } from '../../e2e/lab/freshLab.ts'
import { makeBase } from '../lab/labControl.ts'
import { root } from '../nodeVersion.mjs'
import { type Camera, withWindow } from './takeScreenshot.ts'
import type { LabContext } from './labContext.ts'
import { captureSetup } from './setup.ts'
import { captureNoSwarm, captureFailures } from './failures.ts'
import { captureServerCheck, captureTemplate } from './guide.ts'

export async function captureGuide(session: DesktopSession, camera: Camera): Promise<void> {
  await withLab(session, { hosts: 3, system: 'bare' }, (machines) =>
    withWindow(
      session,
      async (open) => await captureServerCheck({ page: await open('/'), machines, camera }),
    ),
  )
  await withSwarm(session, camera, captureTemplate)
}

export const captureLab = (session: DesktopSession, camera: Camera): Promise<void> =>
  withLab(session, { hosts: 3, more: { node4: 'bare' } }, async (machines) => {
    // This screenshot needs a saved connection to node3, which would interfere with the setup screenshots.
    // Take it in a separate app instance.
    await withWindow(session, async (open, { data }) => {
      const id = saveConnection(data, { name: 'edge-1', endpoint: machines.ssh('node3') })
      await captureNoSwarm({ page: await open(`/c/${id}/overview`), machines, camera })
    })
    await withWindow(session, async (open) => {
      const context = { page: await open('/'), machines, camera }
      await captureSetup(context)
      await captureFailures(context)
    })
  })

/** Takes only the screenshots of swarm failures. Skipping the setup wizard saves a few minutes. */
export const captureFailuresOnly = (session: DesktopSession, camera: Camera): Promise<void> =>
  withSwarm(session, camera, captureFailures)

/** Opens the Overview of an empty swarm with three managers. */
const withSwarm = (
  session: DesktopSession,
  camera: Camera,
  take: (context: LabContext) => Promise<void>,
): Promise<void> =>
  withLab(session, { hosts: 3, managers: 3 }, (machines) =>
    withWindow(session, async (open, { home, data }) => {
      trustHostKeys(machines, 3, home)
      const id = saveConnection(data, { name: 'prod-eu', endpoint: machines.ssh('node1') })
      await take({ page: await open(`/c/${id}/overview`), machines, camera })
    }),
  )

/** Starts test servers and passes them to `take`. If this computer cannot run them, prints the reason instead. */
async function withLab(
  session: DesktopSession,
  options: FreshLabOptions,
  take: (machines: FreshLab) => Promise<void>,
): Promise<void> {
  const problem = await findLabProblem()
  if (problem !== null) {
    process.stderr.write(`Skipped the screenshots that need real servers: ${problem}\n`)
    return
  }
  // The first build of a system takes longer than a lab waits for a host.
  await Promise.all([options.system ?? 'sid', ...Object.values(options.more ?? {})].map(makeBase))
  const machines = await freshLab(options)
  try {
    session.giveToUser(machines.key)
    await take(machines)
  } finally {
    await machines.down()
  }
}

/** Adds the SSH host keys to known_hosts. This is needed if the keys were not confirmed in the setup wizard. */
function trustHostKeys(machines: FreshLab, hosts: number, home: string): void {
  const lines = Array.from({ length: hosts }, (_, index) => {
    const node = `node${index + 1}`
    const [type = '', key = ''] = readFileSync(join(machines.folder, node, 'host_key.pub'), 'utf8').split(' ')
    return `${machines.address(node)} ${type} ${key.trim()}\n`
  })
  writeFileSync(join(home, '.ssh', 'known_hosts'), lines.join(''), { mode: 0o600 })
}

/** Returns the reason that a lab cannot start, or null if it can. */
async function findLabProblem(): Promise<string | null> {
  try {
    await promisify(execFile)(join(root, 'e2e', 'lab', 'lab.sh'), ['check'])
    return null
  } catch (error) {
    return error instanceof Error && 'stderr' in error ? String(error.stderr).trim() : String(error)
  }
}

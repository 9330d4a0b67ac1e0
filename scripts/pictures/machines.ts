// The pictures that need real machines: a set-up from the first machine to the finished swarm, and a swarm in trouble.
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { DesktopSession } from '../../e2e/electron/session.ts'
import { saveConnection } from '../../e2e/fixtures/host.ts'
import { freshLab, noBase, type FreshLab, type FreshLabOptions } from '../../e2e/lab/freshLab.ts'
import { root } from '../nodeVersion.mjs'
import { type Camera, withWindow } from './camera.ts'
import { takeSetup } from './setup.ts'
import { takeNoSwarm, takeTrouble } from './trouble.ts'

/** From fresh machines to a swarm, and that swarm in trouble. */
export const takeMachines = (session: DesktopSession, camera: Camera): Promise<void> =>
  onLab(session, { hosts: 3, more: { node4: 'bare' } }, async (machines) => {
    // In an app of its own, because the setup needs this machine without a saved connection.
    await withWindow(session, async (open, { data }) => {
      const id = saveConnection(data, { name: 'edge-1', endpoint: machines.ssh('node3') })
      await takeNoSwarm({ page: await open(`/c/${id}/overview`), machines, camera })
    })
    await withWindow(session, async (open) => {
      const stage = { page: await open('/'), machines, camera }
      await takeSetup(stage)
      await takeTrouble(stage)
    })
  })

/** Only the trouble, on a swarm that is there: some minutes less. */
export const takeTroubleAlone = (session: DesktopSession, camera: Camera): Promise<void> =>
  onLab(session, { hosts: 3, managers: 3 }, (machines) =>
    withWindow(session, async (open, { home, data }) => {
      know(machines, 3, home)
      const id = saveConnection(data, { name: 'prod-eu', endpoint: machines.ssh('node1') })
      await takeTrouble({ page: await open(`/c/${id}/overview`), machines, camera })
    }),
  )

/** Works on a lab of its own; where none can run it says so and leaves the pictures that are there. */
async function onLab(
  session: DesktopSession,
  options: FreshLabOptions,
  take: (machines: FreshLab) => Promise<void>,
): Promise<void> {
  const lacking = (await noLab()) ?? (options.more === undefined ? null : noBase('bare'))
  if (lacking !== null) {
    process.stderr.write(`The pictures that need real machines stay as they are: ${lacking}\n`)
    return
  }
  const machines = await freshLab(options)
  try {
    session.giveToUser(machines.key)
    await take(machines)
  } finally {
    await machines.down()
  }
}

/** The keys of all hosts, as whoever logs in there has them: without a set-up nobody was asked about them. */
function know(machines: FreshLab, hosts: number, home: string): void {
  const lines = Array.from({ length: hosts }, (_, index) => {
    const node = `node${index + 1}`
    const [type = '', key = ''] = readFileSync(join(machines.folder, node, 'host_key.pub'), 'utf8').split(' ')
    return `${machines.address(node)} ${type} ${key.trim()}\n`
  })
  writeFileSync(join(home, '.ssh', 'known_hosts'), lines.join(''), { mode: 0o600 })
}

/** Why no lab can run on this machine; null where one can. */
async function noLab(): Promise<string | null> {
  try {
    await promisify(execFile)(join(root, 'e2e', 'lab', 'lab.sh'), ['check'])
    return null
  } catch (error) {
    return error instanceof Error && 'stderr' in error ? String(error.stderr).trim() : String(error)
  }
}

// Measures the echo of a node's terminal, and the ping at the same time.
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { mkdirSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { eventually } from '#testing/lab/eventually.ts'
import { computeStats } from '../stats.ts'
import { type RemoteApp, withApp } from './remoteApp.ts'
import { PREFIX, type RemoteLab } from './remoteLab.ts'
import type { Row } from './rows.ts'

/** Keys are sent at a fixed rate. Waiting for each echo would take fewer samples while the echo is slow. */
const KEY_INTERVAL_MS = 200
/** No prompt contains this character. */
const KEY = '§'

/** Types while `work` runs, and returns the row of the report. */
type MeasureEcho = (situation: string, work: () => Promise<unknown>) => Promise<Row>

export async function openTerminal(
  lab: RemoteLab,
  { client, connectionId }: RemoteApp,
  node: number,
): Promise<MeasureEcho> {
  const nodeId = await lab.shell(1, `docker node inspect -f '{{.ID}}' node${node}`)
  const { id } = await client.terminals.open({
    connectionId,
    target: { kind: 'node', id: nodeId },
    size: { cols: 200, rows: 50 },
  })
  let output = ''
  const sentAt: number[] = []
  const delays: number[] = []
  const read = async (): Promise<void> => {
    for await (const item of client.terminals.read({ id })) {
      output += item.text
      for (const each of item.text)
        if (each === KEY) delays.push(performance.now() - (sentAt.shift() ?? Number.NaN))
    }
  }
  // The stream fails when Swarmdeck stops. An earlier failure shows as a missing echo.
  read().catch(() => {})
  const waitFor = (isDone: () => boolean) =>
    eventually(() => {
      if (!isDone()) throw new Error(`The terminal does not respond. It shows: ${output.slice(-200)}`)
    }, 60_000)
  await waitFor(() => output.includes('#'))
  await client.terminals.write({ id, text: 'echo ready$((1+1)); cat >/dev/null\r' })
  await waitFor(() => output.includes('ready2'))

  return async (situation, work) => {
    const ping = spawn('busybox', ['ping', '-i', String(KEY_INTERVAL_MS / 1000), lab.address(node)])
    const pingOutput = text(ping.stdout)
    const typing = setInterval(() => {
      sentAt.push(performance.now())
      client.terminals.write({ id, text: KEY }).catch(() => {})
    }, KEY_INTERVAL_MS)
    try {
      await work()
    } finally {
      clearInterval(typing)
      ping.kill('SIGINT')
    }
    await waitFor(() => sentAt.length === 0)
    const echo = computeStats(delays.splice(0))
    const pings = [...(await pingOutput).matchAll(/time=([\d.]+)/g)].map(([, ms]) => Number(ms))
    const pingMs = computeStats(pings).median
    return {
      name: `Terminal echo, ${situation}`,
      swarmdeck: `${echo.median.toFixed(0)} ms (${(echo.median / pingMs).toFixed(1)} ×); p95 ${echo.p95.toFixed(0)} ms`,
      peer: `ping: ${pingMs.toFixed(0)} ms`,
    }
  }
}

/** Measures the echo on an idle link, during a full backup to a folder, and during its restore. */
export function measureEcho(lab: RemoteLab, bytes: number, report: (row: Row) => void): Promise<void> {
  return withApp(lab, async (app) => {
    const path = join(app.folders.home, 'backups')
    mkdirSync(path)
    await app.client.backups.saveDestination({ name: 'folder', place: { kind: 'folder', path }, isNew: true })
    await lab.createVolume(2, PREFIX, bytes)
    const measure = await openTerminal(lab, app, 2)
    report(await measure('idle', () => pause(5000)))

    /** Types only from 10% to 90% of the data, because the link is quiet at the start and end of an operation. */
    const measureTransfer = async (
      situation: string,
      direction: 'down' | 'up',
      start: () => Promise<unknown>,
    ) => {
      const before = (await lab.bytes())[direction]
      const transfer = start()
      const hasEnded = transfer.then(() => true)
      const waitForShare = async (share: number): Promise<void> => {
        for (;;) {
          const isLast = await Promise.race([hasEnded, pause(250, false)])
          if ((await lab.bytes())[direction] - before >= share * bytes) return
          if (isLast) throw new Error('The data did not cross the link.')
        }
      }
      await waitForShare(0.1)
      report(await measure(situation, () => waitForShare(0.9)))
      await transfer
    }
    const sources = [{ kind: 'volume', volume: PREFIX, node: 'node2' } as const]
    await measureTransfer('during a download (full backup)', 'down', () =>
      app.run({ kind: 'backup.create', sources, destination: 'folder' }),
    )
    const volume = `${PREFIX}-restored`
    await measureTransfer('during an upload (restore)', 'up', () =>
      app.restore(PREFIX, { volume, node: 'node2' }),
    )
    await lab.requireSameFiles([2, PREFIX], [2, volume])
  })
}

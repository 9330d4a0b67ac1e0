// Measures the traffic of the Electron window with 30 services, and how soon it notices changes.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { shellLine } from '#shared/text/shellQuote.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { computeStats } from '../stats.ts'
import { type DesktopWindow, withWindow } from './desktopWindow.ts'
import { type RemoteApp, withApp } from './remoteApp.ts'
import { IMAGE, PREFIX, type RemoteLab } from './remoteLab.ts'
import { formatSeconds, type Row } from './rows.ts'

const SERVICES = 30
/** A hidden page keeps its streams open for 20 s. */
const SETTLE_MS = 30_000
/** The pauses before changes. They differ, so that the changes fall on different phases of a poll. */
const CHANGE_PAUSES_MS = [5000, 5700, 6400]

const serviceName = (index: number): string => `${PREFIX}-${String(index).padStart(2, '0')}`
/** The first services run on workers. */
const nodeOf = (index: number): number => (index < 20 ? 2 + (index % 2) : 1)

export async function measureIdle(
  lab: RemoteLab,
  seconds: number,
  report: (row: Row) => void,
): Promise<void> {
  await createServices(lab)
  await withApp(lab, async (host) => {
    const alertFile = await addAlertChannel(host)
    await host.stop()
    await withWindow(host.folders, async (window) => {
      await window.open(`/c/${host.connectionId}/overview`)
      await window.waitFor(`!document.hidden && document.querySelector('main').innerText.includes('node3')`)
      report(await measureTraffic(lab, 'visible', seconds))
      await window.setMinimized(true)
      report(await measureTraffic(lab, 'minimized', seconds))
      report(await measureAlert(lab, alertFile))
      await window.setMinimized(false)
      await window.open(`/c/${host.connectionId}/services`)
      await waitForReplicas(window, 0, '1/1')
      report(
        await measureChange(window, 'A task killed on a worker', 0, '0/1', (index) => killTask(lab, index)),
      )
      const scale = (index: number) => lab.shell(1, `docker service scale --detach ${serviceName(index)}=2`)
      report(await measureChange(window, '`docker service scale`', CHANGE_PAUSES_MS.length, '/2', scale))
    })
  })
}

/** The long restart delay keeps a killed task down, so that a slow poll cannot miss it. */
async function createServices(lab: RemoteLab): Promise<void> {
  const commands = Array.from(
    { length: SERVICES },
    (_, index) =>
      `docker service create --detach --name ${serviceName(index)} --constraint node.hostname==node${nodeOf(index)} --restart-delay 1h --stop-signal KILL ${IMAGE}`,
  )
  const count = `docker service ls -f name=${PREFIX} --format '{{.Replicas}}' | grep -c 1/1`
  await lab.shell(1, `${commands.join('\n')}\nuntil [ "$(${count})" = ${SERVICES} ]; do sleep 1; done`)
}

const ALERT_SERVICE = 19

/** Makes the default rule "Service down" fire without its delay. Returns the file that its notification creates. */
async function addAlertChannel({ client, folders }: RemoteApp): Promise<string> {
  const file = join(folders.home, 'alert')
  const rule = (await client.alerts.rules()).rules.find(({ id }) => id === 'service')
  if (rule === undefined) throw new Error('The alert rule "Service down" is missing.')
  await client.alerts.saveRule({ ...rule, minutes: 0, only: [serviceName(ALERT_SERVICE)] })
  await client.alerts.addChannel({
    kind: 'command',
    name: 'bench',
    target: shellLine(['touch', file]),
    rules: [rule.id],
  })
  return file
}

async function measureTraffic(lab: RemoteLab, state: string, seconds: number): Promise<Row> {
  await pause(SETTLE_MS)
  const usage = await lab.measure(() => pause(seconds * 1000))
  const perHour = (bytes: number): number => (bytes / 1e6) * (3600 / usage.seconds)
  const total = perHour(usage.down + usage.up)
  return {
    name: `Idle, ${SERVICES} services, ${state}`,
    swarmdeck: `${total.toFixed(1)} MB/h (${perHour(usage.down).toFixed(1)} / ${perHour(usage.up).toFixed(1)})`,
  }
}

const killTask = (lab: RemoteLab, index: number): Promise<string> =>
  lab.shell(nodeOf(index), `docker kill $(docker ps -q -f name=${serviceName(index)})`)

async function measureAlert(lab: RemoteLab, file: string): Promise<Row> {
  if (existsSync(file)) throw new Error('The alert fired before the task was killed.')
  await killTask(lab, ALERT_SERVICE)
  const elapsedMs = await eventually(() => {
    if (!existsSync(file)) throw new Error('No alert')
  }).catch(() => null)
  return {
    name: 'Alert for a killed task, minimized',
    swarmdeck: elapsedMs === null ? 'none in 2 minutes' : `after ${formatSeconds(elapsedMs / 1000)}`,
  }
}

/** Changes one service for each sample. The delay starts when the Docker command returns. */
async function measureChange(
  window: DesktopWindow,
  name: string,
  firstIndex: number,
  replicas: string,
  change: (index: number) => Promise<unknown>,
): Promise<Row> {
  const delays: number[] = []
  for (const [offset, pauseMs] of CHANGE_PAUSES_MS.entries()) {
    await pause(pauseMs)
    await change(firstIndex + offset)
    const start = performance.now()
    await waitForReplicas(window, firstIndex + offset, replicas)
    delays.push((performance.now() - start) / 1000)
  }
  const slowest = Math.max(...delays)
  return {
    name: `${name} shows`,
    swarmdeck: `${formatSeconds(computeStats(delays).median)}; slowest ${formatSeconds(slowest)}`,
  }
}

const waitForReplicas = (window: DesktopWindow, index: number, replicas: string): Promise<void> =>
  window.waitFor(
    `document.querySelector('[aria-label^="Scale ${serviceName(index)},"][aria-label$="${replicas} running"]') !== null`,
  )

// Moves a service and its volume from node2 to node3.
import { openTerminal } from './echo.ts'
import { withApp } from './remoteApp.ts'
import { IMAGE, PREFIX, type RemoteLab, volumePath } from './remoteLab.ts'
import { formatBytes, memoryRow, type Row, timeRow, trafficRow } from './rows.ts'

export async function measureMove(lab: RemoteLab, bytes: number, report: (row: Row) => void): Promise<void> {
  const task = `Move ${formatBytes(bytes)}`
  const { usage, echo, peakMemoryBytes } = await move(lab, bytes)
  const copy = `${PREFIX}-tar`
  await lab.shell(3, `docker volume create ${copy}`)
  const peer = await lab.measureOverSsh(
    2,
    `tar -C ${volumePath(PREFIX)} -c . | ${lab.sshFromNode(3)} tar -C ${volumePath(copy)} -xp`,
  )
  await lab.requireSameFiles([2, PREFIX], [3, copy])
  report(trafficRow(task, bytes, usage, peer))
  report(timeRow(task, usage.seconds, '`tar \\| ssh tar`', peer.seconds))
  report(echo)
  await lab.cleanUp()
  report(memoryRow(task, peakMemoryBytes, (await move(lab, bytes / 10)).peakMemoryBytes))
}

async function move(lab: RemoteLab, bytes: number) {
  await lab.createVolume(2, PREFIX, bytes)
  // The sample image ignores SIGTERM.
  await lab.shell(
    1,
    `docker service create --detach --name ${PREFIX} --mount source=${PREFIX},target=/data --constraint node.hostname==node2 --stop-signal KILL ${IMAGE}
    until docker service ps ${PREFIX} --format '{{.CurrentState}}' | grep Running; do sleep 0.2; done`,
  )
  return withApp(lab, async (app) => {
    const measureEcho = await openTerminal(lab, app, 3)
    const moving = lab.measure(() =>
      app.run({ kind: 'service.move', service: PREFIX, node: 'node3', image: IMAGE }),
    )
    const echo = await measureEcho('during the move', () => moving)
    await lab.requireSameFiles([2, PREFIX], [3, PREFIX])
    return { usage: await moving, echo, peakMemoryBytes: app.takePeakMemory() }
  })
}

import { describe, expect, it, onTestFinished } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { freshFolder, removeFolder, startLabInstance } from '#testing/lab/isolatedLabApp.ts'
import { formatOperation } from '#testing/lab/labApp.ts'

describe.skipIf(!canStartLab)('a restart of Docker, on the lab', { timeout: 600_000 }, () => {
  it('keeps a service with its data, and leaves no pin', async () => {
    const lab = await freshLab({ hosts: 2, managers: 1, system: 'server' })
    const folder = freshFolder()
    const swarmdeck = await startLabInstance(lab, folder)
    onTestFinished(async () => {
      await swarmdeck.close()
      await lab.down()
      removeFolder(folder)
    }, 120_000)
    const sh = async (script: string) => (await lab.exec('node1', 'sh', '-ec', script)).trim()
    // The second service makes Swarm prefer node2.
    await sh(`create='docker service create -q --stop-grace-period 1s --constraint node.hostname==node1'
      $create --name wiki --mount src=wiki,dst=/data registry.lab:5000/web:1.0
      $create --name load --replicas 3 registry.lab:5000/web:1.0
      docker service update -d --constraint-rm node.hostname==node1 wiki
      docker exec $(docker ps -qf name=wiki) sh -c 'echo saved > /data/page'`)
    const connectionId = await swarmdeck.connect('node1', 'admin')
    const backup = { kind: 'swarm.backup', node: 'node1', consent: true } as const
    await eventually(async () => void (await swarmdeck.preview(connectionId, backup)), 60_000)

    const ended = await swarmdeck.runToEnd(connectionId, backup, 300_000)

    expect(ended.state, formatOperation(ended)).toBe('converged')
    await eventually(async () =>
      expect(await sh('docker service ps wiki --format {{.Node}}')).toBe('node1\nnode1'),
    )
    expect(await sh('docker exec $(docker ps -qf name=wiki) cat /data/page')).toBe('saved')
    expect(
      await sh('docker service inspect wiki --format {{.Spec.TaskTemplate.Placement.Constraints}}'),
    ).toBe('[]')
  })
})

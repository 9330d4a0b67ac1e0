// Tests on a real swarm that health knows where a service's current data is after a move, a node failure and a
// restore.
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { type LabDestination, openDestination } from '#testing/backups/labDestination.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

const TIMEOUT_MS = 120_000

describe.skipIf(!hasLab)('a service without its current data', { timeout: 600_000 }, () => {
  let lab: LabApp
  let storage: LabDestination
  beforeAll(async () => {
    lab = await labApp([1, 2, 3], true, { shareCheckIntervalMs: 1000 })
    storage = await openDestination('disk')
    await storage.addTo(lab)
  })
  afterAll(async () => {
    await lab.close()
    await storage.close()
  })

  const docker = (command: string): string => dockerOn(1, ...command.split(' '))
  const waitUntilRunning = (service: string, node: string) =>
    eventually(async () => {
      const tasks = await clientOf(lab).services.tasks({ connectionId: lab.connectionId, service })
      const nodeId = docker(`node inspect --format {{.ID}} ${node}`)
      expect(tasks.filter(({ phase }) => phase === 'running')).toMatchObject([{ nodeId }])
    }, TIMEOUT_MS)
  async function create(name: string, mount: string): Promise<void> {
    const flags = '--stop-grace-period 100ms --update-monitor 1s --constraint node.hostname==node2'
    docker(
      `service create -d --name ${name} ${flags} --mount ${mount},target=/data registry.lab:5000/web:1.0`,
    )
    await waitUntilRunning(name, 'node2')
  }
  const expectFindings = (...expected: string[]) =>
    eventually(async () => {
      const { reasons } = await clientOf(lab).cluster.health({ connectionId: lab.connectionId })
      const found = reasons.flatMap(({ kind, text }) => (kind === 'dataLeft' ? text : []))
      expect(found.sort()).toEqual(expected)
    }, TIMEOUT_MS)

  it('is reported if the Docker CLI returns it to the copy that a move left behind', async () => {
    const pin = async (from: string, to: string) => {
      docker(
        `service update -d --constraint-rm node.hostname==${from} --constraint-add node.hostname==${to} moved`,
      )
      await waitUntilRunning('moved', to)
    }
    await create('moved', 'type=volume,source=moved')
    await runToSuccess(lab, { kind: 'service.move', service: 'moved', node: 'node3' })
    await pin('node3', 'node2')
    await expectFindings('moved is running on old data that a move left behind')
    await pin('node2', 'node3')
    await expectFindings()
    docker('service rm moved')
  })

  it('is reported until it is pinned, also by an installation that missed the outage', async () => {
    await create('app', 'type=volume,source=app')
    docker('service update --constraint-rm node.hostname==node2 --constraint-add node.role==worker app')
    labScript('kill', 'node2')
    await waitUntilRunning('app', 'node3')
    labScript('start', 'node2')
    await eventually(
      async () => expect(docker('service ps app')).toMatch(/node2 +Shutdown +(Failed|Shutdown)/),
      TIMEOUT_MS,
    )
    const text = 'app started on node3 without its data'
    const other = await labApp([1])
    onTestFinished(async () => void (await other.close()))
    const findOnOther = async () =>
      (await clientOf(other).cluster.health({ connectionId: other.connectionId })).reasons.find(
        ({ kind }) => kind === 'dataLeft',
      )
    await eventually(async () => expect(await findOnOther()).toMatchObject({ text }))

    docker('swarm update --task-history-limit 1')
    onTestFinished(() => void docker('swarm update --task-history-limit 5'))
    await runToSuccess(lab, { kind: 'service.restart', service: 'app' })
    await eventually(async () => expect(docker('service ps app')).not.toContain('node2'))
    const sources = [{ kind: 'volume', volume: 'app', node: 'node3' } as const]
    tryOn(3, 'touch', '/var/lib/docker/volumes/app/_data/row')
    await runToSuccess(lab, { kind: 'backup.create', sources, destination: 'disk', meanwhile: 'stop' })
    await waitUntilRunning('app', 'node3')
    await expectFindings(text)

    await runToSuccess(other, (await findOnOther())?.alternative?.action ?? expect.fail())
    await expectFindings()
    docker('service rm app')
  })

  it('is not reported for failed starts, disposable data or an external volume that is not local', async () => {
    for (const node of [2, 3])
      dockerOn(node, ...'volume create -o type=tmpfs -o device=tmpfs external'.split(' '))
    const images = {
      crash: 'crash',
      sick: 'sick',
      cache: 'web',
      external: 'web',
      control: 'web',
    }
    for (const [name, image] of Object.entries(images))
      docker(
        `service create -d --name ${name} --stop-grace-period 100ms --restart-condition none --constraint node.hostname==node2 ` +
          `--mount source=${name},target=/${name} -l swarmdeck.data.disposable=/cache registry.lab:5000/${image}:1.0`,
      )
    for (const [name, image] of Object.entries(images)) {
      const state = image === 'web' ? /Running +Running/ : /Failed/
      await eventually(async () => expect(docker(`service ps ${name}`)).toMatch(state), TIMEOUT_MS)
      docker(
        `service update -d --image registry.lab:5000/web:2.0 --constraint-rm node.hostname==node2 --constraint-add node.hostname!=node2 --constraint-add node.role==worker ${name}`,
      )
      await waitUntilRunning(name, 'node3')
    }
    await expectFindings('control started on node3 without its data')
    docker(`service rm ${Object.keys(images).join(' ')}`)
  })

  it('is reported after its node fails, until its data is restored', async () => {
    for (const node of [2, 3]) tryOn(node, 'mkdir', '-p', '/srv/up')
    await create('folder', 'type=bind,source=/srv/up')
    for (const name of ['rebuilt', 'restored']) {
      await create(name, `type=volume,source=${name}`)
      tryOn(2, 'touch', `/var/lib/docker/volumes/${name}/_data/row`)
      const sources = [{ kind: 'volume', volume: name, node: 'node2' } as const]
      await runToSuccess(lab, { kind: 'backup.create', sources, destination: 'disk' })
    }
    for (const name of ['folder', 'rebuilt', 'restored'])
      docker(
        `service update -d --constraint-rm node.hostname==node2 --constraint-add node.role==worker ${name}`,
      )
    labScript('kill', 'node2')
    const folder = 'folder started on node3 without its data'
    const empty = (name: string) => `${name} started on node3 without its data`
    await expectFindings(folder, empty('rebuilt'), empty('restored'))
    await waitUntilRunning('restored', 'node3')

    const [backup] = await storage.listBackups('restored')
    await runToSuccess(lab, {
      kind: 'backup.restore',
      destination: 'disk',
      copy: backup?.path ?? '',
      name: 'restored',
      into: { kind: 'newVolume', volume: 'restored-2', node: 'node3', move: true },
      acceptDataLoss: true,
    })
    await waitUntilRunning('restored', 'node3')
    await expectFindings(folder, empty('rebuilt'))

    docker('service rm folder')
    const scope = { kind: 'node', node: 'node2' } as const
    await runToSuccess(lab, { kind: 'cluster.rebuild', scope, acceptDataLoss: true })
    await expectFindings()
    await runToSuccess(lab, { kind: 'service.move', service: 'restored', node: 'node1' })
    await waitUntilRunning('restored', 'node1')
    await expectFindings()
  })
})

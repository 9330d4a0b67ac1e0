// Checks that a service that Swarmdeck has stopped or paused soon runs again if a node or a connection fails.
import { mkdirSync, readdirSync } from 'node:fs'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { freshFolder, removeFolder, startLabInstance, type LabInstance } from '#testing/lab/isolatedLabApp.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
const MAX_OUTAGE_MS = 90_000
/** Drops the packets of the open SSH connections, as after a change of Wi-Fi. New connections work. */
const DROP_CONNECTIONS = `for port in $(awk '$2 ~ /:0016$/ && $4 == "01" { sub(/.*:/, "", $3); print $3 }' /proc/net/tcp); do
  iptables -w -I INPUT -p tcp --dport 22 --sport $((0x$port)) -j DROP; iptables -w -I OUTPUT -p tcp --sport 22 --dport $((0x$port)) -j DROP; done`
const BLOCK_SSH = 'INPUT -p tcp --dport 22 -j DROP'

describe.skipIf(!canStartLab)('losing a node while a service is stopped', { timeout: 600_000 }, () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance
  let connection = ''
  let service = { name: '', node: '', checksum: '' }
  const sh = async (node: string, script: string) => (await lab.exec(node, 'sh', '-ec', script)).trim()
  const readChecksum = () =>
    sh(service.node, `docker exec $(docker ps -q --filter name=^${service.name}.1) busybox md5sum /data/file`)
  const dropConnections = async () =>
    void (await Promise.all(['node1', 'node2'].map((node) => sh(node, DROP_CONNECTIONS))))
  const isStopped = async () =>
    (await sh('node1', `docker service inspect -f '{{.Spec.Mode.Replicated.Replicas}}' ${service.name}`)) ===
    '0'
  const isCopying =
    (filter: string, containers = 1) =>
    async () =>
      Number(await sh(service.node, `docker ps -aq --filter ${filter} | wc -l`)) >= containers

  async function create(name: string, node: string, megabytes: number, script = ':'): Promise<void> {
    await sh(
      'node1',
      `docker service create --name ${name} --constraint node.hostname==${node} --mount source=${name},target=/data --update-monitor 1s --stop-grace-period 5s --no-healthcheck ${IMAGE} sh -c '${script}; sleep 100000 & wait'`,
    )
    await sh(
      node,
      `docker exec $(docker ps -q --filter name=^${name}.1) busybox dd if=/dev/urandom of=/data/file bs=1M count=${megabytes}`,
    )
    service = { name, node, checksum: '' }
    service.checksum = await readChecksum()
  }
  async function expectRecovery(
    action: ActionInput,
    isReady: () => Promise<boolean>,
    fail: () => Promise<unknown>,
  ) {
    const started = await swarmdeck.run(connection, action)
    await expect.poll(isReady, { timeout: 240_000, interval: 100 }).toBe(true)
    const running = `docker ps -q --no-trunc --filter status=running --filter name=^${service.name}.1`
    const stopping = await sh(service.node, running)
    await fail()
    const failedAt = Date.now()
    await expect
      .poll(async () => ['', stopping].includes(await sh(service.node, running)), {
        timeout: MAX_OUTAGE_MS,
        interval: 500,
      })
      .toBe(false)
    const seconds = Math.round((Date.now() - failedAt) / 1000)
    const operation = await swarmdeck.until(started, ({ state }) => state !== 'running', 240_000)
    process.stdout.write(`${service.name} ran again after ${seconds} s\n`)
    expect(await readChecksum()).toBe(service.checksum)
    return operation
  }
  const backUp = (meanwhile: 'run' | 'pause' | 'stop'): ActionInput => ({
    kind: 'backup.create',
    destination: 'disk',
    sources: [{ kind: 'volume', volume: service.name, node: service.node }],
    meanwhile,
  })

  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, managers: 1 })
    swarmdeck = await startLabInstance(lab, folder)
    connection = await swarmdeck.connect('node1')
    mkdirSync(`${folder}/backups`)
    const place = { kind: 'folder', path: `${folder}/backups` } as const
    await swarmdeck.app.handlers.backups.saveDestination(
      { name: 'disk', place, isNew: true },
      swarmdeck.context,
    )
  })
  afterEach(() => sh('node1', `docker service rm ${service.name}`))
  afterAll(async () => {
    await swarmdeck.close()
    await lab.down()
    removeFolder(folder)
  })

  it('reverts a move after the connections were dropped', async () => {
    await create('dropped', 'node1', 1, 'trap "head -c 15000000 /dev/urandom >/data/last" TERM')
    const move = { kind: 'service.move', service: 'dropped', node: 'node2' } as const
    const { state } = await expectRecovery(move, isStopped, () => sh('node2', DROP_CONNECTIONS))
    expect(state).toBe('failed')
  })

  it.each(['stop', 'pause'] as const)(
    'ends a backup (%s) after the connections were dropped',
    async (meanwhile) => {
      await create(meanwhile, 'node2', 100)
      // The first helper container checks the files while the service still runs. The second reads them.
      const isReading =
        meanwhile === 'pause' ? isCopying('status=paused') : isCopying('name=swarmdeck-backup', 2)
      await expectRecovery(backUp(meanwhile), isReading, dropConnections)
    },
  )

  it('ends a restore in place after the connections were dropped', async () => {
    await create('restored', 'node2', 1)
    expect((await swarmdeck.runToEnd(connection, backUp('run'))).state).toBe('converged')
    const files = readdirSync(`${folder}/backups`, { recursive: true, encoding: 'utf8' })
    const copy = files.find((file) => /restored.*\.json$/.test(file)) ?? ''
    const restore = {
      kind: 'backup.restore',
      destination: 'disk',
      copy,
      name: 'restored',
      into: { kind: 'inPlace' },
    } as const
    await expectRecovery(restore, isStopped, dropConnections)
  })

  it('ends a migration if its node no longer accepts SSH', async () => {
    await create('migrated', 'node2', 300)
    onTestFinished(async () => void (await sh('node2', `iptables -w -D ${BLOCK_SSH}`)))
    const migration = {
      kind: 'volume.migrate',
      volume: 'migrated',
      name: 'new',
      copy: true,
      stopFirst: true,
      options: {},
      image: IMAGE,
    } as const
    await expectRecovery(migration, isCopying('label=swarmdeck.volume-copy=migrated'), () =>
      sh('node2', `iptables -w -I ${BLOCK_SSH}`),
    )
  })

  it('reverts a move after the target node was unplugged, and removes the copy later', async () => {
    await create('unplugged', 'node1', 1)
    const move = { kind: 'service.move', service: 'unplugged', node: 'node2' } as const
    await eventually(async () => void (await swarmdeck.preview(connection, move)))
    expect((await expectRecovery(move, isStopped, () => lab.lab('cut', 'node2'))).state).toBe('failed')
    await lab.lab('heal', 'node2')
    await expect
      .poll(() => sh('node2', 'docker volume ls -q --filter name=unplugged'), {
        timeout: 180_000,
        interval: 1000,
      })
      .toBe('')
  })
})

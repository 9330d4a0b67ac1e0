// Blocks SSH to a worker while a backup has paused a service on it.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { keychain } from '#testing/appFixture.ts'
import { type LabDestination, openDestination } from '#testing/backups/labDestination.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'
import { deployByCli, removeStack } from '#testing/lab/labStack.ts'
import { clientOf } from '#testing/storage/volumeMigrationFixture.ts'

const TIMEOUT_MS = 300_000
const stackFile = `
services:
  web:
    image: registry.lab:5000/web:1.0
    stop_grace_period: 1s
    volumes: [ 'data:/data' ]
    deploy: { placement: { constraints: [ node.hostname==node2 ] } }
volumes: { data: {} }
`
const findPaused = (): string => dockerOn(2, 'ps', '--quiet', '--filter', 'status=paused')
const onWorker = (script: string): string => labScript('exec', 'node2', 'sh', '-ec', script)
const SSH_RULE = 'INPUT -p tcp --dport 22 -j DROP'
const allowSsh = (): string => onWorker(`iptables -D ${SSH_RULE} || true`)

describe.skipIf(!hasLab)('a backup that loses a worker during a pause', { timeout: 3 * TIMEOUT_MS }, () => {
  const homeDir = mkdtempSync(join(tmpdir(), 'swarmdeck-lost-worker-'))
  const start = () => labApp([1, 2, 3], true, { homeDir, secrets: keychain })
  let lab: LabApp
  let storage: LabDestination

  beforeAll(async () => {
    deployByCli('lost', { 'stack.yml': stackFile })
    // The huge sparse file keeps the backup running.
    await eventually(
      () =>
        void onWorker(
          'docker ps | grep lost_web; truncate -s 500G $(docker volume inspect -f {{.Mountpoint}} lost_data)/large',
        ),
      60_000,
    )
    lab = await start()
    storage = await openDestination('disk')
    await storage.addTo(lab)
  }, TIMEOUT_MS)
  afterAll(async () => {
    allowSsh()
    await lab.close()
    await Promise.all([storage.close(), removeStack('lost')])
    // A helper container that lost its connection stays until the next backup.
    await eventually(
      () =>
        void onWorker('docker ps -aqf volume=lost_data | xargs -r docker rm -f; docker volume rm lost_data'),
      60_000,
    )
    rmSync(homeDir, { recursive: true, force: true })
  }, TIMEOUT_MS)

  async function loseWorker() {
    const sources = [{ kind: 'volume', volume: 'lost_data', node: 'node2' } as const]
    const backup = await lab.run({ kind: 'backup.create', sources, destination: 'disk', meanwhile: 'pause' })
    await eventually(() => expect(findPaused()).not.toBe(''), TIMEOUT_MS)
    onWorker(`iptables -I ${SSH_RULE}`)
    return backup
  }

  async function listAlerts() {
    for await (const alerts of clientOf(lab).alerts.watch({ connectionId: lab.connectionId }))
      return alerts.filter(({ text }) => text === 'lost_web was left paused')
    return []
  }

  it('alerts until the worker responds, also across a restart, and then unpauses the service', async () => {
    const { error } = await lab.until(await loseWorker(), ({ state }) => state === 'failed', TIMEOUT_MS)
    const command = expect.stringContaining(`docker unpause ${findPaused()}`)
    expect(error).toMatchObject({ hint: command })
    await eventually(
      async () => expect(await listAlerts()).toMatchObject([{ because: command, endedAt: null }]),
      TIMEOUT_MS,
    )

    await lab.close()
    lab = await start()
    await eventually(() => expect(lab.app.logged.join()).toContain('could not be reverted yet'), TIMEOUT_MS)
    expect(await listAlerts()).toMatchObject([{ endedAt: null }])

    allowSsh()
    await eventually(() => expect(findPaused()).toBe(''), 60_000)
    await eventually(
      async () => expect(await listAlerts()).toMatchObject([{ endedAt: expect.any(String) }]),
      TIMEOUT_MS,
    )
  })

  it('unpauses the service if the worker returns while the backup waits', async () => {
    const backup = await loseWorker()
    await lab.until(backup, ({ detail }) => detail.includes('still paused'), TIMEOUT_MS)
    allowSsh()
    await lab.stop(backup)
    expect(findPaused()).toBe('')
  })
})

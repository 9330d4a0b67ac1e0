// The actions that need real servers, each followed by `expectSettled`.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { pinnedImage } from '#shared/imageTags.ts'
import { keychain } from '#testing/appFixture.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { connectTestApp } from '#testing/lab/labApp.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'
import { listKindsOf } from '#testing/actions/actionTests.ts'
import { expectSettled } from '#testing/settled/expectSettled.ts'
import { deployFromWindow, readTemplate } from '#testing/settled/templateFixture.ts'

const image = 'registry.lab:5000/web:1.0'
/** The lab's kernel may have no IPVS. */
const except = (['problem', 'alert'] as const).map((check) => ({ check, text: /ip_vs/ }))

test.skipIf(!canStartLab)('servers settle', { timeout: 1_800_000 }, async () => {
  const lab = await freshLab({ hosts: 2, managers: 1, system: 'server' })
  onTestFinished(() => lab.down())
  await lab.lab('databases')
  const key = readFileSync(join(lab.folder, 'node2', 'host_key.pub'), 'utf8')
    .split(' ', 2)
    .join(' ')
  const deck = await connectTestApp(
    () => lab.ssh('node1'),
    () => [{ host: lab.address('node2'), port: 22, key }],
    true,
    { secrets: keychain },
  )
  onTestFinished(async () => void (await deck.close()))
  const { connectionId } = deck
  const { swarm, cluster, nodes } = clientOf(deck)
  const source = await readTemplate(deck, 'shop', { WEB_IMAGE: image })
  const files = source.files.map((file) => ({
    ...file,
    text: file.text.replace(pinnedImage('postgres'), 'registry.lab:5000/postgres:15'),
  }))
  await deployFromWindow(deck, 'shop', { ...source, files })

  const kinds = new Set<string>()
  async function settle(action: ActionInput): Promise<void> {
    kinds.add(action.kind)
    await runToSuccess(deck, action, 600_000)
    const failure = await expectSettled(deck, { except, timeoutMs: 120_000 }).catch(String)
    expect.soft(failure, action.kind).toBeUndefined()
  }

  const address = `${lab.net}.99`
  await settle({ kind: 'cluster.testOverlay', image })
  await settle({ kind: 'cluster.restrictPorts' })
  await settle({ kind: 'cluster.allowAddress', address })
  await settle({ kind: 'cluster.revokeAddress', address })
  await settle({ kind: 'cluster.unrestrictPorts' })
  const { id: node } = await nodes.get({ connectionId, node: 'node2' })
  await lab.exec('node2', 'systemctl', 'stop', 'docker.socket', 'docker')
  await settle({ kind: 'swarm.startEngine', node, name: 'node2' })
  await settle({ kind: 'swarm.backup', node: 'node1', consent: true })
  await settle({ kind: 'swarm.restore', backup: (await swarm.backups({ connectionId }))[0]!.id })
  await settle({ kind: 'swarm.rotateCa' })
  await settle({ kind: 'swarm.autolock', on: true, keepKey: true })
  await eventually(
    async () =>
      void (await lab.exec(
        'node1',
        'grep',
        '-q',
        'ENCRYPTED',
        '/var/lib/docker/swarm/certificates/swarm-node.key',
      )),
  )
  await lab.exec('node1', 'systemctl', 'restart', 'docker')
  await eventually(() =>
    expect(cluster.health({ connectionId })).rejects.toMatchObject({ code: 'swarm.locked' }),
  )
  await settle({ kind: 'swarm.unlock', allManagers: true })
  expect(listKindsOf('servers').filter((kind) => !kinds.has(kind))).toEqual([])
})

// Runs the main jobs as a sudo user on a server with sudo-rs and the Rust coreutils.
import { globSync } from 'node:fs'
import { describe, expect, it, onTestFinished } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'
import { connectTestApp } from '#testing/lab/labApp.ts'
import {
  failedSteps,
  freshFolder,
  labDraft,
  removeFolder,
  startSetupInstance,
} from '#testing/lab/swarmSetupApp.ts'
import { deployFromWindow } from '#testing/settled/templateFixture.ts'
import { runSetup } from '#testing/setup/appFixture.ts'
import { runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

const STACK = `services:
  web:
    image: registry.lab:5000/web:1.0
    stop_grace_period: 100ms
    volumes: [data:/data]
volumes:
  data:
`
const FILE = '/var/lib/docker/volumes/shop_data/_data/file'

describe.skipIf(!canStartLab)('a server with sudo-rs and the Rust coreutils', () => {
  it('supports setup, deploy, backup and restore', { timeout: 400_000 }, async () => {
    const lab = await freshLab({ hosts: 1, system: 'server-rust' })
    onTestFinished(() => lab.down())
    const [home, path] = [freshFolder(), freshFolder()]
    onTestFinished(() => [home, path].forEach(removeFolder))
    const sh = (script: string) => lab.exec('node1', 'sh', '-ec', script)
    expect(await sh('sudo --version 2>&1; stat --version')).toMatch(/sudo-rs.*uutils/s)
    // sudo-rs lacks this setting, and warns about it on every call.
    await sh('echo Defaults logfile=/var/log/sudo.log >>/etc/sudoers; gpasswd -d ops docker')
    expect(await sh('sudo true 2>&1')).toContain('logfile')

    const wizard = await startSetupInstance(home)
    try {
      const endpoint = { ...lab.ssh('node1', 'ops'), sudoPassword: 'swarm' }
      const id = await labDraft(wizard, lab, ['node1'], 1, {
        machines: [{ id: 'node1', way: { kind: 'own', endpoint } }],
      })
      const { operation } = await runSetup(wizard, id)
      expect([operation.state, failedSteps(operation)]).toEqual(['converged', []])
    } finally {
      await wizard.end()
    }

    const deck = await connectTestApp(
      () => lab.ssh('node1', 'admin'),
      () => [],
    )
    onTestFinished(async () => void (await deck.close()))
    const { app, context } = deck
    await deployFromWindow(deck, 'shop', {
      files: [{ path: 'compose.yaml', text: STACK, encoding: 'utf8' }],
      compose: ['compose.yaml'],
      env: {},
      profiles: [],
    })
    await sh(`yes text | head -c 30000000 >${FILE}; chown 70:71 ${FILE}; chmod 640 ${FILE}`)
    const describeFile = () => sh(`sha256sum ${FILE}; stat -c '%u %g %a' ${FILE}`)
    const original = await describeFile()

    const destination = 'disk'
    await app.handlers.backups.saveDestination(
      { name: destination, place: { kind: 'folder', path }, isNew: true },
      context,
    )
    const readSentBytes = async () => Number(await sh('cat /sys/class/net/eth0/statistics/tx_bytes'))
    const sentBefore = await readSentBytes()
    await runToSuccess(deck, {
      kind: 'backup.create',
      sources: [{ kind: 'volume', volume: 'shop_data', node: 'node1' }],
      destination,
    })
    expect((await readSentBytes()) - sentBefore, 'the node compresses the backup').toBeLessThan(3e6)

    await sh(`rm ${FILE}`)
    const [copy = ''] = globSync('*/shop_data/*.json', { cwd: path })
    await runToSuccess(deck, {
      kind: 'backup.restore',
      destination,
      copy,
      name: 'shop_data',
      into: { kind: 'inPlace' },
    })
    expect(await describeFile()).toBe(original)
  })
})

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { action } from '#shared/actions/index.ts'
import { startDemoEngine } from '../../../../demo/engine.ts'
import { keychain } from '#testing/appFixture.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { connectTestApp } from '#testing/lab/labApp.ts'
import { expectSettled } from '#testing/settled/expectSettled.ts'
import { deployFromWindow, readTemplate } from '#testing/settled/templateFixture.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

test(
  'a manual backup ends a rule’s failure once it covers the rule’s data',
  { timeout: 180_000 },
  async () => {
    const hostname = (number: number) => `node${number}`
    const engine = await startDemoEngine({ nodes: 3, services: 0, speed: 10, randomEvents: false, hostname })
    const deck = await connectTestApp(
      () => ({ kind: 'local', socket: engine.socketPath }),
      () => [],
      true,
      { secrets: keychain, worksInBackground: true },
    )
    const path = mkdtempSync(join(tmpdir(), 'swarmdeck-backed-up-'))
    onTestFinished(async () => {
      await deck.close()
      await engine.close()
      rmSync(path, { recursive: true })
    })
    const { connectionId } = deck
    const client = clientOf(deck)
    const backUp = (sources: unknown[]) =>
      action.parse({ kind: 'backup.create', destination: 'disk', sources })
    await client.backups.saveDestination({ name: 'disk', place: { kind: 'folder', path }, isNew: true })
    const { id } = await client.automation.add({
      connectionId,
      name: 'Yearly',
      on: true,
      overlap: 'skip',
      when: { kind: 'schedule', words: '0 3 1 1 *', cron: '0 3 1 1 *', timeZone: 'UTC', catchUp: true },
      actions: [backUp([{ kind: 'database', service: 'shop_db' }])],
    })
    await client.automation.run({ id })
    const isFailing = async () => (await client.automation.get({ id })).isFailing
    await eventually(async () => expect(await isFailing()).toBe(true))
    await deployFromWindow(deck, 'shop', await readTemplate(deck, 'shop'))
    await expect(expectSettled(deck, { timeoutMs: 1 })).rejects.toThrow('Backup failed')

    await runToSuccess(deck, backUp([]))

    await expectSettled(deck, { timeoutMs: 100_000 })
    expect(await isFailing()).toBe(false)
  },
)

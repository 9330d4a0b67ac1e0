// The part of testPackage.ts that needs a lab. The packaged app installs its always-on host on a node without
// Node.js. The host then has to back up and send an alert while the app is closed, after a reboot.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { expect as baseExpect, type Page } from '@playwright/test'
import { freshLab } from '../../e2e/lab/freshLab.ts'
import { startNodeRegistry } from '../../e2e/lab/nodeRegistry.ts'
import { countClicks } from '../../e2e/pages/countClicks.ts'
import type { Client } from '#shared/contract/index.ts'

export interface HostTestApp {
  /** Starts the app on the same data folder each time, and quits it after `task`. */
  withWindow<T>(env: Record<string, string>, task: (page: Page) => Promise<T>): Promise<T>
  connectClient(page: Page): Promise<Client>
  giveToUser(path: string): void
}

/** Compressing and uploading Node.js takes minutes while other labs use the CPU. */
const TIMEOUT_MS = 480_000
const expect = baseExpect.configure({ timeout: TIMEOUT_MS })
const WEBHOOK_PORT = 18_462

export async function checkAlwaysOnHost(app: HostTestApp): Promise<void> {
  const cleanups: Array<() => unknown> = []
  try {
    await runChecks(app, (cleanup) => cleanups.unshift(cleanup))
  } finally {
    for (const cleanup of cleanups) await cleanup()
  }
}

async function runChecks(app: HostTestApp, defer: (cleanup: () => unknown) => void): Promise<void> {
  const lab = await freshLab({ hosts: 1, system: 'server', managers: 1 })
  defer(() => lab.down())
  const registry = await startNodeRegistry()
  defer(registry.close)
  const messages: string[] = []
  const webhook = createServer((request, response) => {
    void text(request).then((body) => messages.push(body) && response.end())
  })
  await once(webhook.listen(WEBHOOK_PORT, `${lab.net}.1`), 'listening')
  defer(() => webhook.close().closeAllConnections())

  const sh = async (script: string) => (await lab.exec('node1', 'sh', '-ec', script)).trim()
  const rest = (path: string, options = '') =>
    sh(
      `curl -fsS ${options} -H "Authorization: Bearer $(cat /var/lib/swarmdeck/token)" http://127.0.0.1:7780/api/${path}`,
    )
  const env = { npm_config_registry: registry.url }
  app.giveToUser(lab.key)
  assert.equal(await sh('command -v node nodejs || true'), '')
  await sh(
    'docker service create -q --name web --stop-grace-period 1s --mount src=pages,dst=/data registry.lab:5000/web:1.0',
  )

  const ruleId = await app.withWindow(env, async (page) => {
    const home = page.url()
    const client = await app.connectClient(page)
    const { id: connectionId } = await client.connections.add({
      name: 'lab',
      endpoint: lab.ssh('node1', 'admin'),
    })
    const place = { kind: 'ssh', endpoint: lab.ssh('node1', 'ops'), path: '~' } as const
    await client.backups.saveDestination({ name: 'vault', place, passphrase: 'open sesame', isNew: true })
    await client.alerts.addChannel({
      kind: 'webhook',
      name: 'Chat',
      target: `http://${lab.net}.1:${WEBHOOK_PORT}/`,
    })
    const schedule = await client.automation.readSchedule({ schedule: '0 3 1 1 *', timeZone: 'UTC' })
    const { id } = await client.automation.add({
      connectionId,
      name: 'Nightly backup',
      on: true,
      when: { kind: 'schedule', ...schedule },
      actions: [{ kind: 'backup.create', sources: [], destination: 'vault' }],
    })
    await client.connections.connect({ id: connectionId })
    await expect.poll(() => client.alwaysOn.servers()).toHaveLength(1)

    await page.goto(home)
    const clicks = await countClicks(page)
    await page.getByRole('link', { name: 'Settings' }).click()
    await page.getByRole('button', { name: 'Install on a server…' }).click()
    const dialog = page.getByRole('dialog')
    await expect(dialog).toContainText('node1 is a node of lab')
    await dialog.getByRole('button', { name: 'Install on node1' }).click()
    await expect(dialog.getByRole('button', { name: /^(Done|Cancel)$/ })).toBeVisible()
    assert.match(await dialog.innerText(), /1 rule moved to node1/)
    assert.equal(await clicks(), 3)
    return id
  })

  const bootId = await sh('cat /proc/sys/kernel/random/boot_id')
  await sh('systemctl reboot').catch(() => {})
  await expect(async () => {
    assert.notEqual(await sh('cat /proc/sys/kernel/random/boot_id'), bootId)
    await sh('docker node ls')
  }).toPass({ timeout: TIMEOUT_MS })
  const changeRule = (body: object) =>
    rest(`automation/${ruleId}`, `-X PATCH -H 'Content-Type: application/json' -d '${JSON.stringify(body)}'`)
  await expect(() => changeRule({ schedule: '* * * * *' })).toPass({ timeout: TIMEOUT_MS })
  await sh('docker service create -d --name broken registry.lab:5000/crash:1.0')
  await expect
    .poll(() => rest(`automation/${ruleId}/runs`), { intervals: [2000] })
    .toContain('"outcome":"done"')
  await changeRule({ schedule: '0 3 1 1 *' })
  assert.match(await sh('find /home/ops -type f -path "*pages*"'), /pages/)
  await expect.poll(() => messages.join()).toContain('broken')

  await app.withWindow(env, async (page) => {
    await page.getByRole('navigation', { name: 'Clusters' }).getByRole('link', { name: /^lab/ }).click()
    await page.getByRole('link', { name: 'Automation' }).click()
    await expect(page.getByRole('row', { name: /Nightly backup/ }).first()).toContainText('Backed up pages')
    await page.getByRole('link', { name: /^Alerts/ }).click()
    await expect(page.getByRole('main').getByText('Webhook at')).toHaveText([/sent by node1/])
    await page.getByRole('link', { name: 'Overview', exact: true }).click()
    await expect(page.getByRole('list', { name: 'Current problems' })).toContainText('broken')
  })

  await sh('docker service rm broken; sleep 60')
  const memory = await sh('grep VmRSS /proc/$(systemctl show -p MainPID --value swarmdeck)/status')
  process.stdout.write(`     The idle host uses ${Math.round(Number(/\d+/.exec(memory)?.[0]) / 1024)} MiB.\n`)
}

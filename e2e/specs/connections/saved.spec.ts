// Adds, edits and removes connections that need no SSH.
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { createServer } from 'node:tls'
import { z } from 'zod'
import { expect, test } from '../../fixtures/connect.ts'
import { socketOf } from '../../fixtures/demoSwarm.ts'
import { Screen } from '../../pages/cluster.ts'

test('adds a local socket next to another cluster, renames it and removes it', async ({
  show,
  swarm,
  swarmdeck,
  docker,
}) => {
  await docker.run('only-here', 'nginx:1.27')
  const { page, welcome, connection } = await show()
  const demo = await welcome.openDemo()
  const dialog = await welcome.addByAddress()
  await dialog.local(join(swarmdeck.home, 'missing.sock'), 'local')
  await dialog.test()
  await expect(dialog.error).toHaveAttribute('data-code', /^docker\.not(Found|Running)$/)
  await dialog.local(socketOf(swarm))
  await dialog.test()
  await expect(dialog.successMessage).toContainText('node1')
  await dialog.add()
  // Both demo engines have the same swarm ID, so the dialog warns about a duplicate.
  await dialog.root.getByRole('button', { name: 'Add anyway' }).click()
  await connection.status.getByText('Connected').hover()
  await expect(connection.page.getByRole('tooltip')).toContainText(socketOf(swarm))

  const local = await Screen.ofOverview(page)
  await local.go('Services')
  await expect(local.table('Services').rows).toHaveText([/only-here/])
  await demo.goTo('services')
  await expect(demo.table('Services').row('shop_api')).toBeVisible()
  await expect(demo.table('Services').row('only-here')).toBeHidden()

  await welcome.show()
  const edit = await welcome.edit('local')
  await edit.field('Name').fill('DEMO SWARM')
  await edit.root.getByRole('button', { name: 'Save changes' }).click()
  await expect(edit.field('Name')).toHaveAttribute('aria-invalid', 'true')
  await edit.field('Name').fill('renamed')
  await edit.save()
  await welcome.choose('renamed', 'Remove…')
  await page.getByRole('dialog').getByRole('button', { name: 'Remove renamed' }).click()
  await expect(welcome.card('renamed')).toBeHidden()
  await expect(welcome.card('Demo swarm')).toBeVisible()
  expect(await docker.list('service', 'ls')).toMatchObject([{ Name: 'only-here' }])
})

test('validates a TLS address and connects to it', async ({ show, swarm, swarmdeck }) => {
  // The same self-signed certificate is used as the CA, server and client certificate.
  const [cert, key] = [join(swarmdeck.home, 'cert.pem'), join(swarmdeck.home, 'key.pem')]
  const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1'
  execFileSync('openssl', [...request.split(' '), '-keyout', key, '-out', cert], { stdio: 'ignore' })
  const pem = readFileSync(cert)
  const proxy = createServer({ ca: pem, cert: pem, key: readFileSync(key), requestCert: true }, (client) => {
    const engine = connect(socketOf(swarm))
    client.on('error', () => engine.destroy())
    engine.on('error', () => client.destroy())
    client.pipe(engine).pipe(client)
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  try {
    const { port } = z.object({ port: z.number() }).parse(proxy.address())
    const { welcome, connection } = await show()
    const dialog = await welcome.addByAddress()
    await dialog.tls({ name: 'tls', host: '127.0.0.1', port: 65_536, ca: cert, cert, key })
    await dialog.add()
    await expect(dialog.field('Port')).toHaveAttribute('aria-invalid', 'true')
    await dialog.field('Port').fill(String(port))
    await dialog.add()
    await connection.expectConnected()
  } finally {
    proxy.close()
  }
})

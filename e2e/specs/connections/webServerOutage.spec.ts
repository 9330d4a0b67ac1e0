// Tests what an open page does when Swarmdeck's web server stops.
import { createServer } from 'node:net'
import { expect, screenOf, test } from '../../fixtures/connect.ts'
import { startBrowserHost } from '../../fixtures/browserHost.ts'

test(
  'the page reports that the server was killed, and reconnects only if the access token is unchanged',
  { tag: '@browser' },
  async ({ page, folders }) => {
    test.setTimeout(240_000)
    const port = await findFreePort()
    const start = (token: string) =>
      startBrowserHost(folders, ['--demo', '--port', String(port), '--token', token])
    const first = await start('the-token-of-this-page')
    const { connection } = screenOf(page)
    try {
      await page.goto(first.address)
      await connection.expectConnected()
      await first.kill()
      await expect(connection.banner).toBeVisible()
      await expect(
        page.getByRole('region', { name: 'Nodes', exact: true }),
        'the last known state stays visible',
      ).toBeVisible()
    } finally {
      await first.kill()
    }
    const second = await start('the-token-of-this-page')
    try {
      await expect(connection.banner).toBeHidden({ timeout: 60_000 })
      await connection.expectConnected()
    } finally {
      await second.kill()
    }
    await expect(connection.banner).toBeVisible()
    const third = await start('another-token-of-another-run')
    try {
      await expect(page.getByRole('alert')).toHaveAttribute('data-code', 'rpc.forbidden', { timeout: 60_000 })
    } finally {
      await third.stop()
    }
  },
)

function findFreePort(): Promise<number> {
  return new Promise((resolve) => {
    const probe = createServer().listen(0, '127.0.0.1', () => {
      const address = probe.address()
      probe.close(() => resolve(typeof address === 'object' && address !== null ? address.port : 0))
    })
  })
}

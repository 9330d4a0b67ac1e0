// An SSH server that nobody here knows: what first contact looks like, on any machine.
import type { Page } from '@playwright/test'
import ssh2 from 'ssh2'
import { Welcome } from '../../e2e/pages/connectWelcome.ts'
import { keyPair } from '../../src/testing/docker/keyPairFixture.ts'

export interface Stranger {
  readonly port: number
  close(): void
}

/** Has a key of its own and lets nobody in. */
export async function startStranger(): Promise<Stranger> {
  const { private: key } = keyPair()
  const server = new ssh2.Server({ hostKeys: [key] }, (client) => {
    client.on('authentication', (context) => context.reject())
    client.on('error', () => {})
  })
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', () => resolve())
  })
  const address = server.address()
  return {
    port: typeof address === 'object' && address !== null ? address.port : 0,
    close: () => void server.close(),
  }
}

/** Tests a connection toward it, up to the question about its key. */
export const meet =
  ({ port }: Stranger) =>
  async (page: Page): Promise<void> => {
    const dialog = await new Welcome(page).addByAddress()
    await dialog.ssh({
      name: 'stranger',
      host: '127.0.0.1',
      port,
      user: 'deploy',
      login: 'password',
      secret: 'x',
    })
    await dialog.test()
    await page.getByRole('dialog', { name: /^First contact/ }).waitFor()
  }

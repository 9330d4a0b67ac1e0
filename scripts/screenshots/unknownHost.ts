// A local SSH server with an unknown host key. It lets the screenshot script capture the host key dialog
// without a test swarm.
import type { Page } from '@playwright/test'
import ssh2 from 'ssh2'
import { Welcome } from '../../e2e/pages/welcome.ts'
import { keyPair } from '#testing/docker/keyPairFixture.ts'

export interface UnknownHost {
  readonly port: number
  close(): void
}

/** Starts an SSH server that has a newly generated host key and rejects every login. */
export async function startUnknownHost(): Promise<UnknownHost> {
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

/** Uses the app to test a connection to the server, then waits for the host key dialog. */
export const openHostKeyDialog =
  ({ port }: UnknownHost) =>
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
    await page.getByRole('dialog', { name: /^Verify the host key/ }).waitFor()
  }

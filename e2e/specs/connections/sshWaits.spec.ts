// Swarmdeck shows why an SSH connection is delayed: the agent needs approval, or the server may limit connections.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { screenOf, startAgent, trustHosts } from '../../fixtures/connect.ts'
import { expect, test } from '../../fixtures/machines.ts'
import { SetupPages } from '../../pages/setupPages.ts'

/** Logs each request, and approves it when the test creates the file `approval`. */
const askpassScript = `#!/bin/sh
cd "$(dirname "$0")"
echo asked >>requests
until rm approval; do kill -0 $PPID || exit 1; sleep 0.2; done
`

test.use({
  hosts: { hosts: 1, managers: 1 },
  hostEnv: async ({ desktopSession, folders, machines }, provide) => {
    trustHosts(folders, machines, 'node1')
    const askpass = join(folders.home, 'askpass')
    writeFileSync(askpass, askpassScript, { mode: 0o755 })
    const agent = await startAgent(desktopSession, folders.home, machines.key, askpass)
    await provide({ SSH_AUTH_SOCK: agent.socket })
    agent.stop()
  },
})

test(
  'shows the wait for the SSH agent, and the pause after refusals',
  { tag: '@lab' },
  async ({ machines, swarmdeck }) => {
    test.setTimeout(300_000)
    const host = machines.address('node1')
    const agentWait = `Waiting for your SSH agent to approve the login to root@${host}`
    const approve = () => writeFileSync(join(swarmdeck.home, 'approval'), '')
    const countRequests = () => readFileSync(join(swarmdeck.home, 'requests'), 'utf8').match(/asked/g)?.length

    await test.step('the wizard', async () => {
      const setup = new SetupPages(await swarmdeck.open())
      await setup.open()
      await setup.check(`root@${host}`)
      await expect(setup.server(host)).toContainText(agentWait)
      approve()
      await expect(setup.server('node1')).toContainText('checks passed')
      expect(countRequests()).toBe(1)
      await swarmdeck.restart()
    })

    await test.step('a connection test', async () => {
      const { welcome, connection } = screenOf(await swarmdeck.open())
      const dialog = await welcome.addByAddress()
      await dialog.ssh({ name: 'prod', host, user: 'root' })
      await dialog.test()
      await expect(dialog.root).toContainText(agentWait)
      approve()
      await expect(dialog.successMessage).toContainText('node1')
      await expect(dialog.root).not.toContainText(agentWait)
      await dialog.add()
      await connection.expectConnected()
      expect(countRequests()).toBe(2)
      await swarmdeck.restart()
    })

    await test.step('a saved cluster', async () => {
      const rejectSsh = ['INPUT', '-p', 'tcp', '--dport', '22', '-j', 'REJECT']
      await machines.exec('node1', 'iptables', '-I', ...rejectSsh)
      const { page, welcome, connection } = screenOf(await swarmdeck.open())
      await welcome.openCluster('prod')
      await expect(connection.notice).toContainText('Retries are paused', { timeout: 60_000 })
      await machines.exec('node1', 'iptables', '-D', ...rejectSsh)
      await connection.notice.getByRole('button', { name: 'Try now' }).click()
      await expect(page.getByRole('main')).toContainText(agentWait)
      approve()
      await connection.expectConnected()
      expect(countRequests()).toBe(3)
    })
  },
)

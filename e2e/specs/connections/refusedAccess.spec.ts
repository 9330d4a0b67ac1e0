// Counts failures in the servers' own logs, as fail2ban does.
import { clusterPages } from '#api/clusterPages.ts'
import { trustHosts } from '../../fixtures/connect.ts'
import { expect, test } from '../../fixtures/machines.ts'
import { Cluster } from '../../pages/cluster.ts'

test.use({ hosts: { hosts: 3, system: 'server', managers: 1 } })

test(
  'opening every page causes one rejected login or refused sudo per node',
  { tag: '@lab' },
  async ({ machines, swarmdeck, cli }) => {
    test.setTimeout(400_000)
    const sh = async (node: string, script: string) => (await machines.exec(node, 'sh', '-ec', script)).trim()
    // sudo needs a password everywhere. node2 also rejects the key, and node3 denies access to Docker.
    await sh('node2', 'mv /home/ops/.ssh /home/ops/saved')
    await sh('node3', 'gpasswd -d ops docker')
    await sh(
      'node1',
      `docker service create -q --name web --mode global --label com.docker.stack.namespace=shop \
    --mount source=data,target=/data registry.lab:5000/web:1.0`,
    )
    const task = (await cli('node1', 'service', 'ps', '-q', '--no-trunc', '-f', 'node=node2', 'web')).trim()
    const nodeIds = (await sh('node1', 'docker node inspect -f {{.ID}} node1 node2 node3')).split('\n')
    const count = async (node: string, text: string) =>
      Number(await sh(node, `journalctl --sync; journalctl | grep -c '${text}' || :`))
    const countFailures = () =>
      Promise.all([
        count('node1', 'a password is required'),
        count('node2', 'authenticating user ops'),
        count('node3', 'a password is required'),
      ])

    trustHosts(swarmdeck, machines, 'node2', 'node3')
    const id = await swarmdeck.save({ name: 'lab', endpoint: machines.ssh('node1', 'ops') })
    const screen = await new Cluster(swarmdeck, id).open()
    await expect.poll(countFailures, { timeout: 60_000 }).toEqual([1, 1, 1])
    for (const route of [
      ...clusterPages.map(({ path }) => path).filter((path) => !path.includes(':')),
      ...nodeIds.flatMap((nodeId) =>
        ['tasks', 'metrics', 'logs', 'details'].map((tab) => `nodes/${nodeId}?tab=${tab}`),
      ),
      ...['', '/logs', '/metrics', '/files'].map((tab) => `services/web${tab}`),
      ...['', '/logs', '/metrics', '/files', '/terminal'].map((tab) => `services/web/tasks/${task}${tab}`),
      'stacks/shop',
      'networks/ingress',
      'storage/data',
      'storage',
    ]) {
      await screen.goTo(route)
      await screen.page.waitForTimeout(700)
    }
    // Storage scans the nodes every 30 seconds.
    await screen.page.waitForTimeout(32_000)
    expect(await countFailures()).toEqual([1, 1, 1])

    await sh('node1', `echo 'ops ALL=(ALL) NOPASSWD:ALL' >/etc/sudoers.d/ops`)
    await sh('node2', 'mv /home/ops/saved /home/ops/.ssh')
    await sh('node3', 'gpasswd -a ops docker')
    for (const nodeId of nodeIds) {
      await screen.goTo(`nodes/${nodeId}?tab=details`)
      await screen.main.getByRole('button', { name: /^Test (again|connection)$/ }).click()
      await expect(screen.button('Test connection')).toBeEnabled()
      await expect(screen.button('Test again')).toBeHidden()
    }
    await expect.poll(() => count('node1', 'sudo:session.*opened')).toBeGreaterThan(0)
    expect(await count('node2', 'Accepted publickey for ops')).toBe(1)
  },
)

// The REST contract of the life of nodes: roles, labels, removal. On machines of the test's own; the docker command line is the
// oracle. The routes that make, join, unlock and end a swarm: src/main/server/rest/cluster.test.ts.
import type { FreshLab } from '../../lab/freshLab.ts'
import { meet } from '../../fixtures/connect.ts'
import { expect, test } from '../../fixtures/machines.ts'
import type { Rest } from '../../fixtures/rest.ts'

const settled = { timeout: 60_000 }

/** Saves a connection to each machine; resolves to what makes a path ask through that one. */
async function connected(rest: Rest, machines: FreshLab, ...nodes: readonly string[]) {
  const ids = new Map<string, string>()
  for (const node of nodes) {
    const { data } = await rest.post('/api/connections', { name: node, endpoint: machines.ssh(node) })
    ids.set(node, String(data.id))
  }
  return (node: string, path: string) =>
    `/api/swarm/${path}${path.includes('?') ? '&' : '?'}connection=${ids.get(node)}`
}

/** A service that can run anywhere and ends at once when told to. */
const quick = ['--detach', '--quiet', '--stop-grace-period=1s', '--name']
const web = 'registry.lab:5000/web:1.0'

test.describe('REST', { tag: '@browser' }, () => {
  test.describe('on nodes', () => {
    test.use({ hosts: { hosts: 4, managers: 1 } })

    test('changes roles and labels, and removes nodes that live or died', async ({
      rest,
      folders,
      machines,
      cli,
    }) => {
      test.setTimeout(240_000)
      // The way to node2 is closed: nobody vouched for its key.
      meet(folders, machines, 'node1', 'node3', 'node4')
      const on = await connected(rest, machines, 'node1')
      const at = (path: string) => on('node1', path)
      const listed = async () => (await cli.list('node', 'ls')).map((node) => `${node.Hostname}`).sort()
      expect(await rest.put(at('nodes/node2/role'), { role: 'boss' })).toMatchObject({
        status: 400,
        field: 'role',
      })
      expect(await rest.put(at('nodes/nobody/role'), { role: 'manager' })).toMatchObject({
        status: 404,
        code: 'engine.notFound',
      })
      expect(await rest.put(at('nodes/node1/role'), { role: 'worker', force: true })).toMatchObject({
        status: 409,
        code: 'swarm.lastManager',
      })
      expect((await rest.put(at('nodes/node2/role'), { role: 'manager' })).data).toMatchObject({
        target: { kind: 'node', name: 'node2' },
      })
      await expect
        .poll(async () => (await cli.inspect('node', 'node2')).ManagerStatus?.Reachability, settled)
        .toBe('reachable')
      await expect
        .poll(async () => (await rest.put(at('nodes/node2/role'), { role: 'worker' })).status, settled)
        .toBe(200)
      await expect
        .poll(async () => (await cli.inspect('node', 'node2')).ManagerStatus ?? null, settled)
        .toBeNull()
      await rest.put(at('nodes/node2/labels'), { labels: { zone: 'a' } })
      expect((await cli.inspect('node', 'node2')).Spec.Labels).toEqual({ zone: 'a' })

      expect(await rest.delete(at('nodes/nobody'))).toMatchObject({ status: 404, code: 'engine.notFound' })
      expect(await rest.delete(at('nodes/node1'))).toMatchObject({ status: 400, field: 'node' })
      expect(await rest.delete(at('nodes/node3?force=maybe'))).toMatchObject({ status: 400, field: 'force' })

      // It cannot be told to leave: said at once, and nothing is changed.
      expect(await rest.delete(at('nodes/node2'))).toMatchObject({
        code: 'ssh.hostKeyUnknown',
        details: { forcible: true },
      })
      expect((await cli.inspect('node', 'node2')).Spec.Availability).toBe('active')

      await cli('node1', 'service', 'create', ...quick, 'web', '--replicas', '4', web)
      const gone = await rest.delete(at('nodes/node3'))
      expect(gone.data).toMatchObject({ state: 'converged', target: { name: 'node3' } })
      expect(await listed()).toEqual(['node1', 'node2', 'node4'])
      expect(await cli('node3', 'info', '--format', '{{.Swarm.LocalNodeState}}')).toBe('inactive')

      await machines.lab('kill', 'node4')
      await expect.poll(async () => (await cli.inspect('node', 'node4')).Status.State, settled).toBe('down')
      expect(await rest.delete(at('nodes/node4'))).toMatchObject({ status: 200 })
      expect(await listed()).toEqual(['node1', 'node2'])

      const forced = await rest.delete(at('nodes/node2?force=true'))
      expect(forced.status).toBe(200)
      expect(await listed()).toEqual(['node1'])
    })
  })

  test.describe('read-only', () => {
    test.use({ hosts: { hosts: 1, managers: 1 } })

    test('connections change nothing of the swarm', async ({ rest, machines, cli }) => {
      await rest.post('/api/connections', { name: 'look', readOnly: true, endpoint: machines.ssh('node1') })
      const key = `SWMKEY-1-${'A'.repeat(43)}`
      const joinToken = await cli('node1', 'swarm', 'join-token', '-q', 'worker')
      const refusals = [
        await rest.post('/api/swarm/init', { advertiseAddr: machines.address('node1') }),
        await rest.post('/api/swarm/join', { remoteAddrs: machines.address('node1'), joinToken }),
        await rest.post('/api/swarm/leave', { force: true }),
        await rest.post('/api/swarm/unlock', { key }),
        await rest.post('/api/swarm/join-token/worker/rotate'),
        await rest.put('/api/swarm/nodes/node1/role', { role: 'worker' }),
        await rest.delete('/api/swarm/nodes/node1?force=true'),
      ]
      for (const refusal of refusals)
        expect(refusal).toMatchObject({ status: 403, code: 'connection.readOnly' })
      expect(await cli('node1', 'swarm', 'join-token', '-q', 'worker')).toBe(joinToken)
      // Who holds a token can change everything: to ask for one is no mere look.
      expect((await rest.get('/api/swarm/join-token/worker')).code).toBe('connection.readOnly')
    })
  })
})

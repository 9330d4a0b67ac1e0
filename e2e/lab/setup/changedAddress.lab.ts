// Follows the offered repairs after a server's address has changed, or a worker was cloned. These hosts have no
// firewall, so such a node stays ready. `newAddress.spec.ts` covers firewalls.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { endpoint } from '#shared/model/connection.ts'
import type { Setup } from '#shared/model/setup/setup.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { connectTestApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { labServers } from '#testing/lab/swarmSetupApp.ts'

describe.skipIf(!canStartLab)('changed addresses and clones', { timeout: 600_000 }, () => {
  const image = 'registry.lab:5000/web:1.0'
  let lab: FreshLab
  let app: LabApp

  const run = (node: string, script: string) => lab.exec(node, 'sh', '-ec', script)
  const keyOf = (node: string) => ({
    host: lab.address(node),
    port: 22,
    key: readFileSync(join(lab.folder, node, 'host_key.pub'), 'utf8')
      .split(' ', 2)
      .join(' '),
  })
  const trust = (node: string) =>
    app.app.handlers.connections.trustHostKey({ ...keyOf(node), remember: 'app' }, app.context)
  const readHealth = () => app.app.handlers.cluster.health({ connectionId: app.connectionId }, app.context)
  const expectProblems = (...expected: object[]) =>
    eventually(async () => expect((await readHealth()).reasons).toMatchObject(expected), 240_000)
  const testNetwork = async () =>
    (await app.app.handlers.nodes.testNetwork({ connectionId: app.connectionId }, app.context)).latest
  const checkServer = async (node: string): Promise<Setup> => {
    const { setup } = app.app.handlers
    const { id } = await setup.create({ connectionId: app.connectionId }, app.context)
    const choices = {
      machines: labServers(lab, [node]),
      plans: { [node]: { role: 'worker' as const, advertise: null } },
      repairs: { [`${node}/swarm.leave`]: true },
      verifyImage: image,
    }
    await setup.change({ id, choices }, app.context)
    // The check cannot test connectivity while Swarmdeck reconnects after a restart of Docker.
    await eventually(async () => {
      await setup.check({ id }, app.context)
      await eventually(async () =>
        expect((await setup.get({ id }, app.context)).notReady?.details?.['isChecking']).not.toBe(true),
      )
      const { notReady, checks } = await setup.get({ id }, app.context)
      expect(notReady?.field, JSON.stringify(checks[0]?.findings)).not.toBe('reach')
    }, 60_000)
    return setup.get({ id }, app.context)
  }
  const listBlockers = ({ checks }: Setup) =>
    checks.flatMap(({ findings }) =>
      findings.flatMap((each) => (each.severity === 'blocking' ? each.text : [])),
    )
  const runSetup = async ({ id }: Setup) =>
    app.until(
      await app.app.handlers.setup.run({ id }, app.context),
      ({ state }) => state !== 'running',
      400_000,
    )
  const expectSetup = async (setup: Setup) => {
    const operation = await runSetup(setup)
    expect(operation.state, formatOperation(operation)).toBe('converged')
  }
  const removeOldEntry = () =>
    eventually(async () => {
      const action = (await readHealth()).ongoing.find(({ kind }) => kind === 'nodeLeft')?.action?.action
      expect(action && (await app.runToEnd(action)).state).toBe('converged')
    })

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3 })
    await run('node1', `docker swarm init --advertise-addr ${lab.address('node1')}`)
    app = await connectTestApp(
      () => lab.ssh('node1'),
      () => ['node1', 'node2', 'node3'].map(keyOf),
      true,
    )
    await expectProblems()
  }, 400_000)
  afterAll(async () => {
    await app?.close()
    await lab.down()
  })

  it('names the only manager’s old address until both repairs are done', async () => {
    const old = lab.address('node1')
    await lab.lab('readdress', 'node1', '51')
    await trust('node1')
    await app.app.handlers.connections.update(
      { id: app.connectionId, endpoint: endpoint.parse(lab.ssh('node1')) },
      app.context,
    )
    await expectProblems({ kind: 'addressGone', text: `node1 still advertises its old address, ${old}` })
    expect(listBlockers(await checkServer('node2'))).toEqual([
      `The manager node1 still advertises its old address, ${old}`,
    ])

    await run(
      'node1',
      /docker swarm init[^”]*/.exec((await readHealth()).reasons[0]?.remedy ?? '')?.[0] ?? 'false',
    )
    const listed = { kind: 'addressGone', text: `node1 is still listed at its old address, ${old}` }
    await expectProblems({ ...listed, action: null })
    if (
      listBlockers(await checkServer('node2')).includes('The manager node1 cannot create overlay networks')
    ) {
      await run('node1', 'service docker stop; service docker start')
      await eventually(async () => expect(listBlockers(await checkServer('node2'))).toEqual([]))
    }
    const setup = await checkServer('node2')
    expect(formatOperation(await runSetup(setup))).toContain(`still listed at its old address, ${old}`)
    await expectProblems({ ...listed, action: { action: { kind: 'swarm.renewAddress' } } })
    const update = await app.runToEnd({ kind: 'swarm.renewAddress', node: 'node1' }, 400_000)
    expect(update.state, formatOperation(update)).toBe('converged')
    await expectSetup(setup)
    await expectProblems()
  })

  it('makes a clone leave, and keeps the original', async () => {
    const nodeId = (await run('node2', 'docker info -f {{.Swarm.NodeID}}')).trim()
    const state = await run('node2', 'tar -C /var/lib/docker -cz swarm engine-id | base64 -w0')
    await run(
      'node3',
      `service docker stop; echo ${state} | base64 -d | tar -C /var/lib/docker -xz; service docker start`,
    )
    await run(
      'node1',
      `docker service create -d --name db --stop-grace-period 1s --constraint node.hostname==node2 ${image}`,
    )
    await eventually(async () => {
      const { reasons } = await readHealth()
      expect(reasons).toContainEqual(
        expect.objectContaining({ kind: 'nodeCloned', text: 'node2 has a clone' }),
      )
      expect(reasons.flatMap(({ action }) => action ?? [])).toEqual([])
    })
    expect((await checkServer('node2')).repairs.map(({ id }) => id)).not.toContain('node2/swarm.leave')
    const setup = await checkServer('node3')
    expect(listBlockers(setup)).toContain(`This server is a clone of the node at ${lab.address('node2')}`)
    const { error } = await runSetup(setup)
    if (error) {
      expect(error.hint).toContain('restart Docker on the original')
      await run('node2', 'service docker stop; service docker start')
      await eventually(async () => expect(await run('node1', 'docker node ls')).not.toContain('Down'))
      await expectSetup(setup)
    }
    await expectProblems()
    expect(
      await run('node1', `docker node inspect ${nodeId} -f '{{.Description.Hostname}} {{.Status.State}}'`),
    ).toBe('node2 ready\n')
  })

  it('names a worker’s old address without a manual test, and rejoins the worker', async () => {
    const old = lab.address('node3')
    await testNetwork()
    await lab.lab('readdress', 'node3', '53')
    const rejoin = { address: lab.address('node3') }
    await expectProblems({ kind: 'addressGone', rejoin })
    await trust('node3')
    expect((await testNetwork())?.broken[0]?.reason).toContain(`still advertises its old address, ${old}`)
    await expectProblems({
      kind: 'networkBroken',
      text: `node3 still advertises its old address, ${old}`,
      rejoin,
    })
    const setup = await checkServer('node3')
    expect(listBlockers(setup)).toEqual([
      `The server is now at ${rejoin.address}, but still advertises ${old}`,
    ])
    await expectSetup(setup)
    await removeOldEntry()
    expect((await testNetwork())?.broken).toEqual([])
    await expectProblems()
  })

  it('names the old address of one of three managers', async () => {
    for (const node of ['node2', 'node3'])
      expect((await app.runToEnd({ kind: 'node.role', node, role: 'manager' })).state).toBe('converged')
    // A new manager saves its Raft state shortly after the promotion.
    await eventually(
      async () => void (await run('node3', 'ls /var/lib/docker/swarm/raft/wal*/*.wal; docker node ls')),
    )
    const old = lab.address('node3')
    await lab.lab('readdress', 'node3', '63')
    await trust('node3')
    await eventually(async () => {
      await testNetwork()
      expect(JSON.stringify((await readHealth()).reasons)).toContain(`old address, ${old}`)
    })
    let setup = await checkServer('node3')
    if (setup.notReady !== null) {
      expect((await app.runToEnd({ kind: 'node.role', node: 'node3', role: 'worker' })).state).toBe(
        'converged',
      )
      setup = await checkServer('node3')
    }
    await expectSetup(setup)
    await removeOldEntry()
    expect((await testNetwork())?.broken).toEqual([])
    await expectProblems()
  })
})

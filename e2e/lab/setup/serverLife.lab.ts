// Follows rented servers through a setup, a join by command, a power cut with autolock, and a new address.
// Each step does only what Swarmdeck offers.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { contract } from '#shared/contract/index.ts'
import type { SetupChoices } from '#shared/model/setup/setup.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import type { Operation } from '#shared/state/operation.ts'
import { firstOf } from '#shared/util/streams.ts'
import { keychain } from '#testing/appFixture.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { freshFolder, removeFolder, startLabInstance, type LabInstance } from '#testing/lab/isolatedLabApp.ts'
import { formatOperation } from '#testing/lab/labApp.ts'
import { labServers } from '#testing/lab/swarmSetupApp.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
const MANAGERS = ['node1', 'node2', 'node3']
const NODES = [...MANAGERS, 'node4']
const TIMEOUT_MS = 300_000

describe.skipIf(!canStartLab)('the life of four servers', () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance
  let connectionId: string

  const start = () => startLabInstance(lab, folder, { secrets: keychain, worksInBackground: true })
  const runOn = (node: string, script: string) => lab.exec(node, 'bash', '-ec', script)
  const readHealth = () => swarmdeck.app.handlers.cluster.health({ connectionId }, swarmdeck.context)
  async function listProblems() {
    const client = localClient(contract, swarmdeck.app.handlers, swarmdeck.context.caller)
    return (await firstOf(client.problems.watch({ connectionId }))).flatMap(({ problems }) => problems)
  }
  async function expectConverged(operation: Operation): Promise<void> {
    const ended = await swarmdeck.until(operation, ({ state }) => state !== 'running', 2 * TIMEOUT_MS)
    expect(ended.state, formatOperation(ended)).toBe('converged')
  }
  const run = async (action: ActionInput) => expectConverged(await swarmdeck.run(connectionId, action))

  async function runWizard(nodes: string[], role: 'manager' | 'worker', choices: Partial<SetupChoices>) {
    const { context } = swarmdeck
    const { setup } = swarmdeck.app.handlers
    const { id } = await setup.create({ connectionId }, context)
    const machines = labServers(lab, nodes, 'admin')
    const plans = Object.fromEntries(nodes.map((node) => [node, { role, advertise: null }]))
    await setup.change({ id, choices: { machines, plans, verifyImage: IMAGE, ...choices } }, context)
    await setup.check({ id }, context)
    await eventually(async () => expect((await setup.get({ id }, context)).notReady).toBeNull(), TIMEOUT_MS)
    await expectConverged(await setup.run({ id }, context))
    return setup.get({ id }, context)
  }

  /** Each node's container fetches a page from every other one, by the addresses that Docker's DNS returns. */
  const expectTraffic = () =>
    eventually(async () => {
      const script = `for ip in $(nslookup -type=a tasks.web | sed -n "s/^Address: //p"); do timeout 3 wget -qO /dev/null $ip && echo ok; done`
      for (const node of NODES)
        expect(await runOn(node, `docker exec $(docker ps -qf name=^web) sh -c '${script}'`), node).toBe(
          'ok\n'.repeat(NODES.length),
        )
    }, TIMEOUT_MS)
  const expectNoProblems = () =>
    eventually(async () => {
      expect((await readHealth()).reasons).toEqual([])
      expect(await listProblems()).toEqual([])
    }, TIMEOUT_MS)

  beforeAll(async () => {
    lab = await freshLab({ hosts: 4, system: 'server' })
    swarmdeck = await start()
    await swarmdeck.trustHosts()
  }, 2 * TIMEOUT_MS)
  afterAll(async () => {
    await swarmdeck?.close()
    await lab.down()
    removeFolder(folder)
  })

  it('ends with traffic between all nodes and no problem', { timeout: 8 * TIMEOUT_MS }, async () => {
    const { nodes, swarm } = swarmdeck.app.handlers
    connectionId = (await runWizard(MANAGERS, 'manager', { name: 'prod' })).connectionId ?? ''

    // Join tokens asks for the address, and then shows both commands.
    await run({ kind: 'cluster.allowAddress', address: lab.address('node4') })
    await runOn('node4', await nodes.ufwCommand({ connectionId }, swarmdeck.context))
    await runOn('node4', (await swarm.joinToken({ connectionId, role: 'worker' }, swarmdeck.context)).command)
    await runOn(
      'node1',
      `docker network create -d overlay shared
      docker service create -d --name web --mode global --network shared --endpoint-mode dnsrr --stop-grace-period 1s ${IMAGE}`,
    )
    await expectTraffic()

    await run({ kind: 'swarm.autolock', on: true })
    await swarm.keepUnlockKey({ connectionId, keep: true }, swarmdeck.context)
    await expectNoProblems()

    // The power cut also hits the computer that runs Swarmdeck.
    await swarmdeck.close()
    for (const node of NODES) await lab.lab('kill', node)
    for (const node of NODES) await lab.lab('start', node)
    swarmdeck = await start()
    await eventually(() => expect(readHealth()).rejects.toMatchObject({ code: 'swarm.locked' }))
    await run({ kind: 'swarm.unlock', allManagers: true })
    await expectTraffic()
    await expectNoProblems()

    const oldAddress = lab.address('node4')
    await lab.lab('readdress', 'node4', '54')
    await eventually(async () =>
      expect(await listProblems()).toContainEqual(expect.objectContaining({ rejoin: expect.anything() })),
    )
    await swarmdeck.trustHosts()
    await runWizard(['node4'], 'worker', { repairs: { 'node4/swarm.leave': true } })
    const findRemoval = async () =>
      (await readHealth()).ongoing.find(({ kind }) => kind === 'nodeLeft')?.action?.action
    await eventually(async () => expect(await findRemoval()).toBeDefined())
    await run((await findRemoval())!)

    await expectTraffic()
    const { latest } = await swarmdeck.app.handlers.nodes.testNetwork({ connectionId }, swarmdeck.context)
    expect(latest?.broken).toEqual([])
    await expectNoProblems()
    for (const node of NODES) expect(await runOn(node, 'ufw show added'), node).not.toContain(oldAddress)
  })
})

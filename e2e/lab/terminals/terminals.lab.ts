// Tests terminals on a real swarm. It opens a node terminal, and a task terminal on each of three nodes.
// One node is behind a jump host.
import { rmSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { HandlerContext } from '#shared/contract/index.ts'
import type { Terminal, TerminalTarget } from '#shared/model/containers/terminal.ts'
import type { App } from '../../../src/main/app.ts'
import { testApp } from '#testing/appFixture.ts'
import { hasLab, labDeps, labScript, sshTo, tryOn } from '#testing/lab/labMachines.ts'
import type { TransportDeps } from '#core/dockerEndpoints/transportDeps.ts'
import { HELPER_IMAGE } from '#core/images/helperImage.ts'
import { eventually } from '#testing/lab/eventually.ts'

const context: HandlerContext = {
  signal: new AbortController().signal,
  caller: { via: 'desktop', user: 'ana' },
}
const service = 'terminals'
const image = 'registry.lab:5000/web:1.0'

describe.skipIf(!hasLab)('terminals on the lab', () => {
  let deps: TransportDeps
  let app: App
  let connectionId = ''
  let list: readonly Terminal[] = []

  beforeAll(async () => {
    deps = await labDeps()
    app = await testApp(deps)
    const added = await app.handlers.connections.add(
      { name: 'lab', readOnly: false, endpoint: sshTo(1) },
      context,
    )
    connectionId = added.id
    void (async () => {
      for await (const all of app.handlers.terminals.watch(undefined, context)) list = all
    })()
    await app.handlers.cluster.statistics({ connectionId }, context)
    // node3 is reached only through node2.
    const { host, port, user, auth, hostKey } = sshTo(2)
    const endpoint = sshTo(3, { jump: [{ host, port, user, auth, hostKey }] })
    const nodes = await app.handlers.nodes.list({ connectionId }, context)
    const node = nodes.find(({ hostname }) => hostname === 'node3')?.id ?? ''
    await app.handlers.nodes.setLink({ connectionId, node, endpoint }, context)
    tryOn(1, 'docker', 'service', 'rm', service)
    // Lengthen the heartbeat period, because Swarm replaces a node's tasks after three missed heartbeats (15 s by
    // default). On a busy host, the planned 10 s outage can stretch to 15 s.
    tryOn(1, 'docker', 'swarm', 'update', '--dispatcher-heartbeat', '30s')
    labScript(
      'exec',
      'node1',
      'docker',
      'service',
      'create',
      '--quiet',
      '--detach',
      // Stop containers immediately, so that leftovers from a previous test run are not mistaken for new ones.
      '--stop-grace-period',
      '0s',
      '--name',
      service,
      '--mode',
      'global',
      image,
    )
    await eventually(async () => expect(await running()).toHaveLength(3))
  })
  afterAll(async () => {
    tryOn(1, 'docker', 'swarm', 'update', '--dispatcher-heartbeat', '5s')
    tryOn(1, 'docker', 'service', 'rm', service)
    await app.close()
    rmSync(deps.homeDir, { recursive: true, force: true })
  })

  const running = async () =>
    (await app.handlers.services.tasks({ connectionId, service }, context)).filter(
      ({ phase }) => phase === 'running',
    )
  const open = (target: TerminalTarget): Promise<Terminal> =>
    app.handlers.terminals.open(
      { connectionId, target, shell: '', user: '', size: { cols: 120, rows: 30 } },
      context,
    )
  const stateOf = (id: string) => list.find((each) => each.id === id)?.state

  /**
   * Types a command, even if the shell has not started yet. Waits for the command's output, not just its
   * echo.
   */
  async function expectResponsive(id: string): Promise<void> {
    commandCount += 1
    await app.handlers.terminals.write({ id, text: `echo answer-$((${commandCount}*7))\r` }, context)
    await waitForOutput(id, `answer-${commandCount * 7}`)
  }
  let commandCount = 0
  async function waitForOutput(id: string, wanted: string): Promise<void> {
    const stop = new AbortController()
    let text = ''
    for await (const item of app.handlers.terminals.read({ id }, { ...context, signal: stop.signal })) {
      text += item.text
      if (text.includes(wanted)) break
    }
    stop.abort()
  }
  const processesIn = (node: number): string =>
    tryOn(
      node,
      'sh',
      '-c',
      `docker top $(docker ps -q --filter name=${service}.) -o pid,args | tail -n +2`,
    ).trim()

  it('run a command in a task on each of three nodes, and leave no shell behind', async () => {
    for (const task of await running()) {
      const { id, node } = await open({ kind: 'task', id: task.id })
      await expectResponsive(id)
      const number = Number(node.slice(-1))
      expect(processesIn(number).split('\n').length).toBeGreaterThan(1)
      await app.handlers.terminals.close({ id }, context)
      await eventually(() => expect(processesIn(number).split('\n')).toHaveLength(1))
    }
  })

  it('keep running through a 10 s network outage, in a task, in a debug shell and on a node', async () => {
    labScript('exec', 'node2', 'sh', '-c', `docker pull -q ${image} && docker tag ${image} ${HELPER_IMAGE}`)
    const task = (await running()).find(({ name }) => name.endsWith('node2'))
    const targets: readonly TerminalTarget[] = [
      { kind: 'task', id: task?.id ?? '' },
      { kind: 'task', id: task?.id ?? '', debug: true },
      { kind: 'node', id: task?.nodeId ?? '' },
    ]
    const opened = await Promise.all(targets.map(open))
    for (const { id } of opened) {
      await expectResponsive(id)
      const count = 'i=0; while [ $i -lt 25 ]; do i=$((i+1)); echo count-$i; sleep 1; done\r'
      await app.handlers.terminals.write({ id, text: count }, context)
    }
    labScript('cut', 'node2')
    try {
      await pause(10_000)
      for (const { id } of opened)
        expect(stateOf(id)).toEqual({ state: 'running', silentSince: expect.any(String) })
      // Other requests use a separate connection, which fails immediately.
      await expect(app.handlers.nodes.machine({ connectionId, node: 'node2' }, context)).rejects.toThrow()
    } finally {
      labScript('heal', 'node2')
    }
    for (const { id } of opened) {
      await waitForOutput(id, 'count-25')
      await eventually(() => expect(stateOf(id)).toEqual({ state: 'running' }))
      await expectResponsive(id)
      await app.handlers.terminals.close({ id }, context)
    }
    await eventually(() => expect(processesIn(2).split('\n')).toHaveLength(1))
  })

  it('open a login shell on a node', async () => {
    const nodes = await app.handlers.nodes.list({ connectionId }, context)
    const node = nodes.find(({ hostname }) => hostname === 'node3')
    const { id } = await open({ kind: 'node', id: node?.id ?? '' })
    await expectResponsive(id)
    await eventually(() =>
      expect(list.find((each) => each.id === id)).toMatchObject({ user: 'root', node: 'node3' }),
    )
    await app.handlers.terminals.write({ id, text: 'sleep 4321\r' }, context)
    await eventually(async () =>
      expect(await app.handlers.terminals.program({ id }, context)).toEqual({ name: 'sleep' }),
    )
    await app.handlers.terminals.close({ id }, context)
    await eventually(() => expect(tryOn(3, 'pgrep', '-f', 'sleep 4321').trim()).toBe(''))
  })
})

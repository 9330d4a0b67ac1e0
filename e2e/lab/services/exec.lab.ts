// Tests running commands in real containers on a manager and a worker. The worker's SSH connection goes
// through a relay that the test can disconnect.
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { z } from 'zod'
import type { ActionInput } from '#shared/actions/index.ts'
import { commandResults, type Operation } from '#shared/state/operation.ts'
import { addressOfNode, hasLab, hostKeyOfNode, labScript, sshTo, tryOn } from '#testing/lab/labMachines.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'

type Exec = Extract<ActionInput, { kind: 'service.exec' }>

const WEB_IMAGE = 'registry.lab:5000/web:1.0'
const SERVICES = ['exec-worker', 'exec-global', 'exec-bare']

const exec = (command: Exec['command'], overrides: Partial<Exec> = {}): Exec => ({
  kind: 'service.exec',
  service: 'exec-worker',
  command,
  ...overrides,
})
const outputOf = (operation: Operation): string => commandResults(operation)[0]?.output ?? ''
const hasEnded = ({ state }: Operation): boolean => state !== 'running'
const containerOf = (service: string): string => dockerOn(2, 'ps', '-q', '--filter', `name=${service}.`)
const processesIn = (service: string): string => dockerOn(2, 'top', containerOf(service), '-o', 'pid,args')

describe.skipIf(!hasLab)('commands on the lab', () => {
  let lab: LabApp
  let isRelayUp = true
  const sockets = new Set<Socket>()
  const relay = createServer((client) => {
    if (!isRelayUp) {
      client.destroy()
      return
    }
    const server = connect(22, addressOfNode(2))
    for (const socket of [client, server]) sockets.add(socket.on('error', () => socket.destroy()))
    client.pipe(server).pipe(client)
  })
  const breakConnections = (): void => {
    for (const socket of sockets) socket.destroy()
    sockets.clear()
  }
  const linkWorker = (endpoint: ReturnType<typeof sshTo>) =>
    lab.app.handlers.nodes.setLink({ connectionId: lab.connectionId, node: 'node2', endpoint }, lab.context)
  const started = async (action: Exec): Promise<Operation> =>
    lab.until(await lab.run(action), (now) => outputOf(now).includes('started'))

  beforeAll(async () => {
    tryOn(1, 'docker', 'service', 'rm', ...SERVICES)
    const importBare =
      'set -e; d=$(mktemp -d); cp /bin/busybox $d/sleep; cp /bin/busybox $d/echo; tar -C $d -c . | docker import - exec-bare:1; rm -r $d'
    labScript('exec', 'node2', 'sh', '-c', importBare)
    const create = (name: string, ...rest: string[]) =>
      dockerOn(1, 'service', 'create', '-qd', '--stop-grace-period=0s', '--name', name, ...rest)
    const onWorker = '--constraint=node.hostname==node2'
    create('exec-worker', onWorker, WEB_IMAGE)
    create('exec-global', '--mode=global', WEB_IMAGE)
    create('exec-bare', onWorker, '--no-resolve-image', 'exec-bare:1', '/sleep', '9999')
    await once(relay.listen(0, '127.0.0.1'), 'listening')
    const nodes = dockerOn(1, 'node', 'ls', '-q')
      .split('\n')
      .map((_, index) => index + 1)
    // Leave node2's host key untrusted, so that it is only reachable through the relay.
    lab = await labApp(nodes.filter((node) => node !== 2))
    const { app, connectionId, context } = lab
    await eventually(async () => {
      for (const service of SERVICES) {
        const tasks = await app.handlers.services.tasks({ connectionId, service }, context)
        expect(new Set(tasks.map(({ phase }) => phase))).toEqual(new Set(['running']))
      }
    })
    const relayAddress = {
      host: '127.0.0.1',
      port: z.object({ port: z.number() }).parse(relay.address()).port,
    }
    await app.handlers.connections.trustHostKey(
      { ...relayAddress, key: hostKeyOfNode(2), remember: 'app' },
      context,
    )
    await linkWorker(sshTo(2, relayAddress))
  })
  afterAll(async () => {
    await lab.close()
    breakConnections()
    relay.close()
    tryOn(1, 'docker', 'service', 'rm', ...SERVICES)
  })

  it('reports both output streams and the exit code, with a user and a working directory', async () => {
    const line = 'echo "$(id -u) $PWD it\'s"; sleep 0.2; echo problem >&2; exit 3'
    const ended = await lab.runToEnd(exec(line, { user: '1000', workdir: '/bin' }))
    expect(ended).toMatchObject({
      state: 'failed',
      error: { code: 'command.failed', details: { exitCode: 3 } },
    })
    expect(commandResults(ended)).toMatchObject([{ node: 'node2', output: "1000 /bin it's\nproblem\n" }])
  })

  it('runs once in every task', async () => {
    const ended = await lab.runToEnd(
      exec('echo x >>/runs; cat /runs', { service: 'exec-global', tasks: 'all' }),
    )
    const nodes = dockerOn(1, 'node', 'ls', '--format', '{{.Hostname}}').split('\n')
    expect(ended.state).toBe('converged')
    expect(commandResults(ended).toSorted((a, b) => a.node.localeCompare(b.node))).toMatchObject(
      nodes.map((node) => ({ node, exitCode: 0, output: 'x\n' })),
    )
  })

  it('keeps the end of a long output', async () => {
    const [result] = commandResults(await lab.runToEnd(exec('seq 1 500000')))
    expect(result).toMatchObject({ exitCode: 0, truncated: true })
    expect(result?.output).toHaveLength(64 * 1024)
    expect(result?.output.endsWith('\n500000\n')).toBe(true)
  })

  it.each([{ user: 'nobody-here' }, { workdir: '/nowhere' }])('fails with %o', async (overrides) => {
    const ended = await lab.runToEnd(exec('true', overrides))
    expect(ended.state).toBe('failed')
    expect(`${ended.detail}${outputOf(ended)}`).toMatch(/nobody-here|nowhere/)
  })

  it('kills every process of a command that times out, and no others', async () => {
    const other = await started(exec('echo started; sleep 700'))
    const container = containerOf('exec-worker')
    const line = 'trap "" TERM; (setsid sleep 601 &); (env -i sleep 602 &); exec env -i sleep 603'
    const ended = await lab.runToEnd(exec(line, { timeoutSeconds: 2 }))
    expect(ended).toMatchObject({ state: 'failed', error: { details: { timedOut: true, stopped: true } } })
    expect(processesIn('exec-worker')).not.toContain('sleep 60')
    expect(processesIn('exec-worker')).toContain('sleep 700')
    expect(await lab.stop(other)).toMatchObject({ state: 'stopped' })
    expect(processesIn('exec-worker')).not.toContain('sleep 700')
    expect(containerOf('exec-worker')).toBe(container)
  })

  it('gives a canceled command time to clean up if it runs as another user', async () => {
    const line = 'trap "echo cleaned; exit" TERM; echo started; sleep 604 & wait'
    const ended = await lab.stop(await started(exec(line, { user: '1000' })))
    expect([ended.state, outputOf(ended)]).toEqual(['stopped', 'started\ncleaned\n'])
    expect(processesIn('exec-worker')).not.toContain('sleep 604')
  })

  it('leaves nothing behind if it is canceled right at its start', async () => {
    for (const delayMs of [0, 20, 50, 100]) {
      const operation = await lab.run(exec('sleep 605'))
      await new Promise((resolve) => setTimeout(resolve, delayMs))
      expect(await lab.stop(operation)).toMatchObject({ state: 'stopped' })
    }
    expect(processesIn('exec-worker')).not.toContain('sleep 605')
  })

  it('runs and stops a program in an image without a shell', async () => {
    const service = 'exec-bare'
    expect((await lab.runToEnd(exec('echo hi', { service }))).error?.code).toBe('terminal.noShell')
    expect(outputOf(await lab.runToEnd(exec(['/echo', '$HOME', 'a b'], { service })))).toBe('$HOME a b\n')
    const ended = await lab.runToEnd(exec(['/sleep', '606'], { service, timeoutSeconds: 1 }))
    expect(ended.error?.details).toMatchObject({ timedOut: true, stopped: true })
    expect(processesIn(service)).not.toContain('606')
    expect(processesIn(service)).toContain('9999')
  })

  it('fails after a lost connection, and does not run the command again', async () => {
    const operation = await started(exec('echo x >>/lost; echo started; sleep 3'))
    breakConnections()
    const ended = await lab.until(operation, hasEnded)
    expect(ended).toMatchObject({ state: 'failed', error: { details: { disconnected: true, exitCode: 0 } } })
    expect(outputOf(await lab.runToEnd(exec('cat /lost')))).toBe('x\n')
  })

  it('still enforces the timeout after a lost connection', async () => {
    const operation = await started(exec('echo started; sleep 607', { timeoutSeconds: 5 }))
    breakConnections()
    expect((await lab.until(operation, hasEnded)).error?.details).toMatchObject({ stopped: true })
    expect(processesIn('exec-worker')).not.toContain('sleep 607')
  })

  it('reports that it cannot stop or start a command on an unreachable node', async () => {
    const operation = await started(exec('echo started; sleep 608'))
    isRelayUp = false
    breakConnections()
    try {
      expect(await lab.stop(operation)).toMatchObject({
        state: 'failed',
        error: { details: { stopped: false } },
      })
      expect(processesIn('exec-worker')).toContain('sleep 608')
      await expect(lab.run(exec('true'))).rejects.toThrow(/exec-worker\.1.*node2/)
      const one = await lab.runToEnd(exec('true', { service: 'exec-global' }))
      expect(one.state).toBe('converged')
      const all = await lab.runToEnd(exec('true', { service: 'exec-global', tasks: 'all' }))
      expect(all.state).toBe('failed')
      expect(all.steps.filter(({ state }) => state !== 'done')).toMatchObject([{ result: { node: 'node2' } }])
    } finally {
      isRelayUp = true
    }
  })

  it('runs and stops a command through dial-stdio', async () => {
    const address = { host: addressOfNode(2), port: 2222 }
    await lab.app.handlers.connections.trustHostKey(
      { ...address, key: hostKeyOfNode(2), remember: 'app' },
      lab.context,
    )
    await linkWorker(sshTo(2, address))
    expect(outputOf(await lab.runToEnd(exec('echo hi')))).toBe('hi\n')
    expect(await lab.stop(await started(exec('echo started; sleep 609')))).toMatchObject({ state: 'stopped' })
    expect(processesIn('exec-worker')).not.toContain('sleep 609')
  })

  it('stops a command when Swarmdeck quits', async () => {
    const quitting = await labApp([1, 2])
    await quitting.until(await quitting.run(exec('echo started; sleep 610')), (now) => outputOf(now) !== '')
    await quitting.close()
    expect(processesIn('exec-worker')).not.toContain('sleep 610')
  })
})

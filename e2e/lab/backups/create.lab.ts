// Tests backups on a real swarm: pausing and stopping services, transferring data, and pruning old backups.
import { rmSync } from 'node:fs'
import { afterAll, assert, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { action as actionSchema, type ActionInput } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { hasLab, labDeps, labScript, sshTo, tryOn } from '#testing/lab/labMachines.ts'
import { openHost } from '#core/hosts/openHost.ts'
import { type LabDestination, openDestination } from '#testing/backups/labDestination.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { compressedExec, findCompressor } from '#core/transfer/compressOnNode.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
const destination = 'disk'

const onNode = (node: number, script: string): string =>
  labScript('exec', `node${node}`, 'sh', '-ec', script).trim()
const pathOf = (volume: string): string => `/var/lib/docker/volumes/${volume}/_data`

function createVolume(node: number, name: string): void {
  dockerOn(node, 'volume', 'create', name)
  onTestFinished(async () => {
    await eventually(() => {
      for (const each of [1, 2, 3])
        onNode(
          each,
          `docker ps -aq --filter volume=${name} | xargs -r docker rm -f; docker volume rm -f ${name}`,
        )
    })
  })
}

function createService(name: string, ...options: string[]): void {
  dockerOn(
    1,
    'service',
    'create',
    '--detach',
    '--name',
    name,
    '--stop-grace-period',
    '100ms',
    ...options,
    IMAGE,
  )
  onTestFinished(() => void tryOn(1, 'docker', 'service', 'rm', name))
}

const runningNodes = (service: string): string[] =>
  dockerOn(1, 'service', 'ps', '--format', '{{.Node}} {{.CurrentState}}', service)
    .split('\n')
    .flatMap((line) => /^(\S+) Running/.exec(line)?.[1] ?? [])
    .sort()

describe.skipIf(!hasLab)('making backups, on the lab', () => {
  let storage: LabDestination
  let lab: LabApp
  beforeAll(async () => {
    // Pull an image, because Swarmdeck needs one for the helper container that reads a volume.
    dockerOn(2, 'pull', '--quiet', IMAGE)
    lab = await labApp()
    storage = await openDestination(destination)
    await storage.addTo(lab)
  })
  afterAll(async () => {
    await lab.close()
    await storage.close()
  })

  const backupOf = (volume: string, overrides: object = {}): ActionInput => ({
    kind: 'backup.create',
    sources: [{ kind: 'volume', volume, node: 'node2' }],
    destination,
    ...overrides,
  })
  async function expectSuccess(action: ActionInput): Promise<Operation> {
    const operation = await lab.runToEnd(action)
    expect(operation.state, formatOperation(operation)).toBe('converged')
    return operation
  }
  async function runAsRule(input: ActionInput): Promise<Operation> {
    const context = { ...lab.context, caller: { ...lab.context.caller, ruleId: 'nightly' } }
    const request = { connectionId: lab.connectionId, action: actionSchema.parse(input) }
    return lab.until(await lab.app.handlers.actions.run(request, context), ({ state }) => state !== 'running')
  }
  async function readNewest(volume: string) {
    const backup = (await storage.listBackups(volume)).at(-1)
    assert(backup !== undefined, `${volume} has no backup`)
    return { ...backup, archive: await storage.readArchive(backup) }
  }
  const waitForPreview = (action: ActionInput, text: RegExp): Promise<unknown> =>
    eventually(async () =>
      expect((await lab.preview(action)).consequences.map((each) => each.text).join('\n')).toMatch(text),
    )

  it('returns a stopped service to its node, and pauses a global one', { tags: 'data' }, async () => {
    createVolume(2, 'notes')
    onNode(2, `echo the-only-note >${pathOf('notes')}/note`)
    const mount = ['--mount', 'type=volume,source=notes,target=/data']
    const setOthers = (availability: string): void => {
      for (const node of ['node1', 'node3'])
        dockerOn(1, 'node', 'update', '--availability', availability, node)
    }
    setOthers('pause')
    onTestFinished(() => setOthers('active'))
    createService('writer', ...mount, '--mount', 'type=bind,source=/opt,target=/docs,readonly')
    createService('agent', '--mode', 'global', ...mount, '--constraint', 'node.hostname==node2')
    await eventually(() =>
      expect([runningNodes('writer'), runningNodes('agent')]).toEqual([['node2'], ['node2']]),
    )
    // Reactivate the other nodes, which are idle. Swarm would prefer them when the service restarts, so this
    // tests that the backup keeps the service on node2.
    setOthers('active')
    const agent = dockerOn(2, 'ps', '--quiet', '--filter', 'name=agent.')
    const action = backupOf('notes', { meanwhile: 'stop' })
    await waitForPreview(action, /^writer will be stopped.*\nagent will be paused/m)

    const operation = await expectSuccess(action)
    expect(runningNodes('writer'), formatOperation(operation)).toEqual(['node2'])
    expect(dockerOn(2, 'ps', '--quiet', '--filter', 'name=agent.', '--filter', 'status=running')).toBe(agent)
    expect((await readNewest('notes')).archive.includes('the-only-note')).toBe(true)
    expect(formatOperation(operation)).toContain('Not backed up: /opt')
  })

  it("deletes only the previewed manual backups, and none of a rule's", { tags: 'data' }, async () => {
    createVolume(2, 'history')
    onNode(2, `echo text >${pathOf('history')}/file`)
    const rule = backupOf('history', { keep: { copies: 2 } })
    for (let run = 0; run < 3; run += 1) expect((await runAsRule(rule)).state).toBe('converged')
    await expectSuccess(backupOf('history'))
    await expectSuccess(backupOf('history'))
    const before = await storage.listBackups('history')
    expect(before.map(({ ruleId }) => ruleId)).toEqual(['nightly', 'nightly', undefined, undefined])

    const pruning = backupOf('history', { keep: { copies: 2 } })
    await waitForPreview(pruning, /^1 older backup will be deleted/m)
    await expectSuccess(pruning)
    expect((await storage.listBackups('history')).slice(0, -1)).toEqual(before.toSpliced(2, 1))
  })

  it('fails a rule whose volume is no longer used by the service', async () => {
    createVolume(2, 'moved')
    createService(
      'mover',
      '--mount',
      'type=volume,source=moved,target=/data',
      '--constraint',
      'node.hostname==node3',
    )
    await waitForPreview(backupOf('moved'), /no longer used by mover/)
    expect(await runAsRule(backupOf('moved'))).toMatchObject({
      state: 'failed',
      error: { code: 'engine.conflict' },
    })
    await expectSuccess(backupOf('moved'))
    expect(await storage.listBackups('moved')).toHaveLength(1)
  })

  it('stores the same archive whether the node has zstd, only gzip, or neither', async () => {
    createVolume(2, 'text')
    onNode(2, `yes 'a line of text' | head -c 20000000 >${pathOf('text')}/file`)
    const sent = (): number => Number(/bytes.*\n\s*(\d+)[^\n]*$/.exec(onNode(2, 'ip -s link show eth0'))?.[1])
    async function backUp() {
      // Reconnect, because the list of a node's programs is cached for each connection.
      await lab.app.handlers.connections.disconnect({ id: lab.connectionId }, lab.context)
      await lab.app.handlers.connections.connect({ id: lab.connectionId }, lab.context)
      const before = sent()
      await expectSuccess(backupOf('text'))
      const { archive, bytes } = await readNewest('text')
      expect(bytes).toBe(archive.length)
      return { archive, isCompressed: sent() - before < archive.length / 2 }
    }
    const hide = (program: string): void => {
      const path = onNode(2, `readlink -f "$(command -v ${program})"`)
      onNode(2, `mv ${path} ${path}.hidden`)
      onTestFinished(() => void onNode(2, `mv ${path}.hidden ${path}`))
    }
    const zstd = await backUp()
    hide('zstd')
    // Limit the bandwidth, because gzip is used only on a slow connection.
    onNode(2, 'tc qdisc add dev eth0 root tbf rate 100mbit burst 128kb latency 50ms')
    onTestFinished(() => void onNode(2, 'tc qdisc del dev eth0 root'))
    const gzip = await backUp()
    hide('gzip')
    const plain = await backUp()
    expect([zstd, gzip, plain].map(({ isCompressed }) => isCompressed)).toEqual([true, true, false])
    expect([zstd.archive.equals(plain.archive), gzip.archive.equals(plain.archive)]).toEqual([true, true])
  })

  it('runs a dump command through the CLI of the node, and can cancel it', async () => {
    const container = dockerOn(2, 'run', '--detach', IMAGE)
    onTestFinished(() => void dockerOn(2, 'rm', '--force', container))
    const deps = await labDeps()
    const host = openHost(deps)(sshTo(2), { hops: [] })
    onTestFinished(() => host.close().finally(() => rmSync(deps.homeDir, { recursive: true })))
    const cancel = new AbortController()
    const options = { signal: cancel.signal, env: ["TEXT=it's $x"] }
    const engine = await host.engine(cancel.signal)
    const compressor = await findCompressor(host, cancel.signal)
    assert(compressor !== null)
    const run = (script: string) =>
      compressedExec(compressor)(engine, container, ['sh', '-c', script], options)

    const failing = run('printf %s "$TEXT"\necho denied >&2; exit 3')
    expect((await failing.next()).value).toEqual(Buffer.from("it's $x"))
    expect((await failing.next()).value).toEqual({ code: 3, stderr: 'denied\n' })

    const waiting = run('sleep 600').next()
    await eventually(() => expect(dockerOn(2, 'top', container)).toContain('sleep 600'))
    cancel.abort()
    await expect(waiting).rejects.toThrow()
  })

  it('backs up all data although a node without data is down', async () => {
    createVolume(2, 'alive')
    createService(
      'alive',
      '--mount',
      'type=volume,source=alive,target=/data',
      '--constraint',
      'node.hostname==node2',
    )
    await eventually(() => expect(runningNodes('alive')).toEqual(['node2']))
    labScript('kill', 'node3')
    onTestFinished(() => void labScript('whole'))
    const action: ActionInput = { kind: 'backup.create', sources: [], destination }
    await waitForPreview(action, /1 node is down: node3/)
    await expectSuccess(action)
    expect(await storage.listBackups('alive')).toHaveLength(1)
  })
})

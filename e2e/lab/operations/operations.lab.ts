// Runs every action on a real swarm through the app's handlers, and verifies it with the Docker CLI.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { z } from 'zod'
import { commandLine, type ActionInput } from '#shared/actions/index.ts'
import type { HandlerContext } from '#shared/contract/index.ts'
import { type Operation } from '#shared/state/operation.ts'
import { serviceDraft, type ServiceDraftInput } from '#shared/services/serviceSpec.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { formatOperation, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'

const onNode = (node: number, ...args: string[]): string => labScript('exec', `node${node}`, ...args).trim()
const docker = (...args: string[]): string => onNode(1, 'docker', ...args)
const jsonOf = (text: string): Record<string, unknown> =>
  z.record(z.string(), z.unknown()).parse(JSON.parse(text))
const specOf = (service: string): Record<string, unknown> =>
  jsonOf(docker('service', 'inspect', '--format', '{{json .Spec}}', service))
const field = (service: string, format: string): string =>
  docker('service', 'inspect', '--format', format, service)

const image = (name: string): string => `registry.lab:5000/${name}`
const basePolicy = { onFailure: 'pause', order: 'stop-first', maxFailureRatio: 0, delayNs: 0 } as const
const fastPolicy = { ...basePolicy, parallelism: 0, monitorNs: 1e9 } as const
const draftOf = (overrides: Partial<ServiceDraftInput> & { name: string }) =>
  serviceDraft.parse({
    image: image('web:1.0'),
    mode: { kind: 'replicated', replicas: 2 },
    update: fastPolicy,
    rollback: fastPolicy,
    ...overrides,
  })

describe.skipIf(!hasLab)('operations, on the lab', () => {
  let lab: LabApp
  let app: LabApp['app']
  let context: HandlerContext
  let connectionId = ''
  let network = ''

  beforeAll(async () => {
    lab = await labApp([1])
    ;({ app, context, connectionId } = lab)
    clean()
    network = docker('network', 'create', '-d', 'overlay', 'act-net')
  })
  // Leftovers from a failed test would break the next one.
  afterEach(clean)
  afterAll(() => lab?.close())

  function clean(): void {
    const names = docker('service', 'ls', '--filter', 'name=act-', '--format', '{{.Name}}')
    if (names !== '') docker('service', 'rm', ...names.split('\n'))
    for (const key of ['act-a', 'act-b', 'act-zone']) {
      onNode(1, 'sh', '-c', `docker node update --label-rm ${key} node3 >/dev/null 2>&1 || true`)
    }
    docker('node', 'update', '--availability', 'active', 'node3')
    onNode(1, 'sh', '-c', 'docker volume rm -f act-vol >/dev/null 2>&1 || true')
    // A network can be removed only after its tasks have stopped.
    onNode(
      1,
      'sh',
      '-c',
      'for i in $(seq 40); do docker network inspect act-net >/dev/null 2>&1 || exit 0; docker network rm act-net >/dev/null 2>&1 && exit 0; sleep 0.5; done',
    )
  }

  /**
   * Creates a service that stops and converges quickly. This uses the Docker CLI, because Swarmdeck's create
   * action cannot set a stop grace period.
   */
  function createService(name: string, ...flags: string[]): void {
    docker(
      'service',
      'create',
      '--detach',
      '--name',
      name,
      '--replicas',
      '2',
      '--stop-grace-period',
      '100ms',

      '--update-monitor',
      '1s',
      '--update-parallelism',
      '0',
      '--rollback-monitor',
      '1s',
      '--rollback-parallelism',
      '0',
      ...flags,
      image('web:1.0'),
    )
  }
  const run: LabApp['run'] = (input) => lab.run(input)
  const preview: LabApp['preview'] = (input) => lab.preview(input)
  const until: LabApp['until'] = (operation, done) => lab.until(operation, done)
  async function waitForReplicas(name: string, count = '2/2'): Promise<void> {
    const shown = (): string =>
      docker('service', 'ls', '--filter', `name=${name}`, '--format', '{{.Replicas}}')
    await expect.poll(shown, { timeout: 120_000, interval: 500 }).toBe(count)
  }
  const waitForEnd = (operation: Operation): Promise<Operation> =>
    until(operation, ({ state }) => state !== 'running')
  const expectConverged = async (input: ActionInput): Promise<Operation> => {
    const done = await waitForEnd(await run(input))
    expect(done.state, formatOperation(done)).toBe('converged')
    return done
  }

  it('creates the same spec as the displayed docker command', { tags: 'core' }, async () => {
    const draft = draftOf({
      name: 'act-full',
      image: image('chatty:1.0'),
      command: ['/bin/sh', '-c', 'echo "it\'s $RATE"; while :; do sleep 1; done'],
      args: ['one two', '-flag', '$HOME', 'a"b\\c'],
      env: [
        { name: 'RATE', value: '3' },
        { name: 'ODD', value: 'a b,c="d" \'e\' $X' },
      ],
      labels: { 'com.example.team': 'web & co', plain: '' },
      containerLabels: { role: 'x=y' },
      ports: [
        { published: 28431, target: 80, mode: 'host', protocol: 'tcp' },
        { published: null, target: 53, mode: 'host', protocol: 'udp' },
      ],
      mounts: [
        { type: 'volume', source: 'act-vol', target: '/data', readOnly: true },
        { type: 'volume', target: '/anonymous' },
        { type: 'bind', source: '/tmp', target: '/host,tmp' },
        { type: 'tmpfs', target: '/scratch', sizeBytes: 1048576 },
      ],
      networks: ['act-net'],
      constraints: ['node.role==manager', 'node.labels.act-none!=yes it is'],
      maxPerNode: 1,
      limits: { nanoCpus: 250_000_000, memoryBytes: 64 * 1024 ** 2 },
      reservations: { nanoCpus: 1_500_000, memoryBytes: 6_291_457 },
      restart: { condition: 'on-failure', delayNs: 1.5e9, maxAttempts: 2 },
      mode: { kind: 'replicated', replicas: 1 },
      update: {
        ...fastPolicy,
        parallelism: 2,
        delayNs: 61e9,
        order: 'start-first',
        onFailure: 'rollback',
        maxFailureRatio: 0.25,
      },
      rollback: { ...fastPolicy, parallelism: 1 },
      healthcheck: {
        kind: 'command',
        command: 'test -d / || exit 1',
        intervalNs: 2e9,
        timeoutNs: 1e9,
        startPeriodNs: 5e8,
        retries: 3,
      },
    })
    await expectConverged({ kind: 'service.create', draft })
    const ours = specOf('act-full')
    const [command = ''] = commandLine({ kind: 'service.create', draft: { ...draft, name: 'act-twin' } })
    // Create a second service with the displayed command. It cannot start, because the first service already
    // uses the host port, so compare only the specs.
    onNode(1, 'sh', '-c', command.replace('service create', 'service create --detach'))
    expect({ ...ours, Name: 'act-twin' }).toEqual(specOf('act-twin'))
    expect(JSON.stringify(ours)).toContain(network)
    await expectConverged({ kind: 'service.remove', service: 'act-twin' })
    await expectConverged({ kind: 'service.remove', service: 'act-full' })
    expect(docker('service', 'ls', '-q', '--filter', 'name=act-full')).toBe('')
  })

  it('creates a minimal service and a global service like the Docker CLI', async () => {
    for (const draft of [
      draftOf({ name: 'act-plain', update: null, rollback: null, mode: { kind: 'replicated', replicas: 1 } }),
      draftOf({
        name: 'act-global',
        update: null,
        rollback: null,
        mode: { kind: 'global' },
        healthcheck: { kind: 'none' },
      }),
    ]) {
      await expectConverged({ kind: 'service.create', draft })
      const [command = ''] = commandLine({ kind: 'service.create', draft: { ...draft, name: 'act-twin' } })
      onNode(1, 'sh', '-c', command.replace('service create', 'service create --detach'))
      expect({ ...specOf(draft.name), Name: 'act-twin' }).toEqual(specOf('act-twin'))
      docker('service', 'rm', 'act-twin')
    }
    await expect(run({ kind: 'service.scale', service: 'act-global', replicas: 2 })).rejects.toMatchObject({
      code: 'input.invalid',
      field: 'replicas',
    })
    await expect(
      run({ kind: 'service.create', draft: draftOf({ name: 'act-plain' }) }),
    ).rejects.toMatchObject({
      code: 'engine.conflict',
      field: 'draft.name',
    })
    await expect(
      run({ kind: 'service.create', draft: draftOf({ name: 'act-lost', networks: ['act-nowhere'] }) }),
    ).rejects.toMatchObject({ code: 'input.invalid', field: 'draft.networks.0' })
    docker('service', 'rm', 'act-global', 'act-plain')
  })

  it('scales up, undoes that, and scales to zero', { tags: 'core' }, async () => {
    createService('act-scale')
    const up = await expectConverged({ kind: 'service.scale', service: 'act-scale', replicas: 4, from: 2 })
    expect(up).toMatchObject({
      progress: { done: 4, total: 4 },
      commands: ['docker service scale act-scale=4'],
    })
    expect(docker('service', 'ls', '--filter', 'name=act-scale', '--format', '{{.Replicas}}')).toBe('4/4')
    expect(up.undo).toMatchObject({ kind: 'service.scale', replicas: 2, from: 4 })
    if (up.undo !== null) await expectConverged(up.undo)
    expect(field('act-scale', '{{.Spec.Mode.Replicated.Replicas}}')).toBe('2')
    await expect(
      run({ kind: 'service.scale', service: 'act-scale', replicas: 9, from: 4 }),
    ).rejects.toMatchObject({ code: 'engine.conflict', details: { was: 4, now: 2 } })
    const none = await preview({ kind: 'service.scale', service: 'act-scale', replicas: 0 })
    expect(none).toMatchObject({ destructive: true })
    await expectConverged({ kind: 'service.scale', service: 'act-scale', replicas: 0 })
    expect(docker('service', 'ps', '-q', '--filter', 'desired-state=running', 'act-scale')).toBe('')
    await expectConverged({ kind: 'service.remove', service: 'act-scale' })
  })

  it('changes only the requested fields of a spec', async () => {
    docker(
      'service',
      'create',
      '--detach',
      '--name',
      'act-keep',
      '--replicas',
      '1',
      '--no-resolve-image',

      '--dns',
      '10.9.9.9',
      '--host',
      'a:1.2.3.4',
      '--log-driver',
      'json-file',
      '--log-opt',
      'max-size=1m',
      '--ulimit',
      'nofile=1024:2048',
      '--cap-add',
      'NET_ADMIN',
      '--sysctl',
      'net.ipv4.ip_forward=1',

      '--placement-pref',
      'spread=node.labels.zone',
      '--stop-grace-period',
      '100ms',
      '--isolation',
      'default',

      '--hostname',
      '{{.Task.Name}}',
      '--read-only',
      '--init',
      '--endpoint-mode',
      'dnsrr',
      '--update-parallelism',
      '0',
      '--rollback-parallelism',
      '0',
      '--rollback-monitor',
      '1s',
      '--update-monitor',
      '1s',
      image('web:1.0'),
    )
    const before = specOf('act-keep')
    await expectConverged({ kind: 'service.scale', service: 'act-keep', replicas: 2 })
    expect(specOf('act-keep')).toEqual({ ...before, Mode: { Replicated: { Replicas: 2 } } })
    const scaled = specOf('act-keep')
    docker('service', 'update', '--detach', '--image', image('web:2.0'), 'act-keep')
    const byDocker = specOf('act-keep')
    // Retry, because the previous update is still modifying the service, which can cause a version conflict
    // in the CLI.
    const old = ['--image', image('web:1.0'), '--no-resolve-image', 'act-keep']
    await eventually(() => void docker('service', 'update', '--detach', ...old))
    const op = await expectConverged({ kind: 'service.image', service: 'act-keep', image: image('web:2.0') })
    expect(specOf('act-keep')).toEqual(byDocker)
    expect(field('act-keep', '{{.Spec.TaskTemplate.ContainerSpec.Image}}')).toMatch(
      /web:2\.0@sha256:[0-9a-f]{64}$/,
    )
    expect(op.undo).toMatchObject({ kind: 'service.image', image: image('web:1.0') })
    expect(scaled).not.toEqual(byDocker)
    const tasksBefore = docker('service', 'ps', '-q', '--filter', 'desired-state=running', 'act-keep').split(
      '\n',
    )
    await expectConverged({ kind: 'service.restart', service: 'act-keep' })
    const after = docker('service', 'ps', '-q', '--filter', 'desired-state=running', 'act-keep').split('\n')
    expect(after.filter((id) => tasksBefore.includes(id))).toEqual([])
    expect(field('act-keep', '{{.Spec.TaskTemplate.ForceUpdate}}')).toBe('1')
    const back = await expectConverged({ kind: 'service.rollback', service: 'act-keep' })
    expect(field('act-keep', '{{.Spec.TaskTemplate.ForceUpdate}}')).toBe('0')
    expect(back.undo).toMatchObject({ kind: 'service.rollback' })
    if (back.undo !== null) await expectConverged(back.undo)
    expect(field('act-keep', '{{.Spec.TaskTemplate.ForceUpdate}}')).toBe('1')
    docker('service', 'rm', 'act-keep')
  })

  it('continues without a digest if the registry lacks the image, and logs that', async () => {
    createService('act-none', '--replicas', '0')
    const op = await run({ kind: 'service.image', service: 'act-none', image: image('nothing') })
    expect(op.log.map(({ text }) => text).join('\n')).toMatch(/has no image/)
    expect(field('act-none', '{{.Spec.TaskTemplate.ContainerSpec.Image}}')).toBe(image('nothing:latest'))
    await waitForEnd(op)
    docker('service', 'rm', 'act-none')
  })

  it('distinguishes a paused update from a rolled-back update', { tags: 'core' }, async () => {
    createService('act-pause', '--update-monitor', '4s')
    createService('act-back', '--update-monitor', '4s', '--update-failure-action', 'rollback')
    await waitForReplicas('act-pause')
    await waitForReplicas('act-back')
    const crash = image('crash:1.0')
    const [pausing, rolling] = await Promise.all([
      run({ kind: 'service.image', service: 'act-pause', image: crash }),
      run({ kind: 'service.image', service: 'act-back', image: crash }),
    ])
    const paused = await waitForEnd(pausing)
    expect(paused.state).toBe('paused')
    expect(paused.log.map(({ text }) => text).join('\n')).toMatch(/act-pause\.\d failed on node\d: .*exit/)
    expect(await waitForEnd(rolling)).toMatchObject({ state: 'rolledBack' })
    expect(field('act-back', '{{.Spec.TaskTemplate.ContainerSpec.Image}}')).toContain('web:1.0')
    const seen = await preview({ kind: 'service.rollback', service: 'act-pause' })
    expect(seen.settings?.changed).toContainEqual(
      expect.objectContaining({ name: 'image', after: expect.stringContaining('web:1.0') }),
    )
    await expectConverged({ kind: 'service.rollback', service: 'act-pause' })
    expect(field('act-pause', '{{.Spec.TaskTemplate.ContainerSpec.Image}}')).toContain('web:1.0')
    const outcomes = await app.handlers.actions.audit({ connectionId, limit: 50 }, context)
    expect(outcomes.filter(({ target }) => target === 'act-back')[0]).toMatchObject({
      what: 'service.image',
      outcome: 'rolledBack',
      who: 'tester',
      via: 'rest',
    })
    docker('service', 'rm', 'act-pause', 'act-back')
  })

  it('fails on a crash loop, but keeps waiting for a suitable node', async () => {
    const crashing = await run({
      kind: 'service.create',
      draft: draftOf({
        name: 'act-crash',
        image: image('crash:1.0'),
        mode: { kind: 'replicated', replicas: 1 },
        restart: { condition: 'any', delayNs: 1e8, maxAttempts: 0 },
      }),
    })
    const waiting = await run({
      kind: 'service.create',
      draft: draftOf({ name: 'act-wait', constraints: ['node.labels.act-zone==moon'] }),
    })
    const stuck = await until(waiting, ({ detail }) => detail.includes('no suitable node'))
    expect(stuck).toMatchObject({
      state: 'running',
      detail: expect.stringMatching(/constraints .*no suitable node/),
    })
    expect(await waitForEnd(crashing)).toMatchObject({
      state: 'failed',
      detail: expect.stringMatching(/code 3/),
    })
    const labels = { 'act-zone': 'moon' }
    const seen = await preview({ kind: 'node.labels', node: 'node3', labels })
    expect(seen.consequences.map(({ text }) => text)).toContainEqual(expect.stringContaining('act-wait'))
    await expectConverged({ kind: 'node.labels', node: 'node3', labels, from: {} })
    expect(await waitForEnd(waiting)).toMatchObject({ state: 'converged', progress: { done: 2, total: 2 } })
    docker('service', 'rm', 'act-crash')

    const leaving = await preview({ kind: 'node.labels', node: 'node3', labels: {}, from: labels })
    expect(leaving.consequences.map(({ text }) => text)).toContainEqual(
      expect.stringMatching(/act-wait.*2 tasks/),
    )
    await expect(
      run({
        kind: 'node.labels',
        node: 'node3',
        labels: { 'act-zone': 'mars' },
        from: { 'act-zone': 'sun' },
      }),
    ).rejects.toMatchObject({ code: 'engine.conflict', details: { was: 'sun', now: 'moon' } })
    docker('node', 'update', '--label-add', 'act-b=2', 'node3')
    await expectConverged({ kind: 'node.labels', node: 'node3', labels: { 'act-a': '1' }, from: labels })
    const now = jsonOf(docker('node', 'inspect', '--format', '{{json .Spec.Labels}}', 'node3'))
    expect(now).toMatchObject({ 'act-a': '1', 'act-b': '2' })
    expect(now).not.toHaveProperty('act-zone')
    docker('service', 'rm', 'act-wait')
  })

  it('detects external changes and removals, and detaches on request', async () => {
    const nowhere = { constraints: ['node.labels.act-zone==moon'] }
    const changed = await run({ kind: 'service.create', draft: draftOf({ name: 'act-other', ...nowhere }) })
    const removed = await run({ kind: 'service.create', draft: draftOf({ name: 'act-gone', ...nowhere }) })
    const left = await run({ kind: 'service.create', draft: draftOf({ name: 'act-left', ...nowhere }) })
    await until(changed, ({ detail }) => detail.includes('no suitable node'))
    docker('service', 'update', '--detach', '--label-add', 'x=y', 'act-other')
    docker('service', 'rm', 'act-gone')
    expect(await app.handlers.actions.detach({ operationId: left.id }, context)).toMatchObject({
      state: 'detached',
    })
    expect(await waitForEnd(changed)).toMatchObject({ state: 'superseded' })
    expect(await waitForEnd(removed)).toMatchObject({ state: 'superseded' })
    docker('service', 'rm', 'act-other', 'act-left')
  })

  it('applies all concurrent changes', async () => {
    createService('act-two')
    await Promise.all([
      run({ kind: 'service.scale', service: 'act-two', replicas: 3 }),
      run({ kind: 'service.image', service: 'act-two', image: image('web:2.0') }),
      run({ kind: 'service.restart', service: 'act-two' }),
    ])
    expect(field('act-two', '{{.Spec.Mode.Replicated.Replicas}} {{.Spec.TaskTemplate.ForceUpdate}}')).toBe(
      '3 1',
    )
    expect(field('act-two', '{{.Spec.TaskTemplate.ContainerSpec.Image}}')).toContain('web:2.0')
    docker('service', 'rm', 'act-two')
  })

  it('drains, pauses and reactivates a node', { tags: 'core' }, async () => {
    createService('act-drain', '--replicas', '6')
    await waitForReplicas('act-drain', '6/6')
    const seen = await preview({ kind: 'node.availability', node: 'node3', availability: 'drain' })
    expect(seen).toMatchObject({ destructive: true })
    expect(seen.commands).toEqual(['docker node update --availability drain node3'])
    const drained = await expectConverged({
      kind: 'node.availability',
      node: 'node3',
      availability: 'drain',
      from: 'active',
    })
    expect(onNode(3, 'docker', 'ps', '-q', '--filter', 'name=act-drain')).toBe('')
    expect(drained.progress?.done).toBe(drained.progress?.total)
    await expect(
      run({ kind: 'node.availability', node: 'node3', availability: 'pause', from: 'active' }),
    ).rejects.toMatchObject({ code: 'engine.conflict', details: { was: 'active', now: 'drain' } })
    await expectConverged({ kind: 'node.availability', node: 'node3', availability: 'pause' })
    expect(docker('node', 'inspect', '--format', '{{.Spec.Availability}}', 'node3')).toBe('pause')
    expect(drained.undo).toMatchObject({ availability: 'active', from: 'drain' })
    await expectConverged({ kind: 'node.availability', node: 'node3', availability: 'active' })
    expect(docker('node', 'inspect', '--format', '{{.Spec.Availability}}', 'node3')).toBe('active')
    docker('service', 'rm', 'act-drain')
  })

  it('sees a change that the Docker CLI made just before the action', async () => {
    const create = (name: string) =>
      run({ kind: 'service.create', draft: draftOf({ name, constraints: ['node.labels.act-zone==a'] }) })
    expect(formatOperation(await create('act-early'))).toContain('act-zone')
    // The CLI blocks this process, so Swarmdeck cannot handle Docker's events before the action starts.
    docker('node', 'update', '--label-add', 'act-zone=a', 'node3')
    expect(formatOperation(await create('act-labeled'))).not.toContain('act-zone')

    createService('act-new')
    await expectConverged({ kind: 'service.scale', service: 'act-new', replicas: 1 })
    await expectConverged({ kind: 'service.restart', service: 'act-new' })
  })

  it('refuses changes on a read-only connection, and audits the attempt', async () => {
    await app.handlers.connections.update({ id: connectionId, readOnly: true }, context)
    try {
      await expect(run({ kind: 'service.remove', service: 'act-any' })).rejects.toMatchObject({
        code: 'connection.readOnly',
      })
      const [entry] = await app.handlers.actions.audit({ connectionId, limit: 1 }, context)
      expect(entry).toMatchObject({ what: 'service.remove', outcome: 'refused', target: 'act-any' })
    } finally {
      await app.handlers.connections.update({ id: connectionId, readOnly: false }, context)
    }
  })

  it('does not accept a short ID prefix as a node name', async () => {
    const node = docker('node', 'inspect', '--format', '{{.ID}}', 'node3')
    await expect(
      run({ kind: 'node.availability', node: node.slice(0, 2), availability: 'drain' }),
    ).rejects.toMatchObject({ code: expect.stringMatching(/engine\.notFound|input\.invalid/) })
  })

  it('logged no errors', () => {
    expect(app.logged.filter((line) => line.includes('"level":"error"'))).toEqual([])
  })
})

// Plans, deploys and removes stacks on a real swarm, and verifies them with the Docker CLI.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { z } from 'zod'
import type { StackPlan, StackSourceInput } from '#shared/model/swarm/stack.ts'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { deployByCli, removeStack } from '#testing/lab/labStack.ts'
import { testStack } from '#testing/stacks/testStack.ts'

const docker = (...args: string[]): string => dockerOn(1, ...args)
const stack = 'labst'
const record = z.record(z.string(), z.unknown())
const inspect = (service: string): { version: unknown; spec: Record<string, unknown> } => {
  const output = docker('service', 'inspect', '--format', '{{json .}}', `${stack}_${service}`)
  const details = record.parse(JSON.parse(output))
  return { version: details['Version'], spec: record.parse(details['Spec']) }
}
const names = (...kind: string[]): string[] =>
  docker(...kind, '--filter', `label=com.docker.stack.namespace=${stack}`, '--format', '{{.Name}}')
    .split('\n')
    .filter((each) => each !== '')
    .toSorted()

const stackFile = (
  options: { version?: string; replicas?: number; extra?: string; motd?: string; port?: number } = {},
): string => `
version: '3.8'
services:
  web:
    image: registry.lab:5000/web:${options.version ?? '1.0'}
    stop_grace_period: 1s
    environment:
      MODE: ${options.motd ?? 'calm'}
      NOTHING: ''
    networks: [front]
${options.port === undefined ? '' : `    ports: [{ target: 80, published: ${options.port}, mode: host }]`}
    secrets: [{ source: key, target: key, uid: '0', gid: '0', mode: 292 }]
    configs: [{ source: motd, target: /etc/motd }]
    volumes:
      - { type: volume, source: data, target: /data, read_only: true }
    healthcheck:
      test: [CMD, ls]
      interval: 5s
    deploy:
      replicas: ${options.replicas ?? 2}
      labels: { tier: front }
      update_config: { parallelism: 0, monitor: 2s, order: stop-first, failure_action: rollback }
      restart_policy: { condition: any, delay: 1s, max_attempts: 3 }
      resources: { limits: { cpus: '0.5', memory: 64M }, reservations: { memory: 8M } }
      placement: { constraints: ['node.platform.os == linux'], preferences: [{ spread: node.role }] }
  talk:
    image: registry.lab:5000/chatty:1.0
    command: ['sh', '-c', 'sleep 100000']
    stop_grace_period: 1s
    networks: { front: { aliases: [gossip] } }
    deploy: { replicas: 1 }
${options.extra ?? ''}
networks:
  front: { driver: overlay, attachable: true }
volumes:
  data: {}
secrets:
  key: { file: ./key.txt }
configs:
  motd: { file: ./motd.txt }
`

const source = (text: string, files: Readonly<Record<string, string>> = {}): StackSourceInput => ({
  files: [
    { path: 'stack.yml', text },
    ...Object.entries({ 'key.txt': 'hush', 'motd.txt': 'hello', ...files }).map(([path, content]) => ({
      path,
      text: content,
    })),
  ],
  compose: ['stack.yml'],
})

describe.skipIf(!hasLab)('stacks, on the lab', () => {
  let lab: LabApp
  const plan = (
    text: string,
    options: {
      prune?: boolean
      resolveImage?: 'always' | 'changed' | 'never'
      files?: Record<string, string>
    } = {},
  ): Promise<StackPlan> => {
    const { files, ...input } = options
    const { connectionId } = lab
    return lab.app.handlers.stacks.plan(
      {
        connectionId,
        stack,
        prune: false,
        resolveImage: 'always',
        pinStorage: false,
        ...input,
        source: withDefaults(source(text, files)),
      },
      lab.context,
    )
  }
  const deploy = async (text: string, options: Parameters<typeof plan>[1] = {}) => {
    const planned = await plan(text, options)
    return lab.runToEnd({ kind: 'stack.deploy', stack, plan: planned.id })
  }
  const deploySuccessfully = async (text: string): Promise<void> => {
    const done = await deploy(text)
    expect(done.state, formatOperation(done)).toBe('converged')
  }
  const revisions = () =>
    lab.app.handlers.stacks.revisions({ connectionId: lab.connectionId, stack }, lab.context)
  const verbs = (stackPlan: StackPlan): Record<string, string> =>
    Object.fromEntries(stackPlan.items.map((item) => [`${item.kind} ${item.name}`, item.verb]))
  const clean = (): Promise<void> => removeStack(stack)

  beforeAll(async () => {
    await clean()
    lab = await labApp()
  })
  afterAll(async () => {
    await clean()
    await lab.close()
  })
  afterEach(clean)

  it('deploys according to the plan, and a second deploy changes nothing', { tags: 'core' }, async () => {
    const input = stackFile({ port: 18080 })
    const first = await plan(input)
    // The lab's kernel may lack IPVS.
    const problems = first.findings.filter(({ code }) => code !== 'plan.noVirtualIp')
    expect(problems.filter(({ severity }) => severity !== 'note')).toEqual([])
    expect(verbs(first)).toEqual({
      'network labst_front': 'create',
      'secret labst_key': 'create',
      'config labst_motd': 'create',
      'volume labst_data': 'create',
      'service labst_web': 'create',
      'service labst_talk': 'create',
    })
    expect(JSON.stringify(first)).not.toContain('hush')
    const done = await lab.runToEnd({ kind: 'stack.deploy', stack, plan: first.id })
    expect(done.state, formatOperation(done)).toBe('converged')
    expect(done.steps.map(({ state }) => state)).toEqual(['done', 'done', 'done', 'done', 'done'])
    expect(done.undo).toEqual({ kind: 'stack.remove', stack, volumes: [] })
    expect(names('secret', 'ls')).toEqual(['labst_key'])

    const again = await plan(input)
    expect(again.items.map(({ name, verb, fields }) => [name, verb, fields])).toEqual(
      again.items.map(({ name }) => [name, 'leave', []]),
    )
    expect(again.findings.filter(({ code }) => code === 'plan.drift')).toEqual([])
    expect(await revisions()).toMatchObject([{ number: 1, outcome: 'converged', created: 6, via: 'rest' }])
    const [newest] = await revisions()
    const saved = await lab.app.handlers.stacks.revision(
      { connectionId: lab.connectionId, stack, revision: newest?.id ?? '' },
      lab.context,
    )
    expect(saved.source.files.map(({ path }) => path)).toEqual(['stack.yml', 'motd.txt'])
    expect(JSON.stringify(saved)).not.toContain('hush')

    const version = inspect('web').version
    const idle = await lab.runToEnd({ kind: 'stack.deploy', stack, plan: again.id })
    expect(idle).toMatchObject({ state: 'converged' })
    expect(inspect('web').version).toEqual(version)
    expect(await revisions()).toHaveLength(1)
  })

  it('updates changed services, prunes removed ones, and rolls back to the previous revision', async () => {
    const extra = `
  gone:
    image: registry.lab:5000/chatty:1.0
    stop_grace_period: 1s
    networks: [front]
    deploy: { replicas: 1 }`
    await deploySuccessfully(stackFile({ extra }))
    const talk = inspect('talk').version

    const next = await plan(stackFile({ version: '2.0', replicas: 3, motd: 'wild' }), { prune: true })
    const web = next.items.find(({ name }) => name === 'labst_web')
    expect(web).toMatchObject({ verb: 'update', restarts: true, tasks: 3 })
    expect(web?.fields.map(({ name }) => name).toSorted()).toEqual(['environment.MODE', 'image', 'replicas'])
    expect(verbs(next)).toMatchObject({ 'service labst_talk': 'leave', 'service labst_gone': 'remove' })
    const done = await lab.runToEnd({ kind: 'stack.deploy', stack, plan: next.id })
    expect(done.state, formatOperation(done)).toBe('converged')
    expect(inspect('talk').version).toEqual(talk)
    expect(docker('service', 'ls', '--format', '{{.Name}}')).not.toContain('labst_gone')
    expect(JSON.stringify(inspect('web').spec)).toContain('web:2.0@sha256')

    if (done.undo === null) throw new Error('The operation has no undo action.')
    const back = await lab.runToEnd(done.undo)
    expect(back.state, formatOperation(back)).toBe('converged')
    expect(JSON.stringify(inspect('web').spec)).toContain('web:1.0@sha256')
    expect(docker('service', 'ls', '--format', '{{.Name}}')).toContain('labst_gone')
    const saved = (await revisions()).slice(0, 3)
    expect(saved.map(({ outcome }) => outcome)).toEqual(['converged', 'converged', 'converged'])
    const [third, second, first] = saved
    expect([third?.number, second?.number]).toEqual([(first?.number ?? 0) + 2, (first?.number ?? 0) + 1])
  })

  it('restores the image of a revision even if its tag has moved', async () => {
    const tool = 'registry.lab:5000/tool:stable'
    const push = (version: string): void => {
      docker('pull', '--quiet', `registry.lab:5000/web:${version}`)
      docker('tag', `registry.lab:5000/web:${version}`, tool)
      docker('push', '--quiet', tool)
    }
    const text = `services:\n  tool: { image: '${tool}', stop_grace_period: 1s }\n`
    const image = (): unknown =>
      docker('service', 'inspect', '--format', '{{.Spec.TaskTemplate.ContainerSpec.Image}}', 'labst_tool')
    push('1.0')
    await deploySuccessfully(text)
    const [originalImage, first] = [image(), (await revisions())[0]?.id ?? '']
    push('2.0')
    await deploySuccessfully(text)
    expect(image()).not.toBe(originalImage)

    const { connectionId } = lab
    const input = { connectionId, stack, revision: first }
    const back = await lab.app.handlers.stacks.planRevision(input, lab.context)
    expect(verbs(back)).toMatchObject({ 'service labst_tool': 'update' })
    const done = await lab.runToEnd({ kind: 'stack.restore', stack, revision: first, plan: back.id })
    expect(done.state, formatOperation(done)).toBe('converged')
    expect(image()).toBe(originalImage)
  })

  it('reports a service that Docker rolls back, and keeps the others', async () => {
    await deploySuccessfully(stackFile())
    const done = await deploy(
      stackFile().replace('web:1.0', 'crash:1.0').replace('test: [CMD, ls]', 'test: [CMD, ls, /]'),
    )
    expect(done.state, formatOperation(done)).toBe('rolledBack')
    expect(done.detail).toMatch(/labst_web.*code 3/)
    expect(JSON.stringify(inspect('web').spec)).toContain('web:1.0@sha256')
    expect((await revisions())[0]).toMatchObject({ outcome: 'rolledBack' })
  })

  it('detects drift, and refuses to overwrite changes made after the plan', async () => {
    await deploySuccessfully(stackFile())
    docker('service', 'scale', '--detach', 'labst_web=1')
    const result = await plan(stackFile())
    expect(result.items.find(({ name }) => name === 'labst_web')?.fields).toEqual([
      { name: 'replicas', now: '1', after: '2', drift: true },
    ])
    expect(result.findings.find(({ code }) => code === 'plan.drift')?.message).toContain('replicas')

    docker('service', 'update', '--detach', '--env-add', 'BY=hand', 'labst_web')
    const refused = lab.run({ kind: 'stack.deploy', stack, plan: result.id })
    await expect(refused).rejects.toMatchObject({
      code: 'engine.conflict',
      message: expect.stringMatching(/labst_web.*environment\.BY/),
    })
    // Reverting the manual change makes the plan valid again, even though the service's version has increased.
    docker('service', 'update', '--detach', '--env-rm', 'BY', 'labst_web')
    const done = await lab.runToEnd({ kind: 'stack.deploy', stack, plan: result.id })
    expect(done.state, formatOperation(done)).toBe('converged')
    await expect(lab.run({ kind: 'stack.deploy', stack, plan: result.id })).rejects.toMatchObject({
      code: 'stack.planGone',
    })
  })

  it('rejects missing external networks, and changed secrets or configs with the same name', async () => {
    await deploySuccessfully(stackFile())
    const config = await plan(stackFile(), { files: { 'motd.txt': 'goodbye' } })
    expect(config).toMatchObject({ blocked: true })
    expect(config.findings[0]).toMatchObject({
      severity: 'error',
      code: 'plan.dataChanged',
      item: 'labst_motd',
    })
    await expect(lab.run({ kind: 'stack.deploy', stack, plan: config.id })).rejects.toMatchObject({
      code: 'stack.blocked',
    })

    // Docker never returns a secret's value, so Swarmdeck detects the change by using the fingerprint that
    // the deploy recorded.
    const known = await plan(stackFile(), { files: { 'key.txt': 'another' } })
    expect(known.findings[0]).toMatchObject({ code: 'plan.dataChanged', newName: { name: 'labst_key_v2' } })

    // Swarmdeck has no fingerprint for a secret that the CLI created. Docker rejects the new value instead,
    // before the deploy changes any service.
    await clean()
    deployByCli(stack, { 'stack.yml': stackFile(), 'key.txt': 'hush', 'motd.txt': 'hello' })
    const secret = await deploy(stackFile({ version: '2.0' }), { files: { 'key.txt': 'another' } })
    expect(secret).toMatchObject({
      state: 'failed',
      error: { code: 'engine.conflict', details: { newName: { key: 'key', name: 'labst_key_v2' } } },
    })
    expect(secret.error?.message).toContain('labst_web')
    expect(JSON.stringify(secret)).not.toContain('another"')
    expect(JSON.stringify(inspect('web').spec)).toContain('web:1.0@sha256')

    const unsatisfiable = await plan(
      stackFile()
        .replace('replicas: 2', 'replicas: 1')
        .replace('node.platform.os == linux', 'node.labels.disk == ssd')
        .replace('front: { driver: overlay, attachable: true }', 'front: { external: true, name: nowhere }'),
    )
    expect(unsatisfiable.findings.map(({ severity, code }) => `${severity} ${code}`)).toEqual(
      expect.arrayContaining(['error plan.networkMissing', 'warning plan.noNodeFits']),
    )
  })

  it('continues a deploy after a network outage', async () => {
    const many = Array.from(
      { length: 12 },
      (_, index) => `
  more${index}:
    image: registry.lab:5000/chatty:1.0
    stop_grace_period: 1s
    networks: [front]
    deploy: { replicas: 1 }`,
    ).join('')
    const planned = await plan(stackFile({ extra: many }))
    const started = await lab.run({ kind: 'stack.deploy', stack, plan: planned.id })
    await lab.until(started, ({ steps }) =>
      steps.some(({ title, state }) => title === 'Create labst_web' && state !== 'waiting'),
    )
    labScript('cut', 'node1')
    try {
      await lab.until(
        started,
        ({ detail, state }) => state !== 'running' || detail.startsWith('Waiting'),
        120_000,
      )
    } finally {
      labScript('heal', 'node1')
    }
    const done = await lab.until(started, ({ state }) => state !== 'running', 240_000)
    expect(done.state, formatOperation(done)).toBe('converged')
    expect(docker('stack', 'services', stack, '--format', '{{.Name}}').split('\n')).toHaveLength(14)
  }, 420_000)

  it('stops on request and reports the skipped steps', async () => {
    const many = Array.from(
      { length: 30 },
      (_, index) => `
  more${index}:
    image: registry.lab:5000/chatty:1.0
    stop_grace_period: 1s
    networks: [front]
    deploy: { replicas: 0 }`,
    ).join('')
    const planned = await plan(stackFile({ extra: many }))
    const stopped = await lab.stop(await lab.run({ kind: 'stack.deploy', stack, plan: planned.id }))
    expect(stopped.state, formatOperation(stopped)).toBe('stopped')
    expect(stopped.steps.map(({ state }) => state)).toContain('skipped')
    expect(stopped.detail).toContain('labst_')
    expect(names('service', 'ls').length).toBeLessThan(32)
    expect((await revisions())[0]).toMatchObject({ outcome: 'stopped' })
  })

  it('causes no changes when alternating with the Docker CLI on the same file', async () => {
    const text = stackFile({ port: 18080 })
    const files = { 'stack.yml': text, 'key.txt': 'hush', 'motd.txt': 'hello' }
    const byCli = (): string => deployByCli(stack, files)
    const tasks = (): string => docker('service', 'ps', '-q', 'labst_web')

    await deploySuccessfully(text)
    const [ours, running] = [inspect('web').spec, tasks()]
    byCli()
    expect(inspect('web').spec).toEqual(ours)
    expect(tasks()).toBe(running)

    await clean()
    await eventually(() => void byCli())
    // Wait for the tasks to run, because Docker keeps incrementing the service's version until then.
    await eventually(() =>
      expect(docker('service', 'ls', '--filter', 'name=labst_web', '--format', '{{.Replicas}}')).toBe('2/2'),
    )
    const theirs = inspect('web')
    expect({ ...theirs.spec, TaskTemplate: {} }).toEqual({ ...ours, TaskTemplate: {} })
    const result = await plan(text)
    expect(result.items.map(({ name, verb, fields }) => [name, verb, fields])).toEqual(
      result.items.map(({ name }) => [name, 'leave', []]),
    )
    expect((await lab.runToEnd({ kind: 'stack.deploy', stack, plan: result.id })).state).toBe('converged')
    expect(inspect('web').version).toEqual(theirs.version)
  })

  it('removes a stack with its volumes', async () => {
    await deploySuccessfully(stackFile())
    const volumeNodes = [1, 2, 3].filter((node) =>
      dockerOn(node, 'volume', 'ls', '-q').includes('labst_data'),
    )
    expect(volumeNodes).not.toEqual([])
    const volumes = volumeNodes.map((node) => ({
      node: dockerOn(node, 'info', '--format', '{{.Swarm.NodeID}}'),
      name: 'labst_data',
    }))
    // Retry, because the preview counts tasks from the cached cluster state, which lags slightly.
    await eventually(async () => {
      const result = await lab.preview({ kind: 'stack.remove', stack, volumes })
      expect(result.typedName).toBe(stack)
      expect(result.consequences.map(({ text }) => text).join('\n')).toMatch(/2 services.*3 running tasks/)
    })
    const done = await lab.runToEnd({ kind: 'stack.remove', stack, volumes })
    expect(done.state, formatOperation(done)).toBe('converged')
    expect(names('service', 'ls')).toEqual([])
    for (const kind of ['network', 'secret', 'config']) expect(names(kind, 'ls')).toEqual([])
    for (const node of volumeNodes) expect(dockerOn(node, 'volume', 'ls', '-q')).not.toContain('labst_data')
    await expect(lab.run({ kind: 'stack.remove', stack })).rejects.toMatchObject({ code: 'engine.notFound' })
  })

  it('keeps resources that another service uses, and removes them once it is gone', async () => {
    await deploySuccessfully(stackFile())
    const other = ['--name', 'labother', '--network', 'labst_front', '--secret', 'labst_key']
    docker('service', 'create', '--detach', ...other, 'registry.lab:5000/chatty:1.0')
    try {
      const done = await lab.runToEnd({ kind: 'stack.remove', stack, volumes: [] })
      expect(done, formatOperation(done)).toMatchObject({
        state: 'failed',
        error: { code: 'engine.conflict' },
      })
      expect(done.error?.message).toMatch(/labst_key.*labother.*labst_front.*labother/)
      expect([names('service', 'ls'), names('config', 'ls')]).toEqual([[], []])
      expect([names('secret', 'ls'), names('network', 'ls')]).toEqual([['labst_key'], ['labst_front']])
    } finally {
      docker('service', 'rm', 'labother')
    }
    const rest = await lab.runToEnd({ kind: 'stack.remove', stack, volumes: [] })
    expect(rest.state, formatOperation(rest)).toBe('converged')
    // Retry, because the node releases the network only after the other service's task has stopped.
    await eventually(() => expect([names('secret', 'ls'), names('network', 'ls')]).toEqual([[], []]))
  })

  it('plans no changes for a service on the host network, from the original or the exported file', async () => {
    const text = `
version: '3.8'
services:
  exporter:
    image: registry.lab:5000/chatty:1.0
    command: ['sh', '-c', 'sleep 100000']
    stop_grace_period: 1s
    networks: [hostnet]
    deploy: { replicas: 1 }
networks:
  hostnet: { external: true, name: host }
`
    deployByCli(stack, { 'stack.yml': text })
    await eventually(() =>
      expect(docker('service', 'ls', '--filter', 'name=labst_exporter', '--format', '{{.Replicas}}')).toBe(
        '1/1',
      ),
    )
    const { source: written } = await lab.app.handlers.stacks.export(
      { connectionId: lab.connectionId, stack },
      lab.context,
    )
    for (const input of [text, written.files[0]?.text ?? '']) {
      const result = await plan(input)
      expect(result.findings.filter(({ severity }) => severity !== 'note')).toEqual([])
      expect(result.items.map(({ name, verb, fields }) => [name, verb, fields])).toEqual([
        ['labst_exporter', 'leave', []],
      ])
    }
  })

  it('applies changed registry credentials without restarting tasks', async () => {
    const server = 'registry.lab:5000'
    const logIn = (password: string) =>
      lab.app.handlers.registries.logIn(
        { connectionId: lab.connectionId, server, username: 'ada', password },
        lab.context,
      )
    await logIn('hush-one')
    try {
      await deploySuccessfully(stackFile())
      expect(Object.values(verbs(await plan(stackFile())))).not.toContain('update')
      const running = docker('stack', 'ps', '-q', stack)

      await logIn('hush-two')
      const renewing = await plan(stackFile())
      expect(renewing.items.filter(({ verb }) => verb === 'update')).toMatchObject([
        {
          name: 'labst_web',
          restarts: false,
          fields: [],
          note: expect.stringContaining('registry credentials'),
        },
        {
          name: 'labst_talk',
          restarts: false,
          fields: [],
          note: expect.stringContaining('registry credentials'),
        },
      ])
      const done = await lab.runToEnd({ kind: 'stack.deploy', stack, plan: renewing.id })
      expect(done.state, formatOperation(done)).toBe('converged')
      expect(docker('stack', 'ps', '-q', stack)).toBe(running)
      expect(Object.values(verbs(await plan(stackFile())))).not.toContain('update')
      expect(lab.hasRecorded('hush-two')).toBe(false)
    } finally {
      await lab.app.handlers.registries.logOut({ server }, lab.context)
    }
  })

  it('keeps the saved file true through rollbacks and rotations', async () => {
    const saved = testStack(lab.app, lab.connectionId, stack)
    const changes = async () => (await saved.redeploy()).filter((each) => !each.startsWith('plan.'))
    await deploy(stackFile({ replicas: 1 }))
    const original = await saved.savedText()
    const setImage = (name: string, image: string) =>
      lab.runToEnd({
        kind: 'service.image',
        service: `${stack}_${name}`,
        image: `registry.lab:5000/${image}`,
        stackFile: true,
      })
    expect((await setImage('web', 'crash:1.0')).state).toBe('rolledBack')
    await expect.poll(saved.savedText).toBe(original)
    expect(await changes()).toEqual([])

    await setImage('web', 'web:2.0')
    expect(await saved.savedText()).toContain('web:2.0')
    expect(await changes()).toEqual([])
    await lab.runToEnd({ kind: 'service.rollback', service: `${stack}_web` })
    expect([await saved.savedText(), await changes()]).toEqual([original, []])

    const data = { from: 'text', text: 'new' } as const
    await lab.runToEnd({ kind: 'secret.rotate', secret: `${stack}_key`, data })
    await lab.runToEnd({ kind: 'config.rotate', config: `${stack}_motd`, data })
    expect(await saved.savedText()).toMatch(/name: labst_key_v2[^]*name: labst_motd_v2/)
    expect(await changes()).toEqual([])
    await clean()
    docker('secret', 'rm', `${stack}_key_v2`)
    docker('config', 'rm', `${stack}_motd_v2`)
  }, 400_000)
})

/** Fills in the default values that the API's input schema would normally add. */
const withDefaults = (input: StackSourceInput) => ({
  env: {},
  profiles: [],
  ...input,
  files: input.files.map((file) => ({ encoding: 'utf8' as const, ...file })),
})

// Tests automation rules on a real swarm.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { hasLab, labNet, tryOn } from '#testing/lab/labMachines.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { automationDraft, type AutomationDraft, type AutomationRun } from '#shared/state/automation.ts'
import { removeStack } from '#testing/lab/labStack.ts'

const registry = 'registry.lab:5000'
const image = `${registry}/web:1.0`

describe.skipIf(!hasLab)('a job on a schedule', () => {
  let lab: LabApp
  beforeAll(async () => {
    lab = await labApp([1], true)
    const job = ['service', 'create', '--detach', '--mode', 'replicated-job', '--restart-condition', 'none']
    const onNode1 = ['--constraint', 'node.hostname==node1']
    dockerOn(1, ...job, ...onNode1, '--name', 'report', image, 'sh', '-c', 'echo 42 orders counted')
    dockerOn(1, ...job, '--name', 'broken', image, 'sh', '-c', 'echo no disk >&2; exit 3')
  }, 120_000)
  afterAll(async () => {
    dockerOn(1, 'service', 'rm', 'report', 'broken')
    await lab.close()
  })

  async function runsOf(...services: string[]): Promise<AutomationRun[]> {
    const { app, connectionId, context } = lab
    const schedule = { schedule: 'every 1 min', timeZone: 'UTC' }
    const { next: _, ...read } = await app.handlers.automation.readSchedule(schedule, context)
    const when = { kind: 'schedule', ...read, catchUp: true } as const
    for (const service of services) {
      const actions = [{ kind: 'service.restart', service } as const]
      await app.handlers.automation.add(
        { connectionId, name: service, on: true, when, actions, overlap: 'skip' },
        context,
      )
    }
    for await (const { rules } of app.handlers.automation.watch({ connectionId }, context)) {
      const ended = rules.flatMap(({ last }) => (last === null || last.endedAt === null ? [] : [last]))
      if (ended.length === services.length) return ended
    }
    return []
  }

  it('runs automatically and records its exit code and output', async () => {
    await eventually(() => expect(dockerOn(1, 'service', 'ps', 'report')).toContain('Complete'), 60_000)
    const [broken, report] = await runsOf('broken', 'report')
    expect(report).toMatchObject({ outcome: 'done', why: 'schedule' })
    expect(report?.log.at(-1)).toBe('42 orders counted')
    expect(broken).toMatchObject({ outcome: 'failed', exitCode: 3 })
    expect(broken?.log.at(-1)).toBe('no disk')
  }, 240_000)

  it('keeps the containers of its last five runs', async () => {
    const { app, connectionId, context } = lab
    const rules = async () => {
      for await (const now of app.handlers.automation.watch({ connectionId }, context)) return now.rules
      return []
    }
    const report = async () => (await rules()).find(({ name }) => name === 'report')
    for (const { id } of await rules())
      await app.handlers.automation.change({ id, to: { on: false } }, context)
    const id = (await report())?.id ?? ''
    for (let run = 0; run < 5; run += 1) {
      await eventually(async () => void (await app.handlers.automation.run({ id }, context)), 60_000)
      await eventually(async () => expect((await report())?.last?.outcome).toBe('done'), 60_000)
    }
    expect((await report())?.last?.log.at(-1)).toBe('42 orders counted')
    const label = `com.docker.swarm.service.id=${dockerOn(1, 'service', 'inspect', '-f', '{{.ID}}', 'report')}`
    expect(dockerOn(1, 'ps', '-aq', '--filter', `label=${label}`).split('\n')).toHaveLength(5)
  }, 400_000)
})

describe.skipIf(!hasLab)('a stack that follows its branch', () => {
  const stack = 'followed'
  let repository = ''
  const git = (...args: string[]): string =>
    execFileSync('git', ['-c', 'user.name=mia', '-c', 'user.email=m@m', '-C', repository, ...args], {
      encoding: 'utf8',
    })
  const commit = (subject: string, path: string, text: string): void => {
    mkdirSync(join(repository, path, '..'), { recursive: true })
    writeFileSync(join(repository, path), text)
    git('add', '.')
    git('commit', '-qm', subject)
  }
  const file = (...services: string[]): string =>
    [
      'services:',
      ...services.map((each) => `  ${each}: { image: ${image}, stop_grace_period: 1s }`),
      '',
    ].join('\n')
  let lab: LabApp
  beforeAll(async () => {
    lab = await labApp([1], true)
    repository = mkdtempSync(join(tmpdir(), 'swarmdeck-followed-'))
    git('init', '-q')
    commit('Begin', 'shop/compose.yml', file('web', 'queue'))
  }, 120_000)
  afterAll(async () => {
    await removeStack(stack)
    await lab.close()
    rmSync(repository, { recursive: true })
  }, 120_000)

  async function deployManually(instance: LabApp): Promise<void> {
    const { app, connectionId, context } = instance
    const source = await app.handlers.stacks.readGit({ url: repository, ref: '', path: 'shop' }, context)
    const request = { connectionId, stack, source, prune: true, resolveImage: 'always' } as const
    const { id: plan } = await app.handlers.stacks.plan(request, context)
    await instance.runToEnd({ kind: 'stack.deploy', stack, plan })
  }

  it('is deployed once if two Swarmdeck instances see a commit at the same time', async () => {
    const other = await labApp([1])
    for (const each of [lab, other]) await deployManually(each)
    commit('Update web', 'shop/compose.yml', file('web', 'queue').replace('web:1.0', 'web:2.0'))
    const results = await Promise.allSettled(
      [lab, other].map((each) => each.runToEnd({ kind: 'stack.deployNewest', stack })),
    )
    expect(results.map(({ status }) => status)).toContain('fulfilled')
    expect(dockerOn(1, 'service', 'ps', '-q', `${stack}_web`).split('\n')).toHaveLength(2)
    await other.close()
  }, 300_000)

  it('reverts a manual change, but does not remove a service', async () => {
    const services = (): string =>
      dockerOn(1, 'stack', 'services', '--format', '{{.Name}} {{.Replicas}}', stack)
    await deployManually(lab)
    dockerOn(1, 'service', 'scale', '--detach', `${stack}_queue=2`)
    commit('Add a worker', 'shop/compose.yml', file('web', 'queue', 'worker'))
    const { state, log } = await lab.runToEnd({ kind: 'stack.deployNewest', stack })
    expect(state).toBe('converged')
    expect(log.map(({ text }) => text)).toContainEqual(expect.stringMatching(/_queue.*replicas.*2.*1/))
    await eventually(() => expect(services()).toContain(`${stack}_queue 1/1`))

    commit('Drop the worker', 'shop/compose.yml', file('web', 'queue'))
    await expect(lab.run({ kind: 'stack.deployNewest', stack })).rejects.toMatchObject({
      code: 'stack.blocked',
    })
    expect(services()).toContain(`${stack}_worker 1/1`)
  })
})

describe.skipIf(!hasLab)('rules that react to changes', () => {
  let lab: LabApp
  const services = ['rolling', 'patched', 'busy']
  beforeAll(async () => {
    // Swarmdeck queries registries over HTTPS, but the lab's registry supports only HTTP.
    const fetch: typeof globalThis.fetch = (url, init) =>
      globalThis.fetch(
        (url instanceof Request ? url.url : url.toString()).replace(
          'https://registry.lab',
          `http://${labNet}.2`,
        ),
        init,
      )
    lab = await labApp([1, 2, 3], true, { fetch })
  }, 120_000)
  afterAll(async () => {
    for (const service of services) tryOn(1, 'docker', 'service', 'rm', service)
    await lab.close()
  })
  const push = (from: string, to: string): void => {
    for (const args of [
      ['pull', '-q', `${registry}/${from}`],
      ['tag', `${registry}/${from}`, `${registry}/${to}`],
    ])
      dockerOn(1, ...args)
    dockerOn(1, 'push', '-q', `${registry}/${to}`)
  }
  const add = async (
    name: string,
    when: AutomationDraft['when'],
    actions: readonly ActionInput[],
  ): Promise<() => Promise<AutomationRun[]>> => {
    const { app, connectionId, context } = lab
    const draft = automationDraft.parse({ connectionId, name, on: true, when, actions })
    const { id } = await app.handlers.automation.add(draft, context)
    return async () => {
      for await (const { runs } of app.handlers.automation.watch({ connectionId }, context))
        return runs.filter(({ ruleId }) => ruleId === id)
      return []
    }
  }
  const imageOf = (service: string): string =>
    dockerOn(1, 'service', 'inspect', '--format', '{{.Spec.TaskTemplate.ContainerSpec.Image}}', service)

  it('rolls out new builds and patch versions, and rolls back a failing version', async () => {
    // Use a unique name, because the registry still has images from earlier runs.
    const patched = `patched${Date.now()}`
    push('web:1.0', 'rolling:latest')
    push('web:1.0', `${patched}:1.0.0`)
    const policy = [
      '--update-failure-action',
      'rollback',
      '--update-monitor',
      '10s',
      '--stop-grace-period',
      '1s',
    ]
    dockerOn(1, 'service', 'create', '--name', 'rolling', ...policy, `${registry}/rolling:latest`)
    dockerOn(1, 'service', 'create', '--name', 'patched', ...policy, `${registry}/${patched}:1.0.0`)
    const before = imageOf('rolling')
    push('web:2.0', 'rolling:latest')
    push('web:2.0', `${patched}:1.0.1`)
    const when = {
      kind: 'schedule',
      words: 'every 1 min',
      cron: '* * * * *',
      timeZone: 'UTC',
      catchUp: true,
    } as const
    const runs = await add('Update images', when, [
      { kind: 'service.image', service: 'rolling', image: `${registry}/rolling:latest` },
      { kind: 'service.image', service: 'patched', image: `${registry}/${patched}:1.0.0`, newest: 'patch' },
    ])
    await eventually(async () => expect((await runs())[0]).toMatchObject({ outcome: 'done' }), 180_000)
    expect(imageOf('rolling')).toMatch(/latest@sha256/)
    expect(imageOf('rolling')).not.toBe(before)
    expect(imageOf('patched')).toContain(`${patched}:1.0.1@sha256`)

    push('crash:1.0', `${patched}:1.0.2`)
    await eventually(async () => expect((await runs())[0]).toMatchObject({ outcome: 'failed' }), 240_000)
    expect(imageOf('patched')).toContain(`${patched}:1.0.1@sha256`)
    const { app, connectionId, context } = lab
    for await (const alerts of app.handlers.alerts.watch({ connectionId }, context))
      if (alerts.some(({ text }) => text.includes('Update images'))) break
  }, 600_000)

  it('frees space on the node whose disk is filling up', async () => {
    const { app, context } = lab
    const disk = { of: 'node', figure: 'disk', over: 1 } as const
    const rule = {
      id: 'any-disk',
      name: 'Any disk',
      on: true,
      minutes: 0,
      only: ['node2'],
      channels: [],
      remindHours: 0,
    }
    const when = { kind: 'figure', ...disk } as const
    // Keep the alert rule disabled until the automation rule exists. An automation rule ignores alerts that
    // fired before it was created.
    await app.handlers.alerts.saveRule({ ...rule, when, on: false }, context)
    const runs = await add('Free space', { kind: 'alert', rule: rule.id }, [
      { kind: 'image.prune', nodes: ['*'] },
    ])
    await app.handlers.alerts.saveRule({ ...rule, when }, context)
    await eventually(async () => expect((await runs())[0]).toMatchObject({ outcome: 'done' }), 180_000)
    expect((await runs())[0]?.log[0]).toContain('node2')
    await app.handlers.alerts.removeRule({ id: rule.id }, context)
  }, 240_000)

  it('scales up under real load', async () => {
    const work = 'while :; do :; done'
    const limits = ['--limit-cpu', '0.1', '--stop-grace-period', '1s']
    dockerOn(1, 'service', 'create', '--name', 'busy', ...limits, `${registry}/web:1.0`, 'sh', '-c', work)
    const load = { kind: 'load', figure: 'cpu', target: 50, min: 1, max: 3 } as const
    const runs = await add('Busy', load, [{ kind: 'service.scale', service: 'busy', replicas: 1 }])
    const replicas = (): string =>
      dockerOn(1, 'service', 'inspect', '--format', '{{.Spec.Mode.Replicated.Replicas}}', 'busy')
    // Subscribe to the metrics, so that they are sampled every few seconds.
    const controller = new AbortController()
    const signal = AbortSignal.any([controller.signal, lab.context.signal])
    const watchMetrics = async (): Promise<void> => {
      const { connectionId, context, app } = lab
      for await (const _ of app.handlers.metrics.watch(
        { connectionId, tasksOf: null },
        { ...context, signal },
      ))
        continue
    }
    const watching = watchMetrics()
    await eventually(() => expect(replicas()).toBe('3'), 120_000)
    controller.abort()
    await watching
    await eventually(async () => {
      const all = await runs()
      expect(all.map(({ outcome }) => outcome)).toEqual(all.map(() => 'done'))
      expect(all[0]?.why).toMatch(/CPU.*\d+ ?%/)
    }, 60_000)
  })
})

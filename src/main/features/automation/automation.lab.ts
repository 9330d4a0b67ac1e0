// Rules on a real swarm.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { hasLab, labNet, tryOn } from '../../../testing/lab/labMachines.ts'
import { eventually } from '../../../testing/lab/eventually.ts'
import { dockerOn, labApp, type LabApp } from '../../../testing/lab/labApp.ts'
import type { ActionInput } from '../../../shared/actions/index.ts'
import {
  automationDraft,
  type AutomationDraft,
  type AutomationRun,
} from '../../../shared/model/automation.ts'
import type { StackSource } from '../../../shared/model/stack.ts'
import { removeStack } from '../../../testing/lab/labStack.ts'

const registry = 'registry.lab:5000'
const image = `${registry}/web:1.0`

describe.skipIf(!hasLab)('a job on a schedule', () => {
  let lab: LabApp
  beforeAll(async () => {
    lab = await labApp([1], true)
    const job = ['service', 'create', '--detach', '--mode', 'replicated-job', '--restart-condition', 'none']
    const here = ['--constraint', 'node.hostname==node1']
    dockerOn(1, ...job, ...here, '--name', 'report', image, 'sh', '-c', 'echo 42 orders counted')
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

  it('runs by itself, and its exit code and output are kept', async () => {
    await eventually(() => expect(dockerOn(1, 'service', 'ps', 'report')).toContain('Complete'), 60_000)
    const [broken, report] = await runsOf('broken', 'report')
    expect(report).toMatchObject({ outcome: 'done', why: 'schedule', detail: 'The job is done' })
    expect(report?.log.at(-1)).toBe('42 orders counted')
    expect(broken).toMatchObject({ outcome: 'failed', detail: expect.stringContaining('code 3') })
    expect(broken?.log.at(-1)).toBe('no disk')
  }, 240_000)

  it('leaves the containers of its last five runs', async () => {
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
    expect((await report())?.last?.log.slice(-2)).toEqual([
      'Removed 1 container of earlier runs',
      '42 orders counted',
    ])
    const label = `com.docker.swarm.service.id=${dockerOn(1, 'service', 'inspect', '-f', '{{.ID}}', 'report')}`
    expect(dockerOn(1, 'ps', '-aq', '--filter', `label=${label}`).split('\n')).toHaveLength(5)
  }, 400_000)
})

describe.skipIf(!hasLab)('a stack that follows its branch', () => {
  const stack = 'followed'
  let repository = ''
  const git = (...words: string[]): string =>
    execFileSync('git', ['-c', 'user.name=mia', '-c', 'user.email=m@m', '-C', repository, ...words], {
      encoding: 'utf8',
    })
  const commit = (subject: string, path: string, text: string): void => {
    mkdirSync(join(repository, path, '..'), { recursive: true })
    writeFileSync(join(repository, path), text)
    git('add', '.')
    git('commit', '-qm', subject)
  }
  const file = (...services: string[]): string =>
    ['services:', ...services.map((each) => `  ${each}: { image: ${image} }`), ''].join('\n')
  let lab: LabApp
  beforeAll(async () => {
    lab = await labApp([1], true)
    repository = mkdtempSync(join(tmpdir(), 'swarmdeck-followed-'))
    git('init', '-q')
  }, 120_000)
  afterAll(async () => {
    await removeStack(stack)
    await lab.close()
    rmSync(repository, { recursive: true })
  }, 120_000)

  it('deploys what is safe, and leaves the rest to somebody', async () => {
    const { app, connectionId, context } = lab
    commit('Begin', 'shop/compose.yml', file('web', 'worker'))
    const place = { url: repository, ref: '', path: 'shop' }
    const deploy = async (source: StackSource) => {
      const ask = { connectionId, stack, source, prune: true, resolveImage: 'always' } as const
      const { id: plan } = await app.handlers.stacks.plan(ask, context)
      expect(await lab.ended({ kind: 'stack.deploy', stack, plan })).toMatchObject({ state: 'converged' })
    }
    await deploy(await app.handlers.stacks.readGit(place, context))
    const actions = [{ kind: 'stack.deployNewest', stack } as const]
    const rule = { connectionId, name: 'Follow', on: true, when: { kind: 'commit' }, actions } as const
    await app.handlers.automation.add({ ...rule, overlap: 'skip' }, context)
    const runs = async (): Promise<AutomationRun[]> => {
      for await (const { runs: all } of app.handlers.automation.watch({ connectionId }, context))
        return all.map((run) => ({ ...run, why: run.why.replace(/ [0-9a-f]{7} /, ' ') }))
      return []
    }
    const newest = (run: Partial<AutomationRun>) =>
      eventually(async () => expect((await runs())[0]).toMatchObject(run), 120_000)
    const services = (): string =>
      dockerOn(1, 'stack', 'services', '--format', '{{.Name}} {{.Replicas}}', stack)

    commit('Add a note', 'notes/readme.md', 'nothing of the stack')
    dockerOn(1, 'service', 'scale', '--detach', `${stack}_worker=2`)
    commit('Add a queue', 'shop/compose.yml', file('web', 'worker', 'queue'))
    await newest({ outcome: 'done', why: 'commit “Add a queue” by mia' })
    expect(services()).toContain(`${stack}_queue 1/1`)
    expect((await runs())[0]?.log.join()).toContain(
      `${stack}_worker was changed by hand: replicas was 2, is 1`,
    )

    commit('Break it', 'shop/compose.yml', 'services: [')
    await newest({ outcome: 'failed', why: 'commit “Break it” by mia' })

    commit('Drop the worker', 'shop/compose.yml', file('web', 'queue'))
    const detail = `The newest files of ${stack} would remove ${stack}_worker.`
    await newest({ outcome: 'failed', detail })
    expect(services()).toContain(`${stack}_worker`)
    for await (const alerts of app.handlers.alerts.watch({ connectionId }, context))
      if (alerts.some(({ because, link }) => because === detail && link?.kind === 'stack')) break

    await deploy((await app.handlers.stacks.newestFiles({ connectionId, stack }, context)).source)
    await newest({ outcome: 'done', detail: 'The newest commit was deployed manually' })
    expect(await runs()).toHaveLength(4)
    expect(services()).not.toContain(`${stack}_worker`)
  }, 600_000)

  it('is not deployed twice by two programs that see a commit at once', async () => {
    const other = await labApp([1])
    const place = { url: repository, ref: '', path: 'shop' }
    for (const each of [lab, other]) {
      const { app, connectionId, context } = each
      const source = await app.handlers.stacks.readGit(place, context)
      const ask = { connectionId, stack, source, prune: true, resolveImage: 'always' } as const
      const { id: plan } = await app.handlers.stacks.plan(ask, context)
      await each.ended({ kind: 'stack.deploy', stack, plan })
    }
    commit('Update web', 'shop/compose.yml', file('web', 'queue').replace('web:1.0', 'web:2.0'))
    const ends = await Promise.allSettled(
      [lab, other].map((each) => each.ended({ kind: 'stack.deployNewest', stack })),
    )
    expect(ends.map(({ status }) => status)).toContain('fulfilled')
    expect(dockerOn(1, 'service', 'ps', '-q', `${stack}_web`).split('\n')).toHaveLength(2)
    await other.close()
  }, 300_000)
})

describe.skipIf(!hasLab)('rules that answer what happens', () => {
  let lab: LabApp
  const services = ['rolling', 'patched', 'busy']
  beforeAll(async () => {
    // Registries are asked over HTTPS, which the lab's does not speak.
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
    for (const words of [
      ['pull', '-q', `${registry}/${from}`],
      ['tag', `${registry}/${from}`, `${registry}/${to}`],
    ])
      dockerOn(1, ...words)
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

  it('new builds and new patch versions are rolled out, and one that fails goes back', async () => {
    // The registry keeps what was pushed before.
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
      if (alerts.some(({ text }) => text === 'The rule “Update images” failed')) break
    // The version that failed is not tried again.
    await eventually(async () => expect((await runs())[0]).toMatchObject({ outcome: 'done' }), 120_000)
    expect(imageOf('patched')).toContain(`${patched}:1.0.1@sha256`)
  }, 600_000)

  it('space is freed on the node whose disk fills', async () => {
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
    // Disabled at first, because a rule ignores alerts that were raised before it was added.
    await app.handlers.alerts.saveRule({ ...rule, when, on: false }, context)
    const runs = await add('Free space', { kind: 'alert', rule: rule.id }, [
      { kind: 'image.prune', nodes: ['*'] },
    ])
    await app.handlers.alerts.saveRule({ ...rule, when }, context)
    await eventually(async () => expect((await runs())[0]).toMatchObject({ outcome: 'done' }), 180_000)
    expect((await runs())[0]?.log[0]).toBe('Freeing space on node2')
    await app.handlers.alerts.removeRule({ id: rule.id }, context)
  }, 240_000)

  it('replicas follow real load, up and down', async () => {
    const until = Math.floor(Date.now() / 1000) + 90
    const work = `while [ $(date +%s) -lt ${until} ]; do :; done; sleep 100000`
    const limits = ['--limit-cpu', '0.1', '--stop-grace-period', '1s']
    dockerOn(1, 'service', 'create', '--name', 'busy', ...limits, `${registry}/web:1.0`, 'sh', '-c', work)
    const load = { kind: 'load', figure: 'cpu', target: 50, min: 1, max: 3 } as const
    const runs = await add('Busy', load, [{ kind: 'service.scale', service: 'busy', replicas: 1 }])
    const replicas = (): string =>
      dockerOn(1, 'service', 'inspect', '--format', '{{.Spec.Mode.Replicated.Replicas}}', 'busy')
    // Somebody looks, so that it is measured every few seconds.
    const looking = new AbortController()
    const signal = AbortSignal.any([looking.signal, lab.context.signal])
    const look = async (): Promise<void> => {
      const { connectionId, context, app } = lab
      for await (const _ of app.handlers.metrics.watch(
        { connectionId, tasksOf: null },
        { ...context, signal },
      ))
        continue
    }
    const looks = look()
    await eventually(() => expect(replicas()).toBe('3'), 120_000)
    await eventually(() => expect(replicas()).toBe('1'), 600_000)
    looking.abort()
    await looks
    await eventually(async () => {
      const all = await runs()
      expect(all.map(({ outcome }) => outcome)).toEqual(all.map(() => 'done'))
      expect(all[0]?.why).toMatch(/^CPU at \d+ %$/)
    }, 60_000)
  }, 900_000)
})

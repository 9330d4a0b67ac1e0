// Tests automatic deploys of new commits on a real swarm. The automation rule polls the branch once a minute.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { AutomationRun } from '#shared/state/automation.ts'
import { hasLab } from '#testing/lab/labMachines.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { removeStack } from '#testing/lab/labStack.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'

const STACK = 'branch'
const IMAGE = 'registry.lab:5000/web:1.0'
const CHECK_TIMEOUT_MS = 180_000

const compose = (password: string, node = 'node1'): string => `services:
  web:
    image: ${IMAGE}
    environment: ["DB_PASSWORD=${password}"]
    deploy: { placement: { constraints: [node.hostname==${node}] } }
  migrate:
    image: ${IMAGE}
    command: [sh, -c, 'exit 0']
    deploy: { mode: replicated-job, restart_policy: { condition: none } }
`

describe.skipIf(!hasLab)('a followed branch', () => {
  let lab: LabApp
  let repository: TestRepository

  async function runs(): Promise<AutomationRun[]> {
    for await (const state of lab.app.handlers.automation.watch(
      { connectionId: lab.connectionId },
      lab.context,
    ))
      return state.runs
    return []
  }
  async function alertReasons(): Promise<string[]> {
    for await (const alerts of lab.app.handlers.alerts.watch({ connectionId: lab.connectionId }, lab.context))
      return alerts.flatMap(({ endedAt, link, because }) =>
        endedAt === null && link?.kind === 'stack' ? (because ?? []) : [],
      )
    return []
  }
  const waitForRun = (run: Partial<AutomationRun>) =>
    eventually(async () => expect((await runs())[0]).toMatchObject(run), CHECK_TIMEOUT_MS)
  const push = (subject: string, file: string): string => repository.commit(subject, { 'compose.yml': file })
  const environment = (): string =>
    dockerOn(1, 'service', 'inspect', '--format={{.Spec.TaskTemplate.ContainerSpec.Env}}', `${STACK}_web`)
  const jobRuns = (): string[] => dockerOn(1, 'service', 'ps', '-q', `${STACK}_migrate`).split('\n')

  beforeAll(async () => {
    lab = await labApp([1], true)
    const { app, connectionId, context } = lab
    repository = new TestRepository()
    push('Start', compose('first'))
    const source = await app.handlers.stacks.readGit({ url: repository.url, ref: '', path: '' }, context)
    const request = { connectionId, stack: STACK, source, prune: true, resolveImage: 'always' } as const
    const { id: plan } = await app.handlers.stacks.plan(request, context)
    await lab.runToEnd({ kind: 'stack.deploy', stack: STACK, plan })
    const actions = [{ kind: 'stack.deployNewest', stack: STACK } as const]
    const rule = {
      connectionId,
      name: 'Follow',
      on: true,
      overlap: 'skip',
      when: { kind: 'commit' },
    } as const
    await app.handlers.automation.add({ ...rule, actions }, context)
  }, 240_000)
  afterAll(async () => {
    await removeStack(STACK)
    await lab.close()
    repository.remove()
  }, 120_000)

  it('does not deploy a commit with an unset variable, and raises an alert', async () => {
    await waitForRun({ commit: push('Rotate', compose('${NEW_PW}')), outcome: 'failed' })
    expect(environment()).toBe('[DB_PASSWORD=first]')
    await eventually(
      async () => expect(await alertReasons()).toEqual([expect.stringContaining('NEW_PW')]),
      60_000,
    )
  }, 300_000)

  it('replaces a stuck deploy with a newer commit, and does not rerun the finished job', async () => {
    const jobs = jobRuns()
    const stuck = push('Move', compose('second', 'nowhere'))
    await eventually(() => expect(environment()).toContain('second'), CHECK_TIMEOUT_MS)
    await waitForRun({ commit: push('Fix', compose('third')), outcome: 'done' })
    expect((await runs())[1]).toMatchObject({ commit: stuck, outcome: 'skipped', code: 'cancelled' })
    expect(dockerOn(1, 'service', 'ls', '--format={{.Replicas}}', `--filter=name=${STACK}_web`)).toBe('1/1')
    expect(jobRuns()).toEqual(jobs)
  }, 500_000)

  it('stays on a rolled-back revision until a force push changes the files', async () => {
    const { app, connectionId, context } = lab
    const first = (await app.handlers.stacks.revisions({ connectionId, stack: STACK }, context)).at(-1)
    await lab.runToEnd({ kind: 'stack.restore', stack: STACK, revision: first?.id ?? '' })
    const before = await runs()
    repository.commit('Add notes', { 'README.md': 'Notes' })
    await new Promise((resolve) => setTimeout(resolve, 80_000))
    expect([environment(), await runs()]).toEqual(['[DB_PASSWORD=first]', before])

    repository.git('reset', '-q', '--hard', first?.git?.commit ?? '')
    await waitForRun({ commit: push('Start over', compose('fourth')), outcome: 'done' })
    expect(environment()).toBe('[DB_PASSWORD=fourth]')
  }, 500_000)

  it('ends the failure of a commit once its service is repaired', async () => {
    const service = `  notes:
    image: ${IMAGE}
    entrypoint: [sh, -c, 'test -e /host/repaired && sleep 9999']
    volumes: ['/tmp:/host:ro']
    deploy: { placement: { constraints: [node.hostname==node1] } }
`
    await waitForRun({ commit: push('Add notes', compose('fourth') + service), outcome: 'failed' })
    dockerOn(1, 'run', '--rm', '--volume=/tmp:/host', '--entrypoint=sh', IMAGE, '-c', ': >/host/repaired')
    await eventually(async () => expect((await runs())[0]).toMatchObject({ outcome: 'done' }), 300_000)
  }, 500_000)
})

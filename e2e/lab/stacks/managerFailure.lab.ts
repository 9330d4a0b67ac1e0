// Tests a deploy during which one of three managers fails. The deploy must either continue or report which
// changes were applied.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { Operation } from '#shared/state/operation.ts'
import { connectTestApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { eventually } from '#testing/lab/eventually.ts'

const SERVICE_COUNT = 16

describe.skipIf(!canStartLab)('a deploy during a manager failure, on the lab', { timeout: 420_000 }, () => {
  let lab: FreshLab
  let app: LabApp
  const text = `services:${Array.from(
    { length: SERVICE_COUNT },
    (_, index) => `
  talk${index}:
    image: registry.lab:5000/chatty:1.0
    stop_grace_period: 1s
    deploy: { replicas: 1 }`,
  ).join('')}\n`
  const managers = async (): Promise<Record<string, string>> => {
    const output = await lab.exec(
      'node2',
      'docker',
      'node',
      'ls',
      '--format',
      '{{.Hostname}} {{.ManagerStatus}}',
    )
    return Object.fromEntries(
      output
        .trim()
        .split('\n')
        .map((line) => [line.split(' ')[0] ?? '', line.split(' ')[1] ?? '']),
    )
  }
  const waitForAllManagers = (): Promise<number> =>
    eventually(async () => {
      expect(Object.values(await managers()).toSorted()).toEqual(['Leader', 'Reachable', 'Reachable'])
    })
  const listServices = async (stack: string): Promise<string[]> => {
    let output = ''
    // The two remaining managers may still be electing a leader.
    await eventually(async () => {
      output = await lab.exec('node3', 'docker', 'stack', 'services', stack, '--format', '{{.Name}}')
    })
    return output.trim().split('\n')
  }
  /** Resolves once the deploy has started to create a service. */
  const startDeploy = async (stack: string): Promise<Operation> => {
    const { connectionId, context } = app
    const plan = await app.app.handlers.stacks.plan(
      {
        connectionId,
        stack,
        prune: false,
        resolveImage: 'never',
        source: {
          files: [{ path: 'stack.yml', text, encoding: 'utf8' }],
          compose: ['stack.yml'],
          env: {},
          profiles: [],
        },
      },
      context,
    )
    const started = await app.run({ kind: 'stack.deploy', stack, plan: plan.id })
    return app.until(started, ({ steps }) =>
      steps.some(({ title, state }) => title.startsWith('Create lab') && state !== 'waiting'),
    )
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: 3, managers: 3 })
    app = await connectTestApp(
      () => lab.ssh('node2'),
      () => [],
    )
  })
  afterAll(async () => {
    await app.close()
    await lab.down()
  })

  it('continues with the new leader if another manager dies', async () => {
    // A manager that has just joined takes a moment to accept requests.
    await eventually(async () => expect(await managers()).toMatchObject({ node1: 'Leader' }))
    const started = await startDeploy('laba')
    await lab.lab('kill', 'node1')
    try {
      const done = await app.until(started, ({ state }) => state !== 'running', 240_000)
      expect(done.state, formatOperation(done)).toBe('converged')
      expect(await listServices('laba')).toHaveLength(SERVICE_COUNT)
    } finally {
      await lab.lab('start', 'node1')
    }
    await waitForAllManagers()
  })

  it('waits for the connected manager, and continues when it is back', async () => {
    const started = await startDeploy('labb')
    await lab.lab('kill', 'node2')
    try {
      await app.until(started, ({ detail }) => detail.startsWith('Waiting'))
    } finally {
      await lab.lab('start', 'node2')
    }
    const done = await app.until(started, ({ state }) => state !== 'running', 240_000)
    expect(done.state, formatOperation(done)).toBe('converged')
    expect(await listServices('labb')).toHaveLength(SERVICE_COUNT)
    await waitForAllManagers()
  })

  it('reports the applied changes if the user stops waiting', async () => {
    const started = await startDeploy('labc')
    await lab.lab('kill', 'node2')
    await app.until(started, ({ detail }) => detail.startsWith('Waiting'))
    const stopped = await app.stop(started)
    expect(stopped.state, formatOperation(stopped)).toBe('stopped')
    const existing = await listServices('labc')
    for (const { title, state } of stopped.steps) {
      const name = title.replace('Create ', '')
      if (state === 'skipped') expect(existing, title).not.toContain(name)
      if (state === 'done') expect([...existing, 'network labc_default'], title).toContain(name)
    }
    expect(stopped.detail).toContain('labc_default')
  })
})

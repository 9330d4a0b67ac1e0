// Deploys and inspects a stack that has a start order, on the demo engine or in a lab.
import { expect } from 'vitest'
import { stringify } from 'yaml'
import type { Operation } from '#shared/state/operation.ts'
import { eventually } from '../lab/eventually.ts'
import type { LabApp } from '../lab/labApp.ts'
import { clientOf, runToSuccess } from '../storage/volumeMigrationFixture.ts'

export const waitingFor = (label: string, service: object) => ({
  ...service,
  deploy: { labels: { 'swarmdeck.after': label }, update_config: { monitor: '1s' } },
})

export const asMigration = (label: string, service: object) => ({
  ...service,
  deploy: {
    labels: { 'swarmdeck.after': label, 'swarmdeck.run-once': 'true' },
    restart_policy: { condition: 'none' },
    update_config: { parallelism: 0, failure_action: 'continue' },
  },
})

export function orderedStack(app: LabApp, stack: string, resolveImage: 'always' | 'never' = 'never') {
  const client = clientOf(app)
  const { connectionId } = app
  const toSource = (services: object, others: object = {}) => ({
    files: [{ path: 'stack.yml', text: stringify({ services, volumes: { data: {} }, ...others }) }],
    compose: ['stack.yml'],
  })
  const plan = (services: object) =>
    client.stacks.plan({ connectionId, stack, source: toSource(services), prune: true, resolveImage })
  const start = async (services: object) =>
    app.run({ kind: 'stack.deploy', stack, plan: (await plan(services)).id, acceptOutage: true })
  const finish = (operation: Operation) => app.until(operation, ({ state }) => state !== 'running')
  const revisions = () => client.stacks.revisions({ connectionId, stack })
  const findRevision = async (number: number) =>
    (await revisions()).find((each) => each.number === number)?.id ?? ''
  const readTasks = async (key: string) =>
    (await client.services.tasks({ connectionId, service: `${stack}_${key}` })).toSorted((a, b) =>
      b.createdAt.localeCompare(a.createdAt),
    )
  return {
    toSource,
    plan,
    start,
    finish,
    revisions,
    deploy: async (services: object) => finish(await start(services)),
    changes: async (services: object) =>
      (await plan(services)).items.flatMap(({ verb, name }) => (verb === 'leave' ? [] : `${verb} ${name}`)),
    drift: async () => (await client.stacks.drift({ connectionId, stack })).services,
    planRollback: async (number: number) =>
      client.stacks.planRevision({ connectionId, stack, revision: await findRevision(number) }),
    rollBack: async (number: number) =>
      runToSuccess(app, { kind: 'stack.restore', stack, revision: await findRevision(number) }),
    /** The number of tasks of the service `migrate`. Swarm keeps five, and none at 0 replicas. */
    countRuns: async () => (await readTasks('migrate')).length,
    /** By service key, without digests. */
    images: async () =>
      Object.fromEntries(
        (await client.stacks.get({ connectionId, stack })).members.map(({ name, image }) => [
          name.slice(stack.length + 1),
          image.split('@')[0],
        ]),
      ),
    /** Asserts that each service's newest task was created after the previous one was running or complete. */
    expectOrder: (...keys: string[]) =>
      eventually(async () => {
        const tasks = await Promise.all(keys.map(async (key) => (await readTasks(key))[0]))
        expect(tasks.map((task) => task?.phase)).toEqual(
          keys.map((key) => (key === 'migrate' ? 'complete' : 'running')),
        )
        const times = tasks.flatMap((task) =>
          [task?.createdAt, task?.since].map((time) => Date.parse(time ?? '')),
        )
        expect(times).toEqual(times.toSorted((a, b) => a - b))
      }, 10_000),
  }
}

// Stops and starts a stack on a real swarm. See stopStack.integration.test.ts for rules, plans and interruptions.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'
import { deployByCli } from '#testing/lab/labStack.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'
import { rawSpec } from '#core/state/read/rawService.ts'
import { isStoppedSpec } from '#core/state/read/stoppedSpec.ts'
import { canonicalizeSpec } from '../../../src/main/features/services/index.ts'

const stack = 'night'
const image = 'registry.lab:5000/web:1.0'
const service = (deploy: string, more = ''): string =>
  `{ image: '${image}', stop_grace_period: 100ms, deploy: { update_config: { monitor: 1s }, ${deploy} }, ${more} }`
const once = 'command: [echo, done]'
const file = `services:
  web: ${service('replicas: 2')}
  idle: ${service('replicas: 0')}
  agent: ${service('mode: global')}
  probe: ${service('mode: global, restart_policy: { condition: none }')}
  job: { image: '${image}', deploy: { mode: replicated-job, restart_policy: { condition: none } }, ${once} }
  migrate: ${service('restart_policy: { condition: on-failure }', once)}
  notes: ${service('placement: { constraints: [node.hostname==node3] }', "volumes: ['data:/data']")}
volumes: { data: {} }
`
const RUNNING = 'agent 3/3, idle 0/0, notes 1/1, probe 3/3, web 2/2'

describe.skipIf(!hasLab)('stopping and starting a stack', () => {
  let lab: LabApp
  /** A second installation, which knows only what the swarm stores. */
  let other: LabApp

  const counts = (): string =>
    dockerOn(1, 'stack', 'services', '--format', '{{.Name}} {{.Replicas}}', stack)
      .replaceAll(`${stack}_`, '')
      .split('\n')
      .filter((line) => !/^(?:job|migrate)/.test(line))
      .join(', ')
  const readSpec = (name: string, field = 'Spec') => {
    const text = dockerOn(1, 'service', 'inspect', '--format', `{{json .${field}}}`, `${stack}_${name}`)
    return canonicalizeSpec(rawSpec.parse(JSON.parse(text)), new Map())
  }
  const readSpecs = () => ['web', 'idle', 'agent', 'job', 'migrate', 'notes'].map((name) => readSpec(name))
  const taskIds = (...names: string[]): string =>
    dockerOn(1, 'service', 'ps', '-q', ...names.map((name) => `${stack}_${name}`))
  const inNotes = (script: string): string =>
    dockerOn(3, 'exec', dockerOn(3, 'ps', '-q', '--filter', `name=${stack}_notes`), 'sh', '-c', script)

  beforeAll(async () => {
    ;[lab, other] = await Promise.all([labApp(), labApp()])
    deployByCli(stack, { 'stack.yml': file })
    await eventually(() => {
      expect(counts()).toBe(RUNNING)
      const states = dockerOn(
        1,
        'service',
        'ps',
        '--format',
        '{{.CurrentState}}',
        'night_job',
        'night_migrate',
      )
      expect(states.match(/Complete/g)).toHaveLength(2)
    }, 120_000)
    inNotes('echo kept > /data/row')
    dockerOn(1, 'service', 'update', '-d', '--constraint-rm', 'node.hostname==node3', `${stack}_notes`)
    // An old copy, so that a search for the volume cannot tell where the current data is.
    dockerOn(2, 'volume', 'create', `${stack}_data`)
  }, 180_000)
  afterAll(() => Promise.all([lab.close(), other.close()]))

  it(
    'restores the specs and the data, and runs no job again',
    { tags: ['data'], timeout: 240_000 },
    async () => {
      const [specs, jobs] = [readSpecs(), taskIds('job', 'migrate')]
      const stopped = await runToSuccess(lab, { kind: 'stack.stop', stack })
      expect(stopped.undo).toEqual({ kind: 'stack.start', stack })
      for (const node of [1, 2, 3]) expect(dockerOn(node, 'ps', '-q', '--filter', `name=${stack}_`)).toBe('')
      const { connectionId } = other
      await eventually(async () => {
        expect(taskIds('notes')).toBe('')
        expect(await clientOf(other).stacks.get({ connectionId, stack })).toMatchObject({ health: 'stopped' })
        const { reasons } = await clientOf(other).cluster.health({ connectionId })
        expect(reasons.filter(({ link }) => link?.kind === 'service')).toEqual([])
      })

      const place = { kind: 'folder', path: join(other.app.home, 'backups') } as const
      mkdirSync(place.path)
      await clientOf(other).backups.saveDestination({ name: 'disk', place, isNew: true })
      const backup = await runToSuccess(other, {
        kind: 'backup.create',
        sources: [],
        stack,
        destination: 'disk',
        meanwhile: 'stop',
      })
      expect(backup.steps).toContainEqual(
        expect.objectContaining({ title: 'Back up night_data on node3', state: 'done' }),
      )

      await runToSuccess(other, { kind: 'stack.start', stack })
      expect(counts()).toBe(RUNNING)
      expect(inNotes('cat /data/row')).toBe('kept')
      expect(readSpecs()).toEqual(specs)
      for (const name of ['web', 'agent']) expect(isStoppedSpec(readSpec(name, 'PreviousSpec'))).toBe(false)
      expect(taskIds('job', 'migrate')).toBe(jobs)
    },
  )

  it('refuses to start while the node with the data is down', { timeout: 240_000 }, async () => {
    await runToSuccess(lab, { kind: 'stack.stop', stack })
    const stopped = counts()
    labScript('kill', 'node3')
    try {
      await eventually(
        () => expect(dockerOn(1, 'node', 'inspect', '--format', '{{.Status.State}}', 'node3')).toBe('down'),
        90_000,
      )
      await expect(other.run({ kind: 'stack.start', stack })).rejects.toMatchObject({
        code: 'data.atRisk',
        hint: expect.stringContaining('node3 is down'),
      })
      expect(counts()).toBe(stopped)
    } finally {
      labScript('start', 'node3')
    }
  })
})

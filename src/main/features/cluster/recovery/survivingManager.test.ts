// A new cluster must never be forced without first checking whether the node key is encrypted.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import type { Host } from '#core/hosts/host.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { readSurvivor, type SurvivingManager } from './survivingManager.ts'
import { fakeSwarm, type FakeSwarm, type FakeSwarmOptions } from '#testing/engine/fakeSwarm.ts'
import { unlockKey } from '#testing/engine/swarmObjects.ts'

const { signal } = new AbortController()
const noRoot = new AppError('host.rootNeeded', 'ops may not run commands as root on node1.')
let fake: FakeSwarm
afterEach(() => fake.close())

interface Scenario {
  /** The inspection script's output, or the error that running it throws. */
  readonly disk: string | AppError
  readonly kept?: string
  readonly typed?: string
  readonly engine?: FakeSwarmOptions
  /** Another manager that reports a leader. */
  readonly other?: string
}

async function survivor({
  disk,
  kept: savedKey,
  typed: enteredKey,
  engine,
  other,
}: Scenario): Promise<SurvivingManager> {
  fake = await fakeSwarm({ error: 'The swarm does not have a leader.', ...engine })
  const host: Host = fakeHost({
    engine: fake.engine,
    run: () => {
      if (disk instanceof AppError) throw disk
      return { stdout: disk }
    },
  })
  const { unlockKeys } = toolsWith({})
  const tools = toolsWith({
    connectedHost: async () => host,
    findManagerWithLeader: async () => other ?? null,
    unlockKeys: { ...unlockKeys, lastSwarm: () => 'swarm1', current: () => savedKey ?? null },
  })
  const action = { kind: 'swarm.forceNew', ...(enteredKey === undefined ? {} : { key: enteredKey }) } as const
  return readSurvivor(fake.engine, action, tools, signal)
}

describe('a manager that runs without a leader', () => {
  it.each([
    ['no key is known', {}],
    ['a key was typed', { typed: unlockKey }],
    ['a key is saved', { kept: unlockKey }],
  ])('is not forced if its disk cannot be read: %s', async (_, keys) => {
    await expect(survivor({ disk: noRoot, ...keys })).rejects.toMatchObject({
      code: 'host.rootNeeded',
      message: expect.stringContaining('cannot check whether autolock is on'),
      hint: expect.stringContaining('passwordless sudo'),
    })
    expect(fake.postsTo('/swarm/init')).toEqual([])
  })

  it('ignores a saved key if the disk shows that autolock is off', async () => {
    expect((await survivor({ disk: 'member\n', kept: unlockKey })).key).toBeNull()
  })

  it('requires the key if the disk shows that autolock is on', async () => {
    await expect(survivor({ disk: 'member\nlocked\n' })).rejects.toMatchObject({
      code: 'input.invalid',
      field: 'key',
    })
    await fake.close()
    expect((await survivor({ disk: 'member\nlocked\n', kept: unlockKey })).key).toBe(unlockKey)
  })
})

it.each([
  ['is locked', { state: 'locked', manager: false, error: '' }],
  ['is partitioned from the others', {}],
] as const)('does not force a manager that %s while another reports a leader', async (_, engine) => {
  await expect(
    survivor({ disk: 'member\n', typed: unlockKey, other: 'node2', engine }),
  ).rejects.toMatchObject({
    code: 'engine.conflict',
    message: 'node2 reports that the swarm has a leader, but node1 cannot reach that leader.',
  })
})

describe('a node that has dropped out of its swarm', () => {
  const pem = readFileSync(join(import.meta.dirname, '../../../../testing/data/raft/locked-node.crt'), 'utf8')
  /** Inspection output with the clock set to the given year. The certificate expires in 2027. */
  const diskIn = (year: number): string =>
    `member yes\ncertificate ${pem.replaceAll('\n', '|')}\nclock ${Date.UTC(year) / 1000}\n`
  const engine = { state: 'error', manager: false, error: 'x509' } as const

  it('can force a new cluster if it is a manager with an expired certificate', async () => {
    expect((await survivor({ disk: diskIn(2028), engine })).outside).toBe(true)
  })

  it.each([
    ['its certificate is valid', diskIn(2027)],
    ['it was not a manager', 'member yes\n'],
  ])('cannot be forced if %s', async (_, disk) => {
    await expect(survivor({ disk, engine })).rejects.toMatchObject({ code: 'swarm.notManager' })
  })

  it('restarts outside the swarm only if Docker has to restart anyway', async () => {
    expect((await survivor({ disk: diskIn(2028) })).outside).toBe(false)
    await fake.close()
    expect((await survivor({ disk: `${diskIn(2028)}locked\n`, kept: unlockKey })).outside).toBe(true)
  })
})

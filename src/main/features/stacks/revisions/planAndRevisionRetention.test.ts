import { describe, expect, it } from 'vitest'
import { loadStack } from '#core/compose/loadStack.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { PendingPlans, type PendingPlan } from '../plan/pendingPlans.ts'
import { revisionTable, type RevisionDocument } from './revisionTable.ts'
import { toStoredSource, withoutSecrets } from './stripSecretsFromFiles.ts'
import { createVariableStore } from './variableStore.ts'

const pendingPlan = (id: string): PendingPlan => ({
  plan: {
    id,
    connectionId: 'c1',
    stack: 'shop',
    items: [],
    findings: [],
    blocked: false,
    prune: false,
    resolveImage: 'always',
    commands: [],
    revision: null,
    asOf: '2026-01-01T00:00:00.000Z',
  },
  swarmId: 'w1',
  source: {
    files: [{ path: 'a.yml', text: '', encoding: 'utf8' }],
    compose: ['a.yml'],
    env: {},
    profiles: [],
  },
  secretFiles: [],
  networks: [],
  listedNetworks: [],
  objects: [],
  services: [],
  removed: [],
  removedFirst: new Set(),
  digests: {},
})

describe('plans', () => {
  it('are valid for one hour, and only for their connection and stack', () => {
    const clock = { now: 0 }
    const plans = new PendingPlans(() => clock.now)
    plans.add(pendingPlan('p1'))
    expect(plans.get('p1', 'c1', 'shop').plan.id).toBe('p1')
    for (const [connection, stack] of [
      ['c2', 'shop'],
      ['c1', 'blog'],
    ] as const) {
      expect(() => plans.get('p1', connection, stack)).toThrow(/no longer available/)
    }
    clock.now = 60 * 60_000
    expect(() => plans.get('p1', 'c1', 'shop')).toThrow(/no longer available/)
  })

  it('are limited to the newest 50', () => {
    const plans = new PendingPlans()
    for (let index = 0; index < 51; index += 1) plans.add(pendingPlan(`p${index}`))
    expect(() => plans.get('p0', 'c1', 'shop')).toThrow(/no longer available/)
    expect(plans.get('p1', 'c1', 'shop').plan.id).toBe('p1')
  })
})

describe('revisions', () => {
  const document: RevisionDocument = {
    source: {
      files: [{ path: 'a.yml', text: 'x', encoding: 'utf8' }],
      compose: ['a.yml'],
      env: {},
      profiles: [],
    },
    secretFiles: ['key.txt'],
    variables: ['TAG'],
    plan: null,
    digests: {},
    images: {},
    created: 1,
    updated: 2,
    removed: 3,
  }
  const newRevision = { stack: 'shop', who: 'ada', via: 'rest', document } as const

  it('are numbered per stack and swarm, and listed newest first with their outcome', () => {
    const table = revisionTable(openMemoryDatabase())
    const first = table.add('w1', newRevision)
    const second = table.add('w1', newRevision)
    expect(table.add('w2', newRevision).number).toBe(1)
    expect(table.add('w1', { ...newRevision, stack: 'blog' }).number).toBe(1)
    table.settle(first.id, 'converged', 'Deployed successfully')
    expect(table.list('w1', 'shop').map(({ revision }) => revision)).toMatchObject([
      { id: second.id, number: 2, outcome: 'running', created: 1, updated: 2, removed: 3 },
      {
        id: first.id,
        number: 1,
        outcome: 'converged',
        detail: 'Deployed successfully',
        who: 'ada',
        via: 'rest',
      },
    ])
    expect(table.get(first.id)?.document).toEqual(document)
    expect(table.get('nothing')).toBeNull()
  })

  it('are limited to 50 per stack, without reusing numbers', () => {
    const table = revisionTable(openMemoryDatabase())
    for (let index = 0; index < 52; index += 1) table.add('w1', newRevision)
    const numbers = table.list('w1', 'shop').map(({ revision }) => revision.number)
    expect(numbers).toHaveLength(50)
    expect([numbers[0], numbers.at(-1)]).toEqual([52, 3])
  })

  it('keep the last release, however many deploys fail after it', () => {
    const table = revisionTable(openMemoryDatabase())
    for (let index = 0; index < 53; index += 1)
      table.settle(table.add('w1', newRevision).id, index < 2 ? 'converged' : 'failed', '')
    const numbers = table.list('w1', 'shop').map(({ revision }) => revision.number)
    expect(numbers.slice(-3)).toEqual([5, 4, 2])
  })

  it('become detached only after the deploying process has exited', () => {
    const db = openMemoryDatabase()
    const { id } = revisionTable(db).add('w1', newRevision)
    expect(revisionTable(db).get(id)?.revision).toMatchObject({ outcome: 'detached' })

    // Simulate a second Swarmdeck process. The desktop app and the browser host can share one database.
    const first = revisionTable(db)
    const { id: other } = first.add('w1', newRevision)
    db.exec(`UPDATE stack_revisions SET document = json_set(document, '$.program', '1 another')`)
    const outcome = (isAlive: boolean) => revisionTable(db, () => isAlive).get(other)?.revision.outcome
    expect([outcome(true), outcome(false)]).toEqual(['running', 'detached'])
    first.settle(other, 'converged', 'Deployed successfully')
    expect(outcome(false)).toBe('converged')
  })

  it('become detached if an older release left them running without recording its process', () => {
    const db = openMemoryDatabase()
    const { id } = revisionTable(db).add('w1', newRevision)
    db.exec(`UPDATE stack_revisions SET document = json_remove(document, '$.program')`)
    expect(revisionTable(db, () => true).get(id)?.revision.outcome).toBe('detached')
  })

  it('do not list the files of mounted folders', () => {
    const source: RevisionDocument['source'] = {
      ...document.source,
      files: [{ path: 'a.yml', text: 'services: {}', encoding: 'utf8' }],
      listings: { data: { tracked: [], untracked: ['data/hush.pdf'], skippedLinks: [], read: 'none' } },
    }
    const file = loadStack(source).file ?? expect.fail('invalid file')
    expect(JSON.stringify(toStoredSource(source, file))).not.toContain('hush')
  })

  it('contain neither secret files nor variable values', () => {
    const source = {
      files: [
        { path: 'a.yml', text: 'x', encoding: 'utf8' as const },
        { path: 'key.txt', text: 'hush', encoding: 'utf8' as const },
      ],
      compose: ['a.yml'],
      env: { TOKEN: 'hush' },
      profiles: [],
    }
    expect(JSON.stringify(withoutSecrets(source, ['key.txt']))).not.toContain('hush')
    // `kept` is dropped because it duplicates the revision's list of secret files.
    expect(withoutSecrets({ ...source, kept: ['key.txt'] }, ['key.txt'])).not.toHaveProperty('kept')
  })
})

describe('a revision’s variables', () => {
  it('are encrypted, read by name, and deleted with the revision', async () => {
    const sealed = new Map<string, string>()
    const variables = createVariableStore({
      save: async (owner, _, text) => void sealed.set(owner, text),
      get: (owner) => sealed.get(owner) ?? null,
      isSaved: () => true,
      forgetAll: (owner) => void sealed.delete(owner),
    })
    await variables.save('r1', { TAG: '2', TOKEN: 'hush' })
    await variables.save('r2', {})
    expect([...sealed.keys()]).toEqual(['revision:r1'])
    expect(variables.get('r1', ['TAG', 'TOKEN'])).toEqual({ TAG: '2', TOKEN: 'hush' })
    expect(variables.get('r2', [])).toEqual({})
    variables.forget('r1')
    expect(variables.get('r1', ['TAG', 'TOKEN'])).toBeNull()
  })
})

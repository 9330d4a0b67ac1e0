// Plans and deploys stack files to check that no secret reaches the database and that rollbacks work.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, describe, expect, it } from 'vitest'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import type { Json } from '#core/compose/buildDeployRequests.ts'
import { openDatabase } from '#core/store/database.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { assertUnchanged } from '../deploy/applyService.ts'
import { PendingPlans, type PendingPlan } from '../plan/pendingPlans.ts'
import { parseLiveService, readLiveSwarm } from '../model/readLiveSwarm.ts'
import { planRevision } from '../plan/planRollback.ts'
import { planSource } from '../plan/planFromFiles.ts'
import { recordDeploy } from '../deploy/recordDeploy.ts'
import { revisionTable } from './revisionTable.ts'
import { matchesFingerprint } from '../model/secretFingerprints.ts'
import { createFingerprintStore, createVariableStore } from './variableStore.ts'
import { localHistory } from '#testing/actions/actionDepsFixture.ts'
import type { PlanContext } from '../plan/planningPhases.ts'

const { signal } = new AbortController()
const cleanups: Array<() => unknown> = []
afterEach(async () => {
  for (const close of cleanups.splice(0).toReversed()) await close()
})

interface Live {
  services?: Json[]
  secrets?: Json[]
  networks?: Json[]
  /** The digest that the fake registry returns for web:1. If it is unset, the plan does not resolve images. */
  digest?: string
  /** The images that the shop_web service has run in the past. */
  used?: string[]
}

async function setUpStack(live: Live = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-revision-'))
  cleanups.push(() => rmSync(folder, { recursive: true, force: true }))
  const database = openDatabase(folder)
  const fake = await fakeEngine(({ path }) => ({
    body: path.startsWith('/distribution/')
      ? { Descriptor: { digest: live.digest } }
      : ({ '/services': live.services, '/secrets': live.secrets, '/networks': live.networks }[path] ?? []),
  }))
  const { engine } = fake
  cleanups.push(() => fake.close())
  const sealed = new Map<string, string>()
  const secrets = {
    save: async (owner: string, hop: number, text: string) => void sealed.set(`${owner} ${hop}`, text),
    get: (owner: string, hop = 0) => sealed.get(`${owner} ${hop}`) ?? null,
    isSaved: () => true,
    forgetAll: (owner: string) => void [0, 1].map((hop) => sealed.delete(`${owner} ${hop}`)),
  }
  const stacks = {
    plans: new PendingPlans(),
    history: localHistory,
    revisions: revisionTable(database),
    variables: createVariableStore(secrets),
    marks: createFingerprintStore(secrets),
    images: {
      list: () =>
        (live.used ?? []).map((image) => ({ service: 'shop_web', image, seenAt: '2026-01-01T00:00:00Z' })),
    },
    nodes: async () => ({ volumes: new Map(), holders: new Map() }),
    lastLocation: () => null,
    nodeHost: () => expect.fail(),
    freeDisk: async () => new Map(),
    scaledByLoad: () => new Set<string>(),
    shares: { list: () => [] },
    git: { env: {} },
  }
  const context: PlanContext = {
    engine,
    state: emptyClusterState({ state: 'idle' }),
    logins: async () => null,
    stacks,
  }
  const resolves = () => (live.digest === undefined ? 'never' : 'always')
  const plan = (source: StackSource): Promise<PendingPlan> =>
    planSource(
      context,
      { connectionId: 'c', stack: 'shop', source, prune: false, resolveImage: resolves() },
      signal,
    )
  return {
    plan,
    stacks,
    /** Simulates revisions from older Swarmdeck releases, which did not record the deployed images. */
    loseImages: () =>
      database.exec("UPDATE stack_revisions SET document = json_remove(document, '$.images')"),
    /** Simulates restarting Swarmdeck on a computer without a keychain, which loses the saved variables. */
    loseVariables: () => sealed.clear(),
    back: async (revision: string, prune?: boolean) =>
      (
        await planRevision(
          context,
          { connectionId: 'c', stack: 'shop', revision, prune, resolveImage: resolves() },
          signal,
        )
      ).pendingPlan,
    /**
     * Records a successful deploy. Returns the revision's ID and a dump of the revisions table.
     * @param sent registry credentials by service ID
     */
    deploy: async (source: StackSource, sent: Readonly<Record<string, string>> = {}) => {
      const pending = await plan(source)
      expect(pending.plan.findings.filter(({ severity }) => severity === 'error')).toEqual([])
      const { saveFingerprints, onEnd, onObject, onCredentialsChange } = await recordDeploy(
        pending,
        { stacks, caller: { via: 'rest', user: 'ada' } },
        await readLiveSwarm(engine, signal),
        emptyClusterState({ state: 'idle' }),
        0,
      )
      for (const object of pending.objects) onObject(object, `id of ${object.name}`)
      for (const [id, login] of Object.entries(sent)) onCredentialsChange(id, login)
      await saveFingerprints()
      onEnd('converged', '')
      const id = stacks.revisions.list('', 'shop')[0]?.revision.id ?? ''
      const written = JSON.stringify(database.prepare('SELECT * FROM stack_revisions').all())
      return { id, written }
    },
  }
}

const source = (files: Readonly<Record<string, string>>, more: Partial<StackSource> = {}): StackSource => ({
  files: Object.entries(files).map(([path, text]) => ({ path, text, encoding: 'utf8' })),
  compose: [Object.keys(files)[0] ?? ''],
  env: {},
  profiles: [],
  ...more,
})
const web = (lines = ''): string => `version: '3.8'\nservices:\n  web:\n    image: web:1\n${lines}`
const secret = (path: string): string => `secrets:\n  db:\n    file: ${path}\n`
const live = (name: string, more: Json = {}, spec: Json = {}): Json => ({
  ID: `id of ${name}`,
  Version: { Index: 1 },
  Spec: { Name: name, Labels: { 'com.docker.stack.namespace': 'shop' }, ...spec },
  ...more,
})

it('stores re-entered variables with the current revision if the deploy changes nothing', async () => {
  const swarm: Live = {}
  const { deploy, plan, loseVariables, stacks } = await setUpStack(swarm)
  const files = source({ 'stack.yml': web().replace(':1', ':${TAG}') }, { env: { TAG: '2.14' } })
  const { id } = await deploy(files)
  const [wanted] = (await plan(files)).services
  swarm.services = [live('shop_web', {}, wanted?.spec)]
  swarm.networks = [
    {
      Id: 'n1',
      Name: 'shop_default',
      Driver: 'overlay',
      Scope: 'swarm',
      Labels: { 'com.docker.stack.namespace': 'shop' },
    },
  ]
  loseVariables()
  expect(stacks.variables.get(id, ['TAG'])).toBeNull()
  expect((await deploy(files)).id).toBe(id)
  expect(stacks.variables.get(id, ['TAG'])).toEqual({ TAG: '2.14' })
})

describe('rolling back after a tag has moved', () => {
  const [old, newer] = [`sha256:${'a'.repeat(64)}`, `sha256:${'b'.repeat(64)}`]
  const files = source({ 'stack.yml': web() })
  /** Deploys two revisions with the same tag. The tag points to the digest `old` first, and then to `newer`. */
  const deployWithMovedTag = async () => {
    const swarm: Live = { digest: old }
    const stack = await setUpStack(swarm)
    const { id } = await stack.deploy(files)
    swarm.digest = newer
    swarm.services = [live('shop_web', {}, (await stack.plan(files)).services[0]?.spec)]
    await stack.deploy(files)
    return { ...stack, swarm, id }
  }
  const running = (image: string) => ({
    plan: { findings: [], items: [expect.anything(), { name: 'shop_web', verb: 'update' }] },
    services: [{ spec: { TaskTemplate: { ContainerSpec: { Image: image } } } }],
  })

  it('uses the revision’s original image', async () => {
    const { back, id } = await deployWithMovedTag()
    expect(await back(id)).toMatchObject(running(`web:1@${old}`))
  })

  it('finds an unrecorded image in the history, or warns that the tag may have moved', async () => {
    const { back, id, swarm, loseImages } = await deployWithMovedTag()
    loseImages()
    expect((await back(id)).plan.findings).toMatchObject([{ code: 'plan.tagMoved', item: 'shop_web' }])
    swarm.used = [`web:1@${newer}`, `web:1@${old}`]
    expect(await back(id)).toMatchObject(running(`web:1@${old}`))
  })

  it('does not warn if the tag points to the original image', async () => {
    const { back, id, swarm, loseImages } = await deployWithMovedTag()
    loseImages()
    swarm.digest = old
    expect((await back(id)).plan.findings).toEqual([])
  })
})

describe('a secret that Swarmdeck deployed', () => {
  const files = (value: string) => source({ 'stack.yml': `${web()}${secret('./db.txt')}`, 'db.txt': value })

  it('needs a new name if its value changes', async () => {
    const swarm: Live = {}
    const { deploy, plan } = await setUpStack(swarm)
    const { written } = await deploy(files('hush'))
    expect(written).not.toMatch(/hush|aHVzaA/)
    swarm.secrets = [live('shop_db'), live('shop_db_v2')]

    const same = await plan(files('hush'))
    expect(same.plan).toMatchObject({ blocked: false, findings: [] })
    expect(same.plan.items.find(({ kind }) => kind === 'secret')?.note).toContain(
      'unchanged since the last deploy',
    )

    const other = await plan(files('quiet'))
    expect(other.plan).toMatchObject({
      blocked: true,
      findings: [
        {
          code: 'plan.dataChanged',
          item: 'shop_db',
          place: { file: 'stack.yml', line: 6 },
          newName: { kind: 'secret', key: 'db', name: 'shop_db_v3' },
        },
      ],
    })
  })

  it('cannot be compared if it was recreated or its fingerprint was lost', async () => {
    const swarm: Live = {}
    const { deploy, plan, loseVariables } = await setUpStack(swarm)
    await deploy(files('hush'))
    swarm.secrets = [live('shop_db', { ID: 'another' })]
    const unread = { blocked: false, findings: [{ severity: 'note', code: 'plan.secretUnread' }] }
    expect((await plan(files('quiet'))).plan).toMatchObject(unread)
    swarm.secrets = [live('shop_db')]
    loseVariables()
    expect((await plan(files('quiet'))).plan).toMatchObject(unread)
  })
})

it('carries credential fingerprints forward to new revisions, except for removed services', async () => {
  const swarm: Live = { services: [live('shop_web'), live('shop_old')] }
  const { deploy, stacks } = await setUpStack(swarm)
  await deploy(source({ 'stack.yml': web() }), { 'id of shop_web': 'login', 'id of shop_old': 'login' })
  swarm.services = [live('shop_web')]
  const { id } = await deploy(source({ 'stack.yml': web('    command: serve\n') }))
  const marks = stacks.marks.get(id)
  expect(matchesFingerprint(marks, 'id of shop_web', 'login')).toBe(true)
  expect(matchesFingerprint(marks, 'id of shop_old', 'login')).toBeNull()
})

describe('the database never holds', () => {
  it('the leftover file of a secret that is now external', async () => {
    const { deploy } = await setUpStack({ secrets: [live('db')] })
    const { written } = await deploy(
      source({ 'stack.yml': `${web()}secrets:\n  db:\n    external: true\n`, 'db.txt': 'hush' }),
    )
    expect(written).not.toContain('hush')
  })

  it('unreferenced files, although it stores env files and configs', async () => {
    const { deploy } = await setUpStack()
    const { written } = await deploy(
      source({
        'stack.yml': `${web('    env_file: ./web.env\n')}configs:\n  motd:\n    file: ./motd.txt\n`,
        'web.env': 'MODE=calm',
        'motd.txt': 'hello',
        id_rsa: 'hush',
      }),
    )
    expect(written).not.toContain('hush')
    expect(written).toContain('MODE=calm')
    expect(written).toContain('hello')
  })

  it('the file of a secret that a later Compose file overrides', async () => {
    const { deploy, back } = await setUpStack({ secrets: [live('shop_db')] })
    const { id, written } = await deploy(
      source(
        {
          'a.yml': `${web()}${secret('./first.txt')}`,
          'b.yml': `version: '3.8'\n${secret('./second.txt')}`,
          'first.txt': 'hush',
          'second.txt': 'quiet',
        },
        { compose: ['a.yml', 'b.yml'] },
      ),
    )
    expect(written).not.toMatch(/hush|quiet/)
    expect((await back(id)).plan.blocked).toBe(false)
  })

  it('a secret value from .env, which is encrypted if the files use it', async () => {
    const { deploy, back } = await setUpStack({ secrets: [live('shop_db')] })
    const { id, written } = await deploy(
      source({
        'stack.yml': `${web('    environment: { URL: "db?${DB_LOGIN}", MODE: "${MODE}" }\n')}${secret('./db')}`,
        '.env': 'MODE=calm\nDB_LOGIN="hush"\nUNUSED=hush # the same\n',
        db: 'hush\n',
      }),
    )
    expect(written).not.toContain('hush')
    expect(written).toContain('MODE=calm\\\\nDB_LOGIN\\\\nUNUSED\\\\n')
    const { plan, services, source: restored } = await back(id)
    expect(JSON.stringify(plan)).not.toContain('hush')
    expect(JSON.stringify(services)).toContain('URL=db?hush')
    expect(restored.env).toEqual({ DB_LOGIN: 'hush' })
  })

  it('a multiline secret value from .env', async () => {
    const { deploy, back } = await setUpStack({ secrets: [live('shop_db')] })
    const { id, written } = await deploy(
      source({
        'stack.yml': `${web('    environment: { URL: "db?${DB_LOGIN}", MODE: "${MODE}" }\n')}${secret('./db')}`,
        '.env': 'DB_LOGIN="hush\nquiet"\nMODE=calm\n',
        db: 'hush\nquiet\n',
      }),
    )
    expect(written).not.toMatch(/hush|quiet/)
    expect(written).toContain('DB_LOGIN\\\\nMODE=calm\\\\n')
    expect((await back(id)).source.env).toEqual({ DB_LOGIN: 'hush\nquiet' })
  })

  it('a current or previous password that was interpolated into a command', async () => {
    const command = (password: string): Json => ({
      TaskTemplate: { ContainerSpec: { Image: 'web:1', Args: ['serve', `-p${password}`] } },
    })
    const { deploy, plan } = await setUpStack({ services: [live('shop_web', {}, command('former'))] })
    const files = {
      'stack.yml': web(
        '    command: [serve, "-p${DB_PW}"]\n    healthcheck: { test: "ping --pass ${OTHER_PASSWORD}" }\n',
      ),
      '.env': 'MODE=calm\n',
    }
    const env = { DB_PW: "hu'sh", OTHER_PASSWORD: 'quiet' }
    const { written } = await deploy(source(files, { env }))
    expect(written).not.toMatch(/hu'|quiet|former/)
    const next = await plan(source(files, { env: { ...env, DB_PW: 'louder' } }))
    expect(next.plan.items.find(({ name }) => name === 'shop_web')?.fields).toContainEqual({
      name: 'command',
      now: '••••••',
      after: 'serve -p••••••',
      drift: true,
    })
    expect(JSON.stringify(next.services)).toContain('-plouder')
  })

  it('a service’s values in a conflict error, which goes to the audit log', () => {
    const [seen, now] = ['hush', 'quiet'].map((password) =>
      parseLiveService(
        live('shop_web', {}, { TaskTemplate: { ContainerSpec: { Args: [`-p${password}`] } } }),
      ),
    )
    if (seen === undefined || now === undefined) throw new Error('expected two services')
    expect(() => assertUnchanged(seen, now, new Map())).toThrow(
      expect.objectContaining({
        message: 'shop_web changed after the plan was made: command.',
        details: { service: 'shop_web', changes: ['command'] },
      }),
    )
  })
})

describe('rolling back', () => {
  const labeled = { Labels: { 'com.docker.stack.namespace': 'shop', seen: 'yes' } }

  it.each([
    ['stack.yml', './a/../db.txt', 'db.txt'],
    ['deploy/stack.yml', '../secrets/db.txt', 'secrets/db.txt'],
  ])('to %s sends no data for the unstored secret %s', async (yml, file, path) => {
    const swarm: Live = { secrets: [live('shop_db')] }
    const { deploy, back } = await setUpStack(swarm)
    const { id } = await deploy(source({ [yml]: `${web()}${secret(file)}`, [path]: 'hush' }))

    swarm.secrets = [live('shop_db', {}, labeled)]
    const relabels = await back(id)
    expect(relabels.plan.blocked).toBe(false)
    expect(relabels.objects).toMatchObject([{ name: 'shop_db', verb: 'update' }])
    expect(relabels.objects[0]?.body).not.toHaveProperty('Data')

    swarm.secrets = []
    const gone = await back(id)
    expect(gone.plan.findings).toMatchObject([
      { severity: 'error', code: 'plan.secretGone', item: 'shop_db' },
    ])
  })

  it('removes services from later revisions, but not services that others added', async () => {
    const swarm: Live = { services: [live('shop_left')] }
    const { deploy, back } = await setUpStack(swarm)
    const { id } = await deploy(source({ 'stack.yml': web() }))
    await deploy(source({ 'stack.yml': `${web()}  extra:\n    image: extra:1\n` }))
    const verbs = ({ plan }: PendingPlan) =>
      Object.fromEntries(
        plan.items.flatMap(({ kind, name, verb }) => (kind === 'service' ? [[name, verb]] : [])),
      )

    swarm.services = [live('shop_web'), live('shop_extra')]
    expect(verbs(await back(id))).toMatchObject({ shop_extra: 'remove' })
    expect(verbs(await back(id, false))).toMatchObject({ shop_extra: 'leave' })

    swarm.services = [live('shop_web'), live('shop_extra'), live('shop_left')]
    const unpruned = await back(id)
    expect(verbs(unpruned)).toMatchObject({ shop_extra: 'remove', shop_left: 'leave' })
    expect(unpruned.plan.findings.map(({ code }) => code)).toContain('plan.notInFile')
  })
})

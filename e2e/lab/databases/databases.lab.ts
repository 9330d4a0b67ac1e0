// Adds real databases to an app, backs them up, upgrades them while a client writes, and removes them.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import type { ActionInput } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { hasLab, labScript, tryOn } from '#testing/lab/labMachines.ts'
import { dockerOn, labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { labRepository } from '#testing/lab/labRepository.ts'

const app = 'store'
const image = (name: string): string => `registry.lab:5000/${name}`
const waitFor = <T>(check: () => T): Promise<T> => vi.waitFor(check, { timeout: 90_000, interval: 1000 })

/** Runs a command in the service's current task. Older tasks are skipped, because they may still be stopping. */
function inTask(service: string, ...args: string[]): string {
  const format = ['--no-trunc', '-f', 'desired-state=running', '--format', '{{.Node}} {{.Name}}.{{.ID}}']
  const [, node, container] = /^node(\d) (\S+)/.exec(dockerOn(1, 'service', 'ps', ...format, service)) ?? []
  if (container === undefined) throw new Error(`${service} is not running`)
  return dockerOn(Number(node), 'exec', container, ...args)
}
const variable = (name: string): string => inTask(app, 'sh', '-c', `echo "$${name}"`)
/** The services, secrets, networks and volumes that this test created. */
const remainingResources = (): string[] =>
  [
    ...['service', 'secret', 'network'].map((kind) => dockerOn(1, kind, 'ls', '--format', '{{.Name}}')),
    dockerOn(2, 'volume', 'ls', '-q'),
  ]
    .flatMap((names) => names.split('\n'))
    .filter((name) => name.startsWith(`${app}-`))

describe.skipIf(!hasLab)('databases of an app, on the lab', { timeout: 600_000 }, () => {
  let lab: LabApp
  const repository = labRepository(app, () => lab)
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-databases-'))
  const expectSuccess = async (action: ActionInput): Promise<Operation> => {
    const operation = await lab.runToEnd(action, 400_000)
    expect(operation.state, formatOperation(operation)).toBe('converged')
    return operation
  }
  const clear = (): Promise<void> =>
    waitFor(() => {
      for (const kind of ['service', 'secret', 'network', 'volume'])
        for (const node of kind === 'volume' ? [2, 3] : [1])
          tryOn(
            node,
            'sh',
            '-c',
            `docker ${kind} ls --format '{{.Name}}' | grep ^${app} | xargs -r docker ${kind} rm`,
          )
      expect(remainingResources()).toEqual([])
    })
  beforeAll(async () => {
    labScript('databases')
    labScript('databases', 'newer')
    await clear()
    lab = await labApp()
    repository.write('first')
    await repository.deploy({ replicas: 1, env: { OWN: 'stays' } })
  }, 1_800_000)
  afterAll(async () => {
    await lab?.close()
    await clear()
    repository.remove()
    rmSync(folder, { recursive: true })
  })

  it('cleans up after a database that does not start', async () => {
    const failed = await lab.runToEnd({
      kind: 'database.add',
      app,
      engine: 'postgres',
      image: image('crash:1.0'),
      node: 'node2',
    })
    expect(failed.state, formatOperation(failed)).toBe('failed')
    expect(formatOperation(failed)).toContain('about to fail')
    expect(remainingResources()).toEqual([])
  })

  describe('PostgreSQL', () => {
    const service = `${app}-postgres`
    const writer = `${app}-writer`
    const upgrade = { kind: 'database.raise', service, image: image('postgres:17') } as const
    let url = ''
    const sql = (query: string, as = url): string => inTask(service, 'psql', as, '-qAtc', query)
    const major = (): string => sql('SHOW server_version').slice(0, 2)
    const content = (): string => sql('SELECT count(*), md5(string_agg(name, $$,$$ ORDER BY id)) FROM items')
    let originalContent = ''

    it('is added, is reachable through the app’s variables, and is backed up', async () => {
      const add = {
        kind: 'database.add',
        app,
        engine: 'postgres',
        image: image('postgres:15'),
        node: 'node2',
      } as const
      const added = await expectSuccess(add)
      expect(added.steps[1]?.state).toBe('done')
      url = variable('DATABASE_URL')
      expect(url).toMatch(/^postgresql:\/\/app:[\da-f]{48}@store-postgres:5432\/app$/)
      expect(variable('OWN')).toBe('stays')
      inTask(app, 'sh', '-c', 'nc -w 5 "$DATABASE_HOST" "$DATABASE_PORT" </dev/null')
      expect(dockerOn(1, 'service', 'inspect', service)).toMatch(/postgres:15@sha256:/)
      sql(
        `CREATE TABLE items AS SELECT id, 'ü' || md5(id::text) AS name FROM generate_series(1, 50000) AS id`,
      )
      sql(
        `CREATE TABLE writes (token text); CREATE ROLE report LOGIN PASSWORD 'other'; GRANT SELECT ON items TO report`,
      )
      originalContent = content()
      expect(inTask(service, 'df', '-m', '--output=size', '/dev/shm')).toMatch(/\b256$/)

      const place = { kind: 'folder', path: folder } as const
      await lab.app.handlers.backups.saveDestination({ name: 'disk', place, isNew: true }, lab.context)
      await expectSuccess({
        kind: 'backup.create',
        sources: [{ kind: 'database', service }],
        destination: 'disk',
      })

      const password = variable('DATABASE_PASSWORD')
      const rollback = await lab.preview({ kind: 'service.rollback', service: app })
      expect(JSON.stringify([added, rollback, await lab.preview(upgrade)])).not.toContain(password)
      expect(dockerOn(1, 'service', 'inspect', service)).not.toContain(password)
      expect(lab.hasRecorded(password)).toBe(false)
    })

    it('keeps the old version if loading the dump fails', async () => {
      dockerOn(3, 'pull', '--quiet', image('postgres:15'))
      // The writer records every write that the database confirms.
      const writes = `trap exit TERM; while :; do t=$(cat /proc/sys/kernel/random/uuid); psql "$URL" -qc "INSERT INTO writes VALUES ('$t')" && echo $t >>/log/confirmed; sleep 0.2; done`
      const flags = [
        '--network',
        service,
        '--constraint',
        'node.hostname==node3',
        '--mount',
        `source=${writer},target=/log`,
      ]
      dockerOn(
        1,
        'service',
        'create',
        '-d',
        '--name',
        writer,
        ...flags,
        '-e',
        `URL=${url}`,
        image('postgres:15'),
        'sh',
        '-c',
        writes,
      )
      await waitFor(() => expect(sql('SELECT count(*) > 0 FROM writes')).toBe('t'))
      // PostgreSQL 17 no longer has the `checkpoints_timed` column, so a dump that contains this view fails
      // to load.
      sql('CREATE VIEW old AS SELECT checkpoints_timed FROM pg_stat_bgwriter')
      const failed = await lab.runToEnd(upgrade, 400_000)
      expect(failed.error?.message, formatOperation(failed)).toMatch(/checkpoints_timed.*PostgreSQL 15/)
      expect([major(), content()]).toEqual(['15', originalContent])
      expect(remainingResources()).not.toContain(`${service}-17`)
      await waitFor(() => expect(variable('DATABASE_URL')).toBe(url))
      sql('DROP VIEW old')
    })

    it('keeps the old version if the upgrade is stopped, a client starts or the login fails', async () => {
      const copying = async (): Promise<Operation> =>
        lab.until(await lab.run(upgrade), ({ detail }) => detail.startsWith('Copying'), 400_000)
      const stopped = await lab.stop(await copying())
      expect(stopped.state, formatOperation(stopped)).toBe('stopped')
      await waitFor(() => inTask(writer, 'true'))

      const disturbed = await copying()
      dockerOn(1, 'service', 'scale', '-d', `${writer}=1`)
      const refused = await lab.until(disturbed, ({ state }) => state !== 'running')
      expect(refused.error?.message, formatOperation(refused)).toMatch(/store-writer/)
      expect(remainingResources(), formatOperation(refused)).not.toContain(`${service}-17`)

      const setPassword = (password: string): string =>
        sql(`ALTER ROLE app PASSWORD '${password}'`, 'user=app')
      setPassword('changed')
      const failed = await lab.runToEnd(upgrade, 400_000)
      expect(failed.error?.message, formatOperation(failed)).toMatch(
        /failed the post-upgrade check.* still runs PostgreSQL 15/,
      )
      setPassword(new URL(url).password)
      expect([major(), content()]).toEqual(['15', originalContent])
      expect(remainingResources()).not.toContain(`${service}-17`)
    })

    it('is upgraded as another user with its data, roles and every confirmed write, and can switch back', async () => {
      dockerOn(1, 'service', 'scale', `${service}=0`)
      await waitFor(() => expect(dockerOn(2, 'ps', '-qf', `name=${service}`)).toBe(''))
      const chown = ['-v', `${service}-15:/db`, image('postgres:15'), 'chown', '-R', '1000:1000', '/db']
      dockerOn(2, 'run', '--rm', ...chown)
      dockerOn(1, 'service', 'update', '--user', '1000:1000', '--replicas', '1', service)
      await waitFor(() => inTask(writer, 'true'))
      // These rules also reject Swarmdeck's test login, which uses the database postgres.
      const rules = '/var/lib/postgresql/data/pg_hba.conf'
      inTask(
        service,
        'sh',
        '-c',
        `printf 'local all all scram-sha-256\\nhost app all all scram-sha-256\\n' >${rules}`,
      )
      sql("ALTER SYSTEM SET work_mem = '8MB'")
      sql('SELECT pg_reload_conf()')
      expect(JSON.stringify(await lab.preview(upgrade))).toContain('will lose these settings: work_mem.')
      const upgraded = await expectSuccess(upgrade)
      expect(upgraded.detail).toMatch(/PostgreSQL 17.*1 database.*2 tables/)
      expect(inTask(service, 'sh', '-c', 'psql -wh 127.0.0.1 -U app postgres 2>&1 || :')).toContain(
        'no pg_hba.conf entry',
      )
      expect([major(), content()]).toEqual(['17', originalContent])
      expect(sql('SELECT count(*) FROM items', `postgresql://report:other@${service}/app`)).toBe('50000')
      const count = (): number => Number(sql('SELECT count(*) FROM writes'))
      const before = count()
      await waitFor(() => expect(count()).toBeGreaterThan(before))
      const confirmed = inTask(writer, 'cat', '/log/confirmed').split('\n')
      expect(sql('SELECT token FROM writes').split('\n')).toEqual(expect.arrayContaining(confirmed))
      dockerOn(1, 'service', 'rm', writer)

      sql('CREATE TABLE later ()')
      const back = await expectSuccess(upgraded.undo ?? upgrade)
      expect([major(), content(), sql(`SELECT to_regclass('later')`)]).toEqual(['15', originalContent, ''])
      await expectSuccess(back.undo ?? upgrade)
      expect([major(), sql(`SELECT to_regclass('later')`)]).toEqual(['17', 'later'])
      await expectSuccess({ kind: 'database.prune', service, volume: `${service}-15` })
      expect(remainingResources()).not.toContain(`${service}-15`)
    })

    it('can be removed and restored with its data and password, then deleted permanently', async () => {
      const removed = await expectSuccess({ kind: 'database.remove', service })
      expect(remainingResources()).toEqual([`${service}-password`, `${service}-17`])
      expect([variable('DATABASE_URL'), variable('OWN')]).toEqual(['', 'stays'])
      await expectSuccess(removed.undo ?? upgrade)
      expect([variable('DATABASE_URL'), content()]).toEqual([url, originalContent])
      await expectSuccess({ kind: 'database.remove', service, withData: true })
      expect(remainingResources()).toEqual([])
    })
  })

  it('is added again with its rows and its rotated password, unless it rejects that password', async () => {
    const service = `${app}-rotated`
    const add = { kind: 'database.add', app, engine: 'postgres', name: service } as const
    const sql = (query: string): string => inTask(service, 'psql', variable('DATABASE_URL'), '-qAtc', query)
    const rotate = (suffix: string, text: string, changePassword: boolean) =>
      expectSuccess({
        kind: 'secret.rotate',
        secret: `${service}-password${suffix}`,
        data: { from: 'text', text },
        changePassword,
        keep: 0,
      })
    await expectSuccess({ ...add, image: image('postgres:15'), node: 'node2' })
    sql('CREATE TABLE items AS SELECT generate_series(1, 7)')
    await rotate('', 'second-password', true)
    await expectSuccess({ kind: 'database.remove', service })
    await expectSuccess(add)
    expect(variable('DATABASE_PASSWORD')).toBe('second-password')
    expect(sql('SELECT count(*) FROM items')).toBe('7')

    await rotate('_v2', 'only-in-the-secret', false)
    const refused = await lab.runToEnd({ kind: 'database.attach', service, app })
    expect(formatOperation(refused)).toContain(`${service} rejects the password in its secret`)
    expect(sql('SELECT count(*) FROM items')).toBe('7')
    await expectSuccess({ kind: 'database.remove', service, withData: true })
    expect(remainingResources()).toEqual([])
  })

  it('upgrades MariaDB with its data and credentials', { tags: 'data' }, async () => {
    const service = `${app}-mariadb`
    await expectSuccess({
      kind: 'database.add',
      app,
      engine: 'mariadb',
      image: image('mariadb:10.11'),
      node: 'node2',
      passwordAs: 'file',
    })
    expect(variable('DATABASE_URL')).toBe(`mysql://app@${service}:3306/app`)
    const password = inTask(app, 'sh', '-c', 'cat "$DATABASE_PASSWORD_FILE"')
    const sql = (query: string): string =>
      inTask(
        service,
        'mariadb',
        '--default-character-set=utf8mb4',
        `-h${service}`,
        '-uapp',
        `-p${password}`,
        'app',
        '-Ne',
        query,
      )
    sql("CREATE TABLE posts AS SELECT seq AS id, CONCAT('ü😀', MD5(seq)) AS text FROM seq_1_to_20000")
    sql('CREATE FUNCTION total() RETURNS BIGINT READS SQL DATA RETURN (SELECT SUM(CRC32(text)) FROM posts)')
    const originalContent = sql('SELECT total()')
    await expectSuccess({ kind: 'database.raise', service, image: image('mariadb:11.8') })
    expect([sql('SELECT LEFT(VERSION(), 4)'), sql('SELECT total()')]).toEqual(['11.8', originalContent])
    await expectSuccess({ kind: 'database.remove', service, withData: true })
    expect(remainingResources()).toEqual([])
  })

  it('keeps the data of a removed database unless asked to delete it', { tags: 'data' }, async () => {
    const service = `${app}-redis`
    const add = {
      kind: 'database.add',
      app,
      engine: 'redis',
      image: image('redis:7'),
      node: 'node2',
    } as const
    await expectSuccess(add)
    const url = variable('REDIS_URL')
    const redis = (...args: string[]): string =>
      inTask(service, 'redis-cli', '--no-auth-warning', '-u', url, ...args)
    redis('set', 'a', '1')
    await expectSuccess({ kind: 'database.remove', service })
    expect(remainingResources()).toEqual([`${service}-password`, `${service}-7`])
    await expectSuccess(add)
    expect(redis('get', 'a')).toBe('1')
    await expectSuccess({ kind: 'database.remove', service, withData: true })
    expect(remainingResources()).toEqual([])
  })

  it('stays attached to an app that still cannot start', async () => {
    const failing = `${app}-failing`
    const record = dockerOn(1, 'service', 'inspect', '-f', '{{index .Spec.Labels "swarmdeck.app"}}', app)
    const flags = ['--label', `swarmdeck.app=${record}`, '--update-failure-action', 'rollback']
    dockerOn(1, 'service', 'create', '-d', '--name', failing, ...flags, image('web:1.0'), 'false')
    await expectSuccess({
      kind: 'database.add',
      app: failing,
      engine: 'redis',
      image: image('redis:7'),
      node: 'node2',
    })
    for (const spec of ['Spec', 'PreviousSpec'])
      expect(
        dockerOn(1, 'service', 'inspect', '-f', `{{.${spec}.TaskTemplate.ContainerSpec.Env}}`, failing),
      ).toContain('REDIS_URL=')
    dockerOn(1, 'service', 'rm', failing)
    await expectSuccess({ kind: 'database.remove', service: `${failing}-redis`, withData: true })
  })

  it('upgrades Redis with its keys and password', async () => {
    const service = `${app}-redis`
    await expectSuccess({
      kind: 'database.add',
      app,
      engine: 'redis',
      image: image('redis:7'),
      node: 'node2',
    })
    const url = variable('REDIS_URL')
    const redis = (...args: string[]): string =>
      inTask(service, 'redis-cli', '--no-auth-warning', '-u', url, ...args)
    redis('mset', 'a', '1', 'b', '2')
    await expectSuccess({ kind: 'database.raise', service, image: image('redis:8') })
    expect(redis('info', 'server')).toContain('redis_version:8.')
    expect(redis('mget', 'a', 'b')).toBe('1\n2')
    expect(inTask(service, 'redis-cli', 'get', 'a')).toContain('NOAUTH')
    await expectSuccess({ kind: 'database.remove', service, withData: true })
  })
})

import { describe, expect, it } from 'vitest'
import { databaseStorage } from './databaseStorage.ts'

interface Options {
  readonly env?: string[]
  readonly args?: string[]
  readonly label?: string
  readonly mode?: object
}

/** @param mounts entries in the form `source:target`, such as `data:/var/lib/mysql` */
const specOf = (image: string, mounts: string[] = [], { env, args, label, mode }: Options = {}) => ({
  Labels: label === undefined ? {} : { 'swarmdeck.backup': label },
  Mode: mode,
  TaskTemplate: {
    ContainerSpec: {
      Image: image,
      Env: env,
      Args: args,
      Mounts: mounts.map((mount) => {
        const [Source = '', Target] = mount.split(':')
        return { Type: Source.startsWith('/') ? 'bind' : 'volume', Source, Target }
      }),
    },
  },
})
const storageOf = (...spec: Parameters<typeof specOf>) => databaseStorage(specOf(...spec))

describe('the volume that a dump covers', () => {
  it.each<[string, string[], Options, string]>([
    ['postgres:15', ['a:/var/lib/postgresql/archive', 'data:/var/lib/postgresql/data/'], {}, 'PG_VERSION'],
    ['postgres:18.1-alpine', ['data:/var/lib/postgresql'], {}, '18/docker/PG_VERSION'],
    ['pgvector/pgvector:0.8.1-pg18', ['data:/var/lib/postgresql'], {}, '18/docker/PG_VERSION'],
    ['postgres', ['data:/var/lib/postgresql/data'], {}, 'PG_VERSION'],
    [
      'postgres:15',
      ['a:/var/lib/postgresql/data', 'data:/pg'],
      { env: ['PGDATA=/pg/main'] },
      'main/PG_VERSION',
    ],
    ['mariadb:11', ['a:/var/lib/mysql', 'data:/db'], { args: ['--datadir=/db'] }, 'mysql'],
    ['mongo:8', ['a:/data/configdb', 'data:/data/db'], {}, 'WiredTiger'],
    ['mongo:8', ['a:/data/db', 'data:/m'], { args: ['mongod', '--dbpath', '/m'] }, 'WiredTiger'],
    ['redis:7', ['data:/data', 'a:/data/exports'], {}, 'dump.rdb'],
    [
      'redis:7',
      ['a:/data', 'data:/r'],
      { args: ['sh', '-c', 'redis-server --dir "/r" --dbfilename x.rdb'] },
      'x.rdb',
    ],
  ])('is the one with the data folder: %s %j %j', (image, mounts, options, marker) => {
    expect(storageOf(image, mounts, options)).toMatchObject({
      dumpedVolume: 'data',
      whyNoMount: null,
      marker,
    })
  })

  it.each([
    ['postgres:15', '/var/lib/postgresql', '/var/lib/postgresql/data'],
    ['mongo:7', '/data', '/data/db'],
  ])('is not one that a VOLUME of %s hides', (image, target, mountAt) => {
    const storage = storageOf(image, [`data:${target}`])
    expect(storage).toMatchObject({ dumped: true, dumpedVolume: null, mount: null, mountAt })
    expect(storage?.hiddenMount?.source).toBe('data')
  })

  it('is not at the old path in PostgreSQL 18', () => {
    const storage = storageOf('postgres:18', ['data:/var/lib/postgresql/data'])
    expect(storage).toMatchObject({ mount: null, mountAt: '/var/lib/postgresql' })
  })

  it('is determined from the inspected image rather than the tag', () => {
    const image = { env: ['PGDATA=/var/lib/postgresql/data'], volumes: ['/var/lib/postgresql/data'] }
    expect(databaseStorage(specOf('postgres', ['data:/var/lib/postgresql']), image)?.mount).toBeNull()
  })

  it.each([{ Global: {} }, { Replicated: { Replicas: 2 } }])('does not exist with the mode %j', (mode) => {
    const storage = storageOf('redis:7', ['data:/data'], { mode })
    expect(storage).toMatchObject({ dumpedVolume: null, mount: { source: 'data' } })
  })

  it('can be a host folder', () => {
    expect(storageOf('mysql:8', ['/srv/db:/var/lib/mysql'])).toMatchObject({
      dumpedVolume: '/srv/db',
      mount: { type: 'bind' },
    })
  })
})

describe('whether a database is dumped', () => {
  it.each([
    ['postgres:16@sha256:0', true],
    ['registry.lab:5000/postgres:15', true],
    ['public.ecr.aws/docker/library/mariadb:11', true],
    ['docker.io/postgis/postgis:16-3.4', true],
    ['valkey/valkey:8', true],
    ['bitnami/postgresql:16', false],
    ['mirror.example/bitnamilegacy/redis:7', false],
    ['timescale/timescaledb:2.17.2-pg17', false],
    ['lscr.io/linuxserver/mariadb', false],
    ['someone/postgres', false],
    ['prometheuscommunity/postgres-exporter', undefined],
    ['mongo-express', undefined],
  ])('%s: %s', (image, dumped) => expect(storageOf(image)?.dumped).toBe(dumped))

  it('can be overridden with the backup label', () => {
    expect(storageOf('bitnami/mariadb', ['data:/bitnami/mariadb'], { label: 'mysql' })).toMatchObject({
      dumpedVolume: 'data',
      marker: 'data/mysql',
    })
    expect(
      storageOf('acme/store:3', ['data:/var/lib/postgresql/data'], { label: 'postgres' })?.dumpedVolume,
    ).toBe('data')
    expect(storageOf('postgres:16', [], { label: 'false' })?.dumped).toBe(true)
    expect(storageOf('postgres:16', [], { label: 'volume' })?.dumped).toBe(false)
  })

  it.each([
    [['redis-server', '/etc/redis/settings'], false],
    [['/etc/redis.conf'], false],
    [['sh', '-c', 'exec redis-server /etc/redis.conf --port 1'], false],
    [['sh', '-c', 'exec docker-entrypoint.sh redis-server --requirepass "$(cat /run/secrets/a)"'], true],
    [['redis-server'], true],
  ])('depends on whether Redis uses a configuration file: %j', (args, dumped) => {
    expect(storageOf('redis:7', ['data:/data'], { args })?.dumped).toBe(dumped)
  })
})

describe('a database image with another command', () => {
  const sh = (script: string) => ['sh', '-c', script]
  const data = ['data:/var/lib/postgresql/data']
  const env = ['PGHOST=db']

  it.each<[string, string[], Options]>([
    [
      'postgres:15',
      ['dumps:/dump'],
      { args: sh('while true; do pg_dump -U postgres > /dump/a; sleep 1d; done') },
    ],
    ['postgres:15', [], { args: sh('bash -s <<EOF\nmkdir -p /out/postgres\npg_dumpall | upload\nEOF') }],
    ['postgres:15', [], { args: ['/nightly.sh'], env }],
    ['postgres:15', [], { args: ['sleep', 'infinity'] }],
    ['postgres:15', data, { args: ['pg_dump', '-h', 'db', 'postgres'] }],
    ['mariadb:11', [], { args: ['bash', '/scripts/backup.sh'] }],
    ['mongo:8', [], { args: ['mongosh', '--host', 'db', '/init.js'] }],
    ['redis:7', ['dumps:/data'], { args: sh('redis-cli -h db --rdb /data/$(date +%F).rdb 2>&1') }],
  ])('is a client: %s %j %j', (...spec) => expect(storageOf(...spec)).toBeNull())

  it.each<[string[], Options]>([
    [[], { env }],
    [[], { args: ['/start.sh'] }],
    [[], { args: ['/start.sh'], env: ['PGHOST=localhost'] }],
    [[], { args: sh('/start.sh & psql -f /init.sql; wait') }],
    [[], { args: sh('pg_basebackup -D $PGDATA; exec gosu postgres postgres'), env }],
    [data, { args: ['/start.sh'], env }],
    [data, { args: sh('/start.sh & while sleep 1d; do pg_dump; done') }],
    [data, { args: ['/backup.sh'], label: 'postgres' }],
  ])('is a server: %j %j', (...spec) => expect(storageOf('postgres:15', ...spec)?.dumped).toBe(true))

  it('is a server if the host variable names the service itself', () => {
    expect(
      databaseStorage({ ...specOf('postgres:15', [], { args: ['/start.sh'], env }), Name: 'shop_db' }),
    ).not.toBeNull()
  })
})

describe('a built image', () => {
  const BUILT = '127.0.0.1:47271/shop_build@sha256:aa'
  const built = (base: string, ...[image, mounts, options]: Parameters<typeof specOf>) => {
    const spec = specOf(image, mounts, options)
    return databaseStorage({ ...spec, Labels: { ...spec.Labels, 'swarmdeck.base-image': base } })
  }

  it.each<[string, string[], Options?]>([
    ['postgres:17', ['data:/var/lib/postgresql/data', 'dumps:/backups']],
    ['postgres:17', ['data:/var/lib/postgresql']],
    ['postgres:17', []],
    ['postgres:18', ['data:/var/lib/postgresql']],
    ['postgres:17', ['data:/var/lib/postgresql/data'], { label: 'volume' }],
    ['postgres:17', [], { args: ['pg_dump'] }],
    ['bitnami/postgresql:17', ['data:/bitnami/postgresql']],
    ['mariadb:11.8', ['data:/var/lib/mysql']],
  ])('counts as its base, %s with %j', (base, mounts, options) => {
    expect(built(base, BUILT, mounts, options)).toEqual(storageOf(base, mounts, options))
  })

  it('is a client if the spec shows another purpose', () => {
    expect(built('postgres:17', BUILT, ['dumps:/backups'])).toBeNull()
    expect(built('postgres:17', BUILT, [], { env: ['PGHOST=db'] })).toBeNull()
    const Labels = { 'swarmdeck.base-image': 'postgres:17', 'swarmdeck.run-once': 'true' }
    expect(databaseStorage({ ...specOf(BUILT), Labels })).toBeNull()
  })

  it('no longer counts once the service runs a database’s image', () => {
    expect(built('postgres:17', 'postgres:18')?.mountAt).toBe('/var/lib/postgresql')
  })
})

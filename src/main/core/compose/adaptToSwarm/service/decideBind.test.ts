// Tests what a project's bind mounts become on servers, in the first deploy and in later ones.
import { describe, expect, it } from 'vitest'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { AdaptChoices, MountListing, StackSource } from '#shared/model/swarm/stack.ts'
import { sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { loadStack } from '../../loadStack.ts'
import { adaptStack } from '../adaptStack.ts'

type Files = Readonly<Record<string, string>>
interface Options {
  readonly listings?: Readonly<Record<string, Partial<MountListing>>>
  readonly choices?: AdaptChoices
  readonly deployed?: StackSource
  readonly earlier?: readonly StackSource[]
  readonly volumes?: string
}

function translate(
  services: string[],
  files: Files = {},
  { listings = {}, choices = {}, deployed, earlier = [], volumes }: Options = {},
) {
  const text = `services:\n${services.map((line) => `  ${line}\n`).join('')}${volumes ? `volumes: ${volumes}` : ''}`
  const defaults = { tracked: [], untracked: [], skippedLinks: [], read: 'all' as const }
  const project = {
    ...sourceOf({ 'compose.yml': text, Dockerfile: 'FROM python\nWORKDIR /app\nCOPY . .', ...files }),
    listings: Object.fromEntries(
      Object.entries(listings).map(([path, each]) => [path, { ...defaults, ...each }]),
    ),
  }
  const { source, adaptations } = adaptStack(project, { stack: 'shop', choices, deployed, earlier })
  const { file } = loadStack(source)
  const record = readProjectRecord(source) ?? expect.fail('no record')
  const mounts = (file?.services ?? []).map(({ name, volumes = [], configs = [] }) => [
    name,
    [
      ...volumes.map(
        (each) =>
          `${each.source?.replace(/_[0-9a-f]{8}$/, '_DIGEST')}${each.source?.match(/_[0-9a-f]{8}$/) || !each.volume?.subpath ? '' : `/${each.volume.subpath}`}${each.read_only ? ':ro' : ''}`,
      ),
      ...configs.map(({ target }) => `config ${target}`),
    ].join(),
  ])
  const notes = record.notes.map(({ code }) => code)
  return { source, file, record, adaptations, notes, mounts: Object.fromEntries(mounts) }
}

const web = (...mounts: string[]) => `web: { build: ., volumes: ${JSON.stringify(mounts)} }`
const other = (name: string, mount: string) => `${name}: { image: nginx, volumes: ["${mount}"] }`
const many = (folder: string, count: number): Files =>
  Object.fromEntries(
    Array.from({ length: count }, (_, index) => [`${folder}/${index}.sql`, `SELECT ${index}`]),
  )

describe('a folder below COPY . .', () => {
  it.each<[string, string, Files, Options?]>([
    ['is missing', 'db', {}],
    ['has only placeholders', 'db', { 'db/.gitignore': '*', 'db/README.md': 'Data' }],
    ['is ignored', 'notes', { 'notes/a.txt': 'a', '.dockerignore': 'notes' }],
    [
      'is ignored for this Dockerfile',
      'notes',
      { 'notes/a.txt': 'a', 'Dockerfile.dockerignore': '**/*.txt' },
    ],
    [
      'has only untracked files',
      'notes',
      { 'notes/a.txt': 'a' },
      { listings: { notes: { untracked: ['notes/a.txt'] } } },
    ],
    [
      'has a database file',
      'db',
      { 'db/schema.py': 'a' },
      { listings: { db: { tracked: ['db/schema.py'], untracked: ['db/app.sqlite3'] } } },
    ],
    ['has the name of a data folder', 'instance', { 'instance/config.py': 'a' }],
    [
      'only a stage outside the target copies',
      'vote',
      { 'vote/app.py': 'a', Dockerfile: 'FROM a AS final\nCOPY . .\nFROM a AS dev' },
    ],
  ])('becomes a volume if it %s', (_, folder, files, options) => {
    const { mounts, record } = translate([web(`./${folder}:/app/${folder}`)], files, options)
    expect(mounts).toEqual({ web: folder })
    expect(record.leftOut).toEqual({})
  })

  it.each<[string, string, Files]>([
    ['has code', './db:/app/db', { 'db/models.py': 'a' }],
    ['is the whole context', '.:/app', { 'tests/sample.db': 'a' }],
    ['is what the build creates', './node_modules:/app/node_modules', {}],
  ])('is left out and guarded if it %s', (_, mount, files) => {
    const { mounts, record } = translate([web(mount)], files)
    expect(mounts).toEqual({ web: '' })
    expect(record.leftOut).toEqual({ web: [mount.split(':')[1]] })
  })

  it.each([
    ['COPY . /app', '/www', 'config /www/a.css'],
    ['COPY static/a.css /app/', '/www', 'config /www/a.css'],
    ['COPY . /app', '/app/static', ''],
    ['COPY static /www', '/www/', ''],
    ['COPY static/a.css /www/', '/www', ''],
    ['COPY . .', '/www', ''],
  ])('stays mounted if the image has it elsewhere: %s, mounted at %s', (copy, target, expected) => {
    const files = { Dockerfile: `FROM nginx\n${copy}`, 'static/a.css': 'a' }
    expect(translate([web(`./static:${target}:ro`)], files).mounts).toEqual({ web: expected })
  })

  it('does not start with local data that the image contains', () => {
    const listings = { db: { untracked: ['db/app.db'] } }
    const optionsOf = (files: Files) =>
      translate([web('./db:/app/db')], files, { listings }).file?.services[0]?.volumes?.[0]?.volume
    expect(optionsOf({})).toEqual({ nocopy: true })
    expect(optionsOf({ '.dockerignore': 'db' })).toBeUndefined()
  })

  it('stays mounted if the image has only the list of its dependencies', () => {
    const files = { 'app.py': 'a', Dockerfile: 'FROM python\nCOPY requirements.txt package*.json ./' }
    expect(translate([web('.:/app')], files).mounts['web']).toContain('/app/app.py')
    expect(translate([web('.:/app')], { ...files, Dockerfile: 'FROM python\nCOPY app.py .' }).mounts).toEqual(
      { web: '' },
    )
  })

  it('is left out if its database file has a mount of its own', () => {
    expect(translate([web('.:/app', './data:/app/data')], { 'data/app.db': 'a' }).mounts).toEqual({
      web: 'data',
    })
  })

  it('gets a warning if a database file keeps the code in a volume', () => {
    expect(translate([web('.:/app')], { 'db.sqlite3': 'a' })).toMatchObject({
      mounts: { web: 'data' },
      notes: ['codeHidden'],
    })
  })
})

describe('services that mount the same folder', () => {
  const [writer, reader] = [web('./static:/app/static'), other('proxy', './static:/www:ro')]

  it.each([
    [writer, reader],
    [reader, writer],
  ])('share one volume, also if one only reads it', (...services) => {
    expect(translate(services).mounts).toEqual({ web: 'static', proxy: 'static:ro' })
    expect(translate(services, many('static', 21)).mounts).toEqual({ web: 'static', proxy: 'static:ro' })
    const ignored = { 'static/a.css': 'a', '.dockerignore': 'static' }
    expect(translate(services, ignored).mounts).toEqual({ web: 'static', proxy: 'static:ro' })
  })

  it('both get the current files if the image has them and they fit into configs', () => {
    expect(translate([writer, reader], { 'static/a.css': 'a' }).mounts).toEqual({
      web: '',
      proxy: 'config /www/a.css',
    })
  })
})

describe('a migration’s folder', () => {
  const services = (mount = './db:/db') => [
    'web: { image: web, depends_on: { migrate: { condition: service_completed_successfully } } }',
    `migrate: { build: ., volumes: ["${mount}"] }`,
  ]
  const sourceOfMount = (files: Files) =>
    translate(services(), files).file?.services.find(({ name }) => name === 'migrate')?.volumes?.[0]?.source

  it('has its current files, whatever its name and size', () => {
    expect(translate(services(), many('db', 1)).mounts['migrate']).toBe('config /db/0.sql')
    expect(translate(services(), many('db', 21)).mounts['migrate']).toBe('db_DIGEST:ro')
    expect(sourceOfMount(many('db', 22))).not.toBe(sourceOfMount(many('db', 21)))
  })

  it('is a volume if it has a database file, or if a server mounts it too', () => {
    expect(translate(services(), { 'db/app.db': 'a' }).mounts['migrate']).toBe('db')
    expect(translate([...services(), other('api', './db:/db')], many('db', 1)).mounts['migrate']).toBe('db')
  })

  it('is left out if it is the whole context', () => {
    expect(translate(services('.:/app'), many('db', 1)).mounts['migrate']).toBe('')
  })
})

describe('a folder that was too large to read', () => {
  const listings = { site: { tracked: ['site/a.html', 'site/server.conf'], read: 'none' as const } }
  const files = { 'site/server.conf': 'a' }

  it.each(['./site:/www:ro', './site:/www'])('is refused instead of shrinking: %s', (mount) => {
    expect(translate([other('proxy', mount)], files, { listings }).record.notes).toMatchObject([
      {
        severity: 'error',
        code: 'mountTooLarge',
        hint: expect.stringContaining('dockerfile_inline: "FROM nginx\\nCOPY . /www"'),
      },
    ])
  })

  it('gets no hint to build it into a path that a volume hides', () => {
    const hintOf = (service: string) =>
      translate([service], files, { listings, volumes: '{ html: }' }).record.notes.find(
        ({ code }) => code === 'mountTooLarge',
      )?.hint
    expect(hintOf('web: { image: php, volumes: ["html:/www", "./site:/www/site:ro"] }')).toContain(
      'the mount at /www would hide',
    )
    expect(hintOf(web('.:/app', './site:/app/data:ro'))).toContain('COPY site /app/data')
  })

  it('starts empty only by choice', () => {
    const choices = { 'services.proxy.volumes./www': { way: 'empty' } }
    expect(translate([other('proxy', './site:/www')], files, { listings, choices })).toMatchObject({
      mounts: { proxy: 'site' },
      notes: [],
    })
  })

  it('needs no reading if it holds code or local data', () => {
    expect(translate([web('./site:/app/site')], files, { listings }).notes).toEqual(['mountLeftOut'])
    const local = { site: { untracked: ['site/a.jpg'], read: 'none' as const } }
    expect(translate([other('proxy', './site:/www')], {}, { listings: local }).notes).toEqual([])
  })
})

it('mounts a file once if it is also in a mounted folder', () => {
  const service = 'proxy: { image: nginx, volumes: ["./conf:/conf:ro", "./conf/a:/conf/a:ro"] }'
  expect(translate([service], { 'conf/a': 'a', 'conf/b': 'b' }).mounts).toEqual({
    proxy: 'config /conf/b,config /conf/a',
  })
})

it('guards a writable folder that becomes configs', () => {
  expect(translate([other('app', './notes:/notes')], { 'notes/a.txt': 'a' }).record.leftOut).toEqual({
    app: ['/notes'],
  })
})

it('applies a choice that was stored for the same key in a later file', () => {
  const choices = { 'services.web.volumes./app/src@prod.yml': { way: 'local' } }
  expect(translate([web('./src:/app/src')], { 'src/a.py': 'a' }, { choices }).mounts).toEqual({ web: 'src' })
})

describe('a later deploy', () => {
  const services = [web('./notes:/app/notes')]
  const first = translate(services).source
  const edit = (source: StackSource, ...pairs: [string | RegExp, string][]) => ({
    ...source,
    files: source.files.map((file) => ({
      ...file,
      text: pairs.reduce((text, pair) => text.replace(...pair), file.text),
    })),
  })
  const toShare = (source: StackSource) =>
    edit(
      source,
      ['notes:/app/notes', 'nas:/app/notes:nocopy'],
      [/^volumes:\n/m, 'volumes:\n  nas: { driver_opts: { type: nfs, device: ":/notes" } }\n'],
    )
  const asVersion03 = (source: StackSource) =>
    edit(source, [/ {2}translator: .*\n/, ''], [/ {2}sources:\n.*\n.*\n/, ''])

  it('keeps the volume once the folder has code', () => {
    expect(translate(services, { 'notes/a.py': 'a' }, { deployed: first })).toMatchObject({
      mounts: { web: 'notes' },
      notes: ['codeHidden'],
    })
  })

  it.each([
    ['this version', toShare(first)],
    ['version 0.3', asVersion03(toShare(first))],
  ])('keeps a migration to a share, after %s', (_, deployed) => {
    const next = translate([...services, other('proxy', './notes:/www:ro')], {}, { deployed })
    expect(next.mounts).toEqual({ web: 'nas', proxy: 'nas:ro' })
    expect(next.file?.volumes).toMatchObject({ nas: { driver_opts: { device: ':/notes' } } })
    expect(translate(services, {}, { deployed: next.source }).mounts).toEqual({ web: 'nas' })
  })

  it('keeps the volume of an included file’s path, whose folder an earlier version left out', () => {
    const included = [web('./shop/notes:/app/notes')]
    expect(translate(included, {}, { deployed: asVersion03(first) }).mounts).toEqual({ web: 'notes' })
    expect(translate(included, {}, { deployed: first }).mounts).toEqual({ web: 'shop_notes' })
  })

  it('follows a new source or a new choice', () => {
    const deployed = toShare(first)
    expect(translate([web('./pages:/app/notes')], {}, { deployed }).mounts).toEqual({ web: 'pages' })
    const choices = { 'services.web.volumes./app/notes': { way: 'bind', text: '/mnt/notes' } }
    expect(translate(services, {}, { deployed, choices }).mounts).toEqual({ web: '/mnt/notes' })
  })

  it('gives another folder with a similar name its own volume', () => {
    const deployed = translate([web('./a-b:/app/one')]).source
    expect(translate([web('./a_b:/app/two', './a-b:/app/one')], {}, { deployed }).mounts).toEqual({
      web: 'a_b_2,a_b',
    })
  })

  /** Deploys with the stored choices, as `up` does. */
  const redeploy = (deployed: StackSource, lines: string[], options: Options = {}, files: Files = {}) =>
    translate(lines, files, { deployed, choices: readProjectRecord(deployed)?.choices ?? {}, ...options })
  const onPath = translate(
    services,
    {},
    { choices: { 'services.web.volumes./app/notes': { way: 'bind', text: '/mnt/n' } } },
  ).source
  const restored = edit(
    first,
    ['notes:/app', 'restored:/app'],
    [/^volumes:\n/m, 'volumes:\n  restored: { external: true }\n'],
  )
  const converted = edit(
    asVersion03(onPath),
    ['"files"', '"conversion"'],
    [/\/mnt\/n/g, '/opt/shop/notes'],
    [/ {2}choices:\n.*\n.*\n.*\n/, ''],
  )
  const storage = [
    ['a chosen path', onPath, '/mnt/n'],
    ['a share', toShare(first), 'nas'],
    ['a restored volume', restored, 'restored'],
  ] as const

  it.each([...storage, ['a converted folder', converted, '/opt/shop/notes'] as const])(
    'keeps %s if the service and then the target are renamed',
    (_, deployed, source) => {
      const renamed = redeploy(deployed, [other('app', './notes:/app/notes')])
      expect(renamed.mounts).toEqual({ app: source })
      const moved = redeploy(renamed.source, [other('app', './notes:/notes')])
      expect(moved.mounts).toEqual({ app: source })
      expect(redeploy(moved.source, [other('app', './notes:/notes')]).source).toEqual(moved.source)
    },
  )

  it('moves a stored choice with its folder, and not with its target', () => {
    const { mounts, record } = redeploy(onPath, [web('./pages:/app/notes', './notes:/notes')])
    expect(mounts).toEqual({ web: 'pages,/mnt/n' })
    expect(record.choices).toEqual({ 'services.web.volumes./notes': { way: 'bind', text: '/mnt/n' } })
  })

  it.each(storage)('finds %s again if a revision did not mount the folder', (_, earlier, source) => {
    const without = redeploy(earlier, [web()]).source
    expect(redeploy(without, [other('app', './notes:/notes')], { earlier: [earlier] }).mounts).toEqual({
      app: source,
    })
  })

  it('returns to the restored volume, and not to the first one, if “:ro” is removed again', () => {
    const files = many('notes', 21)
    const copy = redeploy(restored, [other('web', './notes:/app/notes:ro')], {}, files)
    expect(copy.mounts).toEqual({ web: 'notes_DIGEST:ro' })
    const earlier = [restored, first]
    const again = (mount: string) => redeploy(copy.source, [other('web', mount)], { earlier }, files)
    expect(again('./notes:/app/notes:ro').mounts).toEqual(copy.mounts)
    expect(again('./notes:/app/notes').mounts).toEqual({ web: 'restored' })
  })

  it('keeps a converted folder if a clone has only its placeholder', () => {
    const { mounts } = redeploy(converted, [web('./notes:/app/notes:ro')], {}, { 'notes/.gitignore': '*' })
    expect(mounts).toEqual({ web: '/opt/shop/notes:ro' })
  })

  it('keeps a new named volume apart from the folder’s volume of that name', () => {
    const cache =
      'cache: { image: redis, volumes: ["notes:/a", { type: volume, source: notes, target: /b }] }'
    const volumes = '{ notes: }'
    const expected = { web: 'notes', cache: 'notes_volume,notes_volume' }
    const added = redeploy(first, [...services, cache], { volumes })
    expect(added.mounts).toEqual(expected)
    expect(redeploy(added.source, [...services, cache], { volumes }).mounts).toEqual(expected)
    expect(redeploy(added.source, [cache], { volumes }).mounts).toEqual({ cache: expected.cache })
    const external = redeploy(first, [...services, cache], { volumes: '{ notes: { external: true } }' })
    expect(external.file?.volumes['notes_volume']).toMatchObject({ name: 'notes' })
  })

  it('lets a named volume take over from the folder, and leaves an earlier merge alone', () => {
    const volumes = '{ notes: }'
    expect(redeploy(first, [web('notes:/app/notes')], { volumes }).mounts).toEqual({ web: 'notes' })
    const merged = edit(first, ['services:\n', `services:\n  ${other('cache', 'notes:/a')}\n`])
    expect(redeploy(merged, [...services, other('cache', 'notes:/a')], { volumes }).mounts).toEqual({
      web: 'notes',
      cache: 'notes',
    })
  })

  it('never writes to a read-only copy', () => {
    const files = many('site', 21)
    const deployed = asVersion03(translate([other('proxy', './site:/www:ro')], files).source)
    expect(translate([other('proxy', './site:/www')], files, { deployed }).mounts).toEqual({ proxy: 'site' })
  })
})

it('does not name a volume like a Windows drive', () => {
  expect(translate(['web: { image: web, volumes: ["./d:/data"] }']).mounts).toEqual({ web: 'd_data' })
})

describe('a file that no config can hold', () => {
  const large = 'x'.repeat(1100 * 1024)

  it.each([
    ['./deny.conf:/etc/deny.conf:ro', 'deny.conf'],
    ['./blocked.txt:/etc/blocked.txt', 'blocked.txt'],
    ['./rules:/etc/rules', 'rules/a.conf'],
  ])('still arrives if it is emptied: %s', (mount, path) => {
    const services = [other('proxy', mount)]
    const first = translate(services, { [path]: 'deny' })
    const emptied = translate(services, { [path]: '' }, { deployed: first.source })
    expect(emptied.mounts).toEqual(first.mounts)
    expect(Object.values(emptied.file?.configs ?? {})).toMatchObject([{ template_driver: 'golang' }])
    expect(translate(services, { [path]: '' }, { deployed: emptied.source }).mounts).toEqual(first.mounts)
  })

  it.each(['./list.txt:/list.txt:ro', './list.txt:/list.txt'])('still arrives if it grows: %s', (mount) => {
    const services = [other('proxy', mount)]
    let deployed = translate(services, { 'list.txt': 'small' }).source
    for (const text of [large, `${large}!`]) {
      const { source, mounts, file } = translate(services, { 'list.txt': text }, { deployed })
      expect(mounts).toEqual({ proxy: 'list_txt_DIGEST:ro' })
      expect(file?.services[0]?.volumes?.[0]?.volume).toEqual({ nocopy: true, subpath: 'list.txt' })
      deployed = source
    }
  })

  it.each<[string, string, Files, Options?]>([
    ['an empty log', './app.log:/app.log', { 'app.log': '' }],
    ['an empty acme.json', './acme.json:/acme.json', { 'acme.json': '' }],
    ['a large database', './app.db:/app.db', { 'app.db': large }],
    [
      'a file above the limit',
      './geo.mmdb:/geo.mmdb:ro',
      {},
      { listings: { 'geo.mmdb': { tracked: ['geo.mmdb'], read: 'none' } } },
    ],
  ])('stays a path on the node: %s', (_, mount, files, options) => {
    expect(translate([other('proxy', mount)], files, options).mounts['proxy']).toMatch(/^\/srv\/shop\//)
  })
})

describe('a subfolder of a writable folder', () => {
  const site = other('site', './www:/www')
  const worker = other('worker', './www/uploads:/up')
  const both = 'site: { image: nginx, volumes: ["./www:/www", "./www/uploads:/www/uploads"] }'
  const files = { 'www/index.php': 'a' }
  const choices = { 'folders.www': { way: 'update' } }
  const deployed = translate([site], files, { choices }).source

  it.each([
    [site, worker],
    [worker, site],
  ])('is in that folder’s volume, also in the next deploy', (...services) => {
    const first = translate(services, files)
    expect(first.mounts).toEqual({ site: 'www', worker: 'www/uploads' })
    expect(translate(services, files, { deployed: first.source })).toMatchObject({
      mounts: first.mounts,
      notes: [],
    })
  })

  it('follows that folder to a path on the node, and stays without it', () => {
    const first = translate([site, worker], files).source
    const onNode = { 'services.site.volumes./www': { way: 'bind', text: '/mnt/www' } }
    expect(translate([site, worker], files, { deployed: first, choices: onNode }).mounts).toEqual({
      site: '/mnt/www',
      worker: '/mnt/www/uploads',
    })
    const options = { deployed: first, choices: { 'folders.www/uploads': { way: 'update' } } }
    const alone = translate([worker], { 'www/uploads/logo.svg': 'a' }, options)
    expect([alone.mounts, alone.record.folders]).toEqual([{ worker: 'www/uploads' }, {}])
  })

  it.each<[string, string[], string, Files?]>([
    [
      'uploads that are only read',
      [site, other('worker', './www/uploads:/up:ro')],
      'www/uploads:ro',
      { 'www/uploads/logo.svg': 'a' },
    ],
    [
      'settings',
      [site, other('worker', './www/conf:/conf:ro')],
      'config /conf/a.conf',
      { 'www/conf/a.conf': 'a' },
    ],
    ['a database', [site, 'worker: { image: mysql, volumes: ["./www/db:/var/lib/mysql"] }'], 'www_db'],
    [
      'another service’s folder in the project',
      [other('site', '.:/www'), other('worker', './logs:/logs')],
      'logs',
    ],
    ['a subfolder that every service mounts', [both, worker], 'www_uploads'],
  ])('decides by the facts about %s', (_, services, expected, more) => {
    expect(translate(services, { ...files, 'www/a.png': '', ...more }).mounts['worker']).toBe(expected)
  })

  it('needs no mount of its own if it is added at its place in the folder', () => {
    expect(translate([both], files, { deployed, choices }).mounts).toEqual({ site: 'www' })
  })

  it('keeps a volume or a copy that it already has', () => {
    const separate = translate([site, worker], files, {
      choices: { 'services.worker.volumes./up': { way: 'local' } },
    })
    expect(translate([site, worker], files, { deployed: separate.source }).mounts['worker']).toBe(
      'www_uploads',
    )
    const [reader, more] = [other('worker', './www/uploads:/up:ro'), { ...files, 'www/uploads/a.txt': 'a' }]
    const sent = translate([reader], more)
    expect(translate([site, reader], more, { deployed: sent.source }).mounts).toMatchObject(sent.mounts)
  })

  it.each<[string, AdaptChoices]>([
    ['www/uploads:ro', {}],
    ['www_uploads:ro', { 'services.worker.volumes./up': { way: 'local' } }],
  ])('stays %s if it is only read', (expected, chosen) => {
    const services = [site, other('worker', './www/uploads:/up:ro')]
    const first = translate(services, files, { choices: chosen }).source
    expect(translate(services, files, { deployed: first })).toMatchObject({
      mounts: { worker: expected },
      notes: [],
    })
  })

  it('is refused if an existing volume may lack it', () => {
    const add = (more: Files, chosen: AdaptChoices = {}) =>
      translate([site, worker], { ...files, ...more }, { deployed, choices: { ...choices, ...chosen } }).notes
    expect(add({})).toEqual(['subfolderMissing'])
    expect(add({ 'www/uploads/.gitkeep': '' })).toEqual([])
    expect(add({}, { 'services.worker.volumes./up': { way: 'parent' } })).toEqual([])
  })
})

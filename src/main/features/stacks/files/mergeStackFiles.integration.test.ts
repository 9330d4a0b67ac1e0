import { describe, expect, it } from 'vitest'
import { Document, isSeq, parse, visit } from 'yaml'
import { stackSource, type MergeChoices } from '#shared/model/swarm/stack.ts'
import { getPath, withPath } from '#shared/util/json.ts'
import { mergeStackFiles } from './mergeStackFiles.ts'

type Files = string | Readonly<Record<string, string>>
const toSource = (files: Files) =>
  stackSource.parse({
    compose: ['compose.yml'],
    files: Object.entries(typeof files === 'string' ? { 'compose.yml': files } : files).map(
      ([path, text]) => ({ path, text }),
    ),
  })

async function merge(base: Files, ours: Files, theirs: Files, choices?: MergeChoices, variables = {}) {
  const { source, conflicts } = await mergeStackFiles(
    (path) => toSource(base).files.find((file) => file.path === path),
    toSource(ours),
    toSource(theirs),
    { choices, variables, git: { env: process.env }, signal: new AbortController().signal },
  )
  return {
    text: source.files.at(-1)?.text ?? '',
    ids: conflicts.map(({ id }) => id),
    conflicts: conflicts.map(({ key, ours: mine, theirs: other }) => [key, mine, other]),
  }
}

type Edit = readonly [from: string, to: string]
const edit = (text: string, ...edits: readonly Edit[]): string =>
  edits.reduce((result, [from, to]) => {
    expect(result).toContain(from)
    return result.replace(from, () => to)
  }, text)

const shop = `# The shop
x-defaults: &defaults
    stop_grace_period: 1s
    environment: &env
        TZ: UTC
        LANG: C

services:
    app:
        image:   web:1.0   # Pinned
        environment:
            SIGNUPS: "true"
            THEME: light
        ports: [ "8080:80", "53:53/udp" ]
        deploy: {replicas: 2, mode: replicated}
    proxy:
        image: traefik:3
        command:
        - --api=false
        - --log.level=INFO
        labels:
        - a=1
        - b=2
        volumes:
        - certs:/certs
        - type: bind
          source: /srv
          target: /srv
        cap_add: [CHOWN]
    worker:
        <<: *defaults
        image: worker:1
        command: [run, fast]
    cron:
        image: cron:1
        environment: *env
# The end
`

describe('changes to different keys', () => {
  it.each<readonly [string, Edit, Edit]>([
    ['neighboring variables', ['"true"', '"false"'], ['light', 'dark']],
    [
      'a key below the image',
      ['# Pinned\n', '# Pinned\n        volumes: [files:/data]\n'],
      ['web:1.0', 'web:2.0'],
    ],
    ['a comment and its value', ['# Pinned', '# Ask Mia first'], ['web:1.0', 'web:2.0']],
    [
      'a comment above a key',
      ['            THEME', '            # Do not change\n            THEME'],
      ['light', 'dark'],
    ],
    ['a deletion and its neighbor', ['            SIGNUPS: "true"\n', ''], ['light', 'dark']],
    ['labels in a list', ['a=1', 'a=3'], ['b=2\n', 'b=4\n        - c=5\n']],
    ['options of a command', ['api=false', 'api=true'], ['INFO', 'DEBUG']],
    ['mounts', ['certs:/certs', 'acme:/certs:ro'], ['source: /srv', 'source: /mnt']],
    ['ports on one line', ['8080:80', '9090:80'], ['udp" ]', 'udp", "443:443" ]']],
    ['keys on one line', ['replicas: 2', 'replicas: 3'], ['replicated}', 'replicated, labels: {a: b}}']],
    ['an anchor', ['TZ: UTC', 'TZ: CET'], ['LANG: C', 'LANG: de']],
    ['an anchor and a service that merges it', ['1s', '5s'], ['worker:1', 'worker:2']],
    ['an anchor and a new service', ['1s', '5s'], ['# The end', '    mail: {<<: *defaults}\n# The end']],
    ['the first and last comment', ['# The shop', '# Our shop'], ['# The end', '# End']],
  ])('both apply, and nothing else changes: %s', async (_, ours, theirs) => {
    const expected = { text: edit(shop, ours, theirs), conflicts: [] }
    expect(await merge(shop, edit(shop, ours), edit(shop, theirs))).toMatchObject(expected)
    expect(await merge(shop, edit(shop, theirs), edit(shop, ours))).toMatchObject(expected)
  })

  it.each<readonly [string, Edit, Edit, string, unknown]>([
    [
      'a list that became a mapping',
      ['a=1', 'a=3'],
      ['- a=1\n        - b=2', '  a: 1\n          b: 4'],
      'proxy.labels',
      { a: '3', b: '4' },
    ],
    [
      'a block that became one line',
      ['"true"', 'off'],
      ['\n            SIGNUPS: "true"\n            THEME: light', ' {SIGNUPS: "true", THEME: dark}'],
      'app.environment',
      { SIGNUPS: 'off', THEME: 'dark' },
    ],
    [
      'a removed list and a new item',
      ['        cap_add: [CHOWN]\n', ''],
      ['CHOWN', 'CHOWN, KILL'],
      'proxy.cap_add',
      ['KILL'],
    ],
    [
      'a key that both add',
      ['cron:1', 'cron:1\n        labels: [a=1]'],
      ['cron:1', 'cron:1\n        labels: {b: 2}'],
      'cron.labels',
      { a: '1', b: '2' },
    ],
    [
      'an alias that was replaced by a copy',
      ['*env', '\n            TZ: CET\n            LANG: C'],
      ['LANG: C', 'LANG: de'],
      'cron.environment',
      { TZ: 'CET', LANG: 'de' },
    ],
    [
      'an inherited key that was copied',
      ['worker:1', 'worker:1\n        environment: {TZ: CET, LANG: C}'],
      ['LANG: C', 'LANG: de'],
      'worker.environment',
      { TZ: 'CET', LANG: 'de' },
    ],
  ])('both apply: %s', async (_, one, other, path, expected) => {
    for (const [ours, theirs] of [
      [one, other],
      [other, one],
    ] as const) {
      const { text, conflicts } = await merge(shop, edit(shop, ours), edit(shop, theirs))
      expect(conflicts).toEqual([])
      expect(
        getPath(parse(text, { schema: 'failsafe', merge: true }), 'services', ...path.split('.')),
      ).toEqual(expected)
    }
  })

  it('follows the indentation and line endings of the newer file', async () => {
    const restyle = (text: string): string =>
      `\uFEFF${text.replaceAll('    ', '  ').replaceAll('\n          ', '\n      ').trimEnd().replaceAll('\n', '\r\n')}`
    const base = shop.replace(/ {8}- type[^]*?target.*\n/, '')
    const ours: Edit = ['THEME: light\n', 'THEME: light\n        healthcheck: {disable: true}\n']
    const { text } = await merge(base, edit(base, ours), restyle(edit(base, ['web:1.0', 'web:2.0'])))
    expect(text).toBe(restyle(edit(base, ours, ['web:1.0', 'web:2.0'])))
  })

  it('both apply in random files', async () => {
    let seed = 58
    const random = (count: number): number => (seed = (seed * 48_271) % 2_147_483_647) % count
    const paths = ['a', 'b'].flatMap((service) =>
      [
        'user',
        'environment.A',
        'environment.B',
        'environment.C',
        'labels.x',
        'labels.y',
        'deploy.replicas',
        'deploy.resources.limits.cpus',
        'deploy.resources.limits.memory',
      ].map((key) => ['services', service, ...key.split('.')]),
    )
    const values = [undefined, undefined, 'one', 'a: b', '# x', 'two\nlines\n', '${X:-a=b}', '[1]', "it's"]
    const build = (picked: ReadonlyArray<string | undefined>) =>
      paths.reduce<Parameters<typeof withPath>[0]>(
        (file, path, index) => (picked[index] === undefined ? file : withPath(file, path, picked[index])),
        { services: { a: { image: 'a' }, b: { image: 'b' } } },
      )
    const isPairs = (key: unknown): boolean => key === 'environment' || key === 'labels'
    const print = (file: unknown): string => {
      const asLists = JSON.stringify(file, (key, value: object) =>
        isPairs(key) && random(2) === 0 ? Object.entries(value).map((pair) => pair.join('=')) : value,
      )
      const document = new Document(JSON.parse(asLists))
      visit(document, {
        Collection: (_, node) => void (node.flow = random(isSeq(node) ? 3 : 8) === 0),
        Scalar: (key, node) => void (key === 'key' && random(6) === 0 && (node.commentBefore = ' Note')),
      })
      return document.toString({ indent: 2 + random(3), indentSeq: random(2) === 0 })
    }
    const read = (text: string): unknown =>
      parse(text, (key, value) =>
        isPairs(key) && Array.isArray(value)
          ? Object.fromEntries(value.map((each: string) => each.split(/=(.*)/s, 2)))
          : value,
      )
    for (let round = 0; round < 100; round += 1) {
      const base = paths.map(() => values[random(values.length)])
      const both = base.map((value) => (random(3) === 0 ? values[random(values.length)] : value))
      const owners = paths.map(() => random(2))
      const [ours = '', theirs = ''] = [0, 1].map((side) =>
        print(build(base.map((value, index) => (owners[index] === side ? both[index] : value)))),
      )
      const original = print(build(base))
      const { text, conflicts } = await merge(original, ours, theirs)
      const inputs = [original, ours, theirs].join('=====\n')
      expect({ inputs, conflicts, value: read(text) }).toEqual({ inputs, conflicts: [], value: build(both) })
    }
  })
})

describe('a conflict', () => {
  it.each<readonly [Edit, Edit, ReadonlyArray<string | null>]>([
    [
      ['light', 'blue'],
      ['light', 'dark'],
      ['services.app.environment.THEME', 'blue', 'dark'],
    ],
    [
      ['        - a=1\n', ''],
      ['a=1', 'a=2'],
      ['services.proxy.labels.a', null, '2'],
    ],
    [
      ['8080:80', '81:80'],
      ['8080:80', '82:80'],
      ['services.app.ports.80', '81:80', '82:80'],
    ],
    [
      ['CHOWN', 'KILL'],
      ['CHOWN', 'MKNOD'],
      ['services.proxy.cap_add', '- KILL', '- MKNOD'],
    ],
    [
      ['run, fast', 'run, fast, now'],
      ['run, fast', 'walk, fast'],
      ['services.worker.command', '- run\n- fast\n- now', '- walk\n- fast'],
    ],
    [
      ['TZ: UTC', 'TZ: CET'],
      ['TZ: UTC', 'TZ: EST'],
      ['x-defaults.environment.TZ', 'CET', 'EST'],
    ],
    [
      ['cron:1', 'cron:2'],
      ['    cron:\n        image: cron:1\n        environment: *env\n', ''],
      ['services.cron', expect.stringContaining('cron:2'), null],
    ],
    [
      ['THEME: light', 'DB_PASSWORD: hunter2'],
      ['THEME: light', 'DB_PASSWORD: letmein'],
      ['services.app.environment.DB_PASSWORD', '••••••', '••••••'],
    ],
  ])('is reported once, and either side can be chosen: %j', async (ours, theirs, conflict) => {
    const versions = [
      shop,
      edit(shop, ours, ['web:1.0', 'web:2.0']),
      edit(shop, theirs, ['worker:1', 'worker:2']),
    ] as const
    const others = edit(shop, ['web:1.0', 'web:2.0'], ['worker:1', 'worker:2'])
    const { text, conflicts, ids } = await merge(...versions)
    expect(conflicts).toEqual([conflict])
    expect(text).toBe(edit(others, ours))
    expect((await merge(...versions, { [ids[0] ?? '']: 'theirs' })).text).toBe(edit(others, theirs))
  })

  it('arises if parts of different commands would be combined', async () => {
    const file = (command: string) =>
      `services:\n  a:\n    image: a\n${command && `    command: [${command}]\n`}`
    expect((await merge(file(''), file('serve'), file('work'))).conflicts).toEqual([
      ['services.a.command.argument', 'serve', 'work'],
    ])
    expect((await merge(file('--a'), file(''), file('--a, --b'))).conflicts).toEqual([
      ['services.a.command', null, '- --a\n- --b'],
    ])
  })

  it('covers the whole file if an alias would lose its anchor', async () => {
    const ours = edit(shop, ['traefik:3', 'traefik:3\n        environment: *env'])
    const { conflicts } = await merge(shop, ours, shop.replace(/([&*])env/g, '$1shared'))
    expect(conflicts).toEqual([['', ours, expect.stringContaining('&shared')]])
  })

  it('arises if the file of a rotated secret changes, but not from a generated name', async () => {
    const files = (declaration: string, value = 'old') => ({
      key: value,
      'compose.yml': `services: {}\nsecrets:\n${declaration}`,
    })
    const [base, rotated] = [
      files('  key: {file: ./key}\n'),
      files('  key: {external: true, name: key_v2}\n'),
    ]
    expect(await merge(base, rotated, base)).toMatchObject({ conflicts: [], text: rotated['compose.yml'] })
    expect(await merge(base, rotated, { ...base, key: 'new' }, 'theirs')).toMatchObject({
      conflicts: [['secrets.key', 'external: true\nname: key_v2', 'file: ./key']],
      text: base['compose.yml'],
    })
    const renamed = files('  key: {file: ./key, name: key_v2}\n')
    for (const theirs of [files('  key: {file: ./key, name: key_2027}\n'), files('  other: {file: ./key}\n')])
      expect(await merge(base, renamed, theirs)).toMatchObject({ conflicts: [], text: theirs['compose.yml'] })
  })
})

describe('other files', () => {
  const mergeFile = (path: string, base: string, ours: string, theirs: string, choices?: MergeChoices) =>
    merge({ [path]: base }, { [path]: ours }, { [path]: theirs }, choices)

  it('merges env files by name, and does not mistake a stored secret for an edit', async () => {
    const base = 'A=1\nB=2\nexport KEY="x\ny"\n'
    const ours = '# Ours\nA=3\nB=2\nexport KEY\n'
    expect(await mergeFile('.env', base, ours, 'A=1\nB=4\nexport KEY="z"\nC=5\n')).toMatchObject({
      text: '# Ours\nA=3\nB=4\nexport KEY="z"\nC=5\n',
      conflicts: [],
    })
    expect((await mergeFile('web.env', 'A=1\n', 'A=2\n', '')).conflicts).toEqual([['A', '2', null]])
    const edited = await merge({ '.env': base }, { '.env': ours }, { '.env': base }, undefined, {
      KEY: 'mine',
    })
    expect(edited.text).toBe(ours)
  })

  it('merges text by line, and masks passwords in a conflict', async () => {
    expect((await mergeFile('run.sh', 'a\nb\nc\n', 'A\r\nb\r\nc\r\n', 'a\nb\nC\n')).text).toBe('A\nb\nC\n')
    const conf = (first: string, password: string) => `${first}\nb\nc\nrequirepass ${password}\n`
    expect(
      await mergeFile('redis.conf', conf('a', 'one'), conf('A', 'two'), conf('a', 'three'), 'theirs'),
    ).toMatchObject({
      text: conf('A', 'three'),
      conflicts: [['line 4', 'requirepass ••••••', 'requirepass ••••••']],
    })
  })

  it('merges a Compose file that does not parse by line, so that the plan can report its error', async () => {
    const [ours, theirs]: readonly [Edit, Edit] = [
      ['light', 'dark'],
      ['[run, fast]', '[run, fast'],
    ]
    expect((await merge(shop, edit(shop, ours), edit(shop, theirs))).text).toBe(edit(shop, ours, theirs))
  })

  it('reports an edited file that was deleted', async () => {
    expect((await merge({ a: '1', b: '1' }, { a: '2', b: '1' }, { c: '1' })).conflicts).toEqual([
      ['', '2', null],
    ])
  })
})

it.each([
  ['.env', ' # note'],
  ['settings', ''],
])('does not take the missing comments of a shared %s for an edit', async (path, comment) => {
  const withFile = (text: string) => ({ 'compose.yml': 'services: {a: {env_file: settings}}', [path]: text })
  const text = `# About A\nA=2${comment}\n`
  expect(await merge(withFile(text.replace('2', '1')), withFile('A=1\n'), withFile(text))).toMatchObject({
    text,
    conflicts: [],
  })
})

describe('a pin that both sides add', () => {
  const base = 'services:\n  db:\n    image: db:1\n'
  const pin = (constraint: string) =>
    `${base}    deploy:\n      placement:\n        constraints:\n          - ${constraint}\n`

  it.each(['==', '!='])('is kept once if only the spaces around %s differ', async (operator) => {
    const theirs = pin(`node.hostname ${operator} a`)
    expect(await merge(base, pin(`node.hostname${operator}a`), theirs)).toMatchObject({
      text: theirs,
      conflicts: [],
    })
  })

  it('conflicts if the nodes differ', async () => {
    expect((await merge(base, pin('node.hostname==a'), pin('node.hostname == b'))).conflicts).toHaveLength(1)
  })
})

import { describe, expect, it } from 'vitest'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { loadStack } from './loadStack.ts'

const source = (
  files: Readonly<Record<string, string>>,
  overrides: Partial<StackSource> = {},
): StackSource => ({
  files: Object.entries(files).map(([path, text]) => ({ path, text, encoding: 'utf8' })),
  compose: [Object.keys(files)[0] ?? ''],
  env: {},
  profiles: [],
  ...overrides,
})

const web = (lines: string): string => `version: "3.8"\nservices:\n  web:\n    image: app:1\n${lines}`
const codes = (given: StackSource): readonly string[] =>
  loadStack(given).problems.map((each) => `${each.severity} ${each.code}`)

describe('variables', () => {
  const file = web(
    '    user: "${WHO}"\n    hostname: "${HOST:-box}"\n    labels: {a: "$DB_PASSWORD", b: $NOBODY}\n',
  )
  const {
    file: loaded,
    check,
    problems,
  } = loadStack(
    source({ 'stack.yml': file, '.env': 'WHO=file\nDB_PASSWORD="hush hush"\n' }, { env: { WHO: 'given' } }),
  )

  it('come from explicit values, then .env, then their default', () => {
    expect(loaded?.services[0]).toMatchObject({
      user: 'given',
      hostname: 'box',
      labels: { a: 'hush hush', b: '' },
    })
  })

  it('are listed with their source, and likely secrets are hidden', () => {
    expect(check.variables.map(({ name, value, from }) => [name, value, from])).toEqual([
      ['WHO', 'given', 'given'],
      ['HOST', 'box', 'default'],
      ['DB_PASSWORD', null, 'envFile'],
      ['NOBODY', null, 'missing'],
    ])
    expect(check.variables[0]?.places).toEqual([
      { file: 'stack.yml', line: 5, column: 14, endLine: 5, endColumn: 17 },
    ])
  })

  it('cause a warning if unset, and warnings never contain values', () => {
    expect(problems.map((each) => [each.code, each.path])).toEqual([
      ['compose.variableUnset', 'services.web.labels.b'],
    ])
    expect(JSON.stringify(check)).not.toContain('hush')
  })

  it('in a password hash get the advice to escape the dollar signs', () => {
    const labels = web('    labels: {users: "me:$apr1$salt$Hash", other: "$$apr1$$x$NOBODY"}\n')
    const hints = loadStack(source({ 'stack.yml': labels })).problems.map(({ hint }) =>
      hint.includes('as $$'),
    )
    expect(hints).toEqual([true, true, true, false])
  })

  it('are not read from .env if readsDotEnv is false, as in docker stack deploy', () => {
    const given = source(
      {
        'stack.yml': web('    env_file: .env\n    user: "${WHO:-me}"\n'),
        '.env': 'WHO=file\nALONE@HOME\nPW="a$$b"\n',
      },
      { readsDotEnv: false },
    )
    const { file: loaded, problems } = loadStack(given)
    expect(loaded?.services[0]).toMatchObject({ user: 'me', environment: { WHO: 'file', PW: '"a$$b"' } })
    expect(problems.map(({ severity, code, place }) => [severity, code, place?.file, place?.line])).toEqual([
      ['warning', 'compose.dotEnvUnread', 'stack.yml', 6],
      ['warning', 'compose.quotedValue', '.env', 3],
    ])
    // The second line is valid in an env_file, but not in a .env used for interpolation.
    expect(codes({ ...given, readsDotEnv: true })).toContain('error compose.envLine')
  })

  it('keep trailing spaces from an env_file, with a warning', () => {
    const given = source({ 'stack.yml': web('    env_file: app.env\n'), 'app.env': 'A=1 \r\nB=2\r\n' })
    expect(loadStack(given).file?.services[0]?.environment).toEqual({ A: '1 ', B: '2' })
    expect(codes(given)).toEqual(['warning compose.trailingSpace'])
  })

  it('fill in empty environment values unless they come from .env, as in the CLI', () => {
    const { file: loaded } = loadStack(
      source(
        {
          'stack.yml': web(
            '    env_file: a.env\n    environment: {HTTP_PROXY: "", GIVEN: "", ALONE: , OWN: ""}\n',
          ),
          'a.env': 'NO_PROXY=\nGIVEN2=\nALONE2\nOWN=a\n',
          '.env': 'HTTP_PROXY=file\nNO_PROXY=file\nALONE=file\nALONE2=file\n',
        },
        { env: { GIVEN: 'given', GIVEN2: 'given' } },
      ),
    )
    expect(loaded?.services[0]?.environment).toEqual({
      NO_PROXY: '',
      GIVEN2: 'given',
      ALONE2: 'file',
      OWN: '',
      HTTP_PROXY: '',
      GIVEN: 'given',
      ALONE: 'file',
    })
  })

  it('can span several lines in .env, and private keys are hidden', () => {
    const read = (value: string) =>
      loadStack(source({ 's.yml': web('    user: "$LOGIN"\n'), '.env': `LOGIN=${value}\n` }))
    expect(read('"a\nb"').file?.services[0]?.user).toBe('a\nb')
    const { variables } = read('"-----BEGIN PRIVATE KEY-----\nhush"').check
    expect(variables).toMatchObject([{ name: 'LOGIN', from: 'envFile', value: null }])
  })

  it('cause only a warning if an invalid reference is followed by a valid one, as in the CLI', () => {
    const given = (test: string) =>
      loadStack(source({ 's.yml': web(`    healthcheck: {test: "${test}"}\n`) }, { env: { A: 'x' } }))
    const { file, problems } = given('[ $? = 2 ] && echo ${U:?need}$A')
    expect(file?.services[0]?.healthcheck?.test).toEqual(['CMD-SHELL', '[ ? = 2 ] && echo x'])
    expect(problems.map(({ severity, code }) => [severity, code])).toEqual([
      ['warning', 'compose.variable'],
      ['warning', 'compose.variableMissing'],
    ])
    expect(given('echo $A $?').problems.map((each) => each.severity)).toEqual(['error'])
  })

  it('are not substituted in the version', () => {
    const text = 'version: "${V:-3.8}"\nservices: {web: {image: a}}\n'
    expect(codes(source({ 's.yml': text }))).toEqual(['error compose.version'])
  })

  it('are not substituted in keys', () => {
    const { file } = loadStack(source({ 'stack.yml': web('    labels: {$A: b}\n') }, { env: { A: 'x' } }))
    expect(file?.services[0]?.labels).toEqual({ $A: 'b' })
  })

  it('are converted to numbers and booleans if the key requires it', () => {
    const { file } = loadStack(
      source(
        { 'stack.yml': web('    tty: "${T}"\n    deploy: {replicas: "${N:-3}"}\n') },
        { env: { T: 'on' } },
      ),
    )
    expect(file?.services[0]).toMatchObject({ tty: true, deploy: { replicas: 3 } })
  })
})

describe('referenced files', () => {
  it('resolves paths from the first Compose file’s folder', () => {
    const given = source({
      'deploy/stack.yml': web('    env_file: ../web.env\nconfigs:\n  site: {file: ./site.conf}\n'),
      'web.env': '# note\nA=own one\nB\nEMPTY=\n',
      'deploy/site.conf': 'listen 80',
    })
    const { file, check } = loadStack({ ...given, env: { B: 'outside', EMPTY: 'filled' } })
    expect(check.problems).toEqual([])
    expect(file?.services[0]?.environment).toEqual({ A: 'own one', B: 'outside', EMPTY: 'filled' })
    expect(Buffer.from(file?.configs['site']?.data ?? []).toString()).toBe('listen 80')
  })

  it('resolves absolute paths inside the project', () => {
    const { file, problems } = loadStack(
      source(
        {
          'stack.yml': `${web('    env_file: $PWD/a.env\n')}secrets: {x: {file: "$PWD/x.txt"}}\n`,
          'a.env': 'A=1\n',
          'x.txt': 'hush',
        },
        { env: { PWD: '/srv/shop' } },
      ),
    )
    expect(problems).toEqual([])
    expect(file?.services[0]?.environment).toEqual({ A: '1' })
    expect(Buffer.from(file?.secrets['x']?.data ?? []).toString()).toBe('hush')
  })

  it('lists pass-through variables with their positions', () => {
    const { check } = loadStack(
      source(
        { 'stack.yml': web('    env_file: a.env\n    environment: [TOKEN, A=1]\n'), 'a.env': 'MODE\nB=2\n' },
        { env: { TOKEN: 'hush' } },
      ),
    )
    expect(
      check.variables.map(({ name, from, value, places }) => [name, from, value, places[0]?.file]),
    ).toEqual([
      ['MODE', 'missing', null, 'a.env'],
      ['TOKEN', 'given', null, 'stack.yml'],
    ])
  })

  it('lists missing files', () => {
    const { check } = loadStack(
      source({ 'stack.yml': web('    env_file: [a.env]\nsecrets:\n  key: {file: key.txt}\n') }),
    )
    expect(check.missingFiles).toEqual([
      { path: 'a.env', neededBy: 'services.web' },
      { path: 'key.txt', neededBy: 'secrets.key' },
    ])
    expect(codes(source({ 'b.yml': web('') }, { compose: ['a.yml'] }))).toEqual(['error compose.fileMissing'])
  })

  it('reports the invalid line in an env file', () => {
    const { problems } = loadStack(
      source({ 'stack.yml': web('    env_file: a.env\n'), 'a.env': 'A=1\nB C=2\n' }),
    )
    expect(problems.map((each) => [each.place?.file, each.place?.line, each.message])).toEqual([
      ['a.env', 2, 'There is whitespace in or after the variable name “B C”.'],
    ])
  })

  it('keeps quotes and trailing comments in env values and warns about them', () => {
    const { file, problems } = loadStack(
      source({
        'stack.yml': web(`    env_file: a.env\n    environment:\n      - TZ="UTC"\n      - "B=it's"\n`),
        'a.env': "A=1\nPIN='hush'\nHOST=db  # the old one\n",
      }),
    )
    expect(file?.services[0]?.environment).toEqual({
      A: '1',
      PIN: "'hush'",
      HOST: 'db  # the old one',
      TZ: '"UTC"',
      B: "it's",
    })
    expect(problems.map((each) => [each.place?.file, each.place?.line, each.message])).toEqual([
      ['a.env', 2, 'The quotes around the value of PIN will be kept as part of the value.'],
      ['a.env', 3, 'The comment after HOST will become part of the variable’s value.'],
      ['stack.yml', 7, 'The quotes around the value of TZ will be kept as part of the value.'],
    ])
  })

  it('warns about a relative bind mount and makes it absolute if the folder is known', () => {
    const given = source(
      { 'stack.yml': web('    volumes: ["./a:/a", "~/b:/b"]\n') },
      { env: { PWD: '/srv/shop', HOME: '/home/reader' } },
    )
    expect(loadStack(given).file?.services[0]?.volumes?.map((each) => each.source)).toEqual([
      '/srv/shop/a',
      '/home/reader/b',
    ])
    expect(codes(given)).toEqual(['warning compose.relativeBind'])
    const { env: _, ...rest } = given
    const imported = { ...rest, env: {}, origin: { folder: '/srv/shop', home: '/home/reader' } }
    expect(loadStack(imported)).toEqual(loadStack(given))
    // Simulate a caller whose PWD points to another folder.
    const elsewhere = loadStack({ ...imported, env: { PWD: '/builds/ci' } })
    expect(elsewhere.file?.services[0]?.volumes?.[0]?.source).toBe('/srv/shop/a')
  })

  it('does not need the file of a secret that is already deployed, but uses the file if it is provided', () => {
    const files = { 'stack.yml': `${web('    secrets: [key]\n')}secrets:\n  key: {file: ./key.txt}\n` }
    const kept = loadStack(source(files, { kept: ['key.txt'] }))
    expect([kept.problems, kept.check.missingFiles]).toEqual([[], []])
    expect(kept.file?.secrets['key']).toEqual({ file: './key.txt' })
    const again = loadStack(source({ ...files, 'key.txt': 'hush' }, { kept: ['key.txt'] }))
    expect(Buffer.from(again.file?.secrets['key']?.data ?? []).toString()).toBe('hush')
    // A secret that is already deployed does not need its file, but a config does, unless a secret shares it.
    const config = { 'stack.yml': `${web('')}configs:\n  key: {file: ./key.txt}\n` }
    expect(codes(source(config, { kept: ['key.txt'] }))).toEqual(['error compose.fileMissing'])
  })
})

describe('a single-host Compose file', () => {
  it.each([
    ['version 2', 'version: "2.4"\nservices:\n  web:\n    image: app:1\n    mem_limit: 5m\n'],
    ['Compose-only keys', 'services:\n  web:\n    image: app:1\n    profiles: [debug, more]\n'],
    ['build without image', 'services:\n  web:\n    build: .\n'],
    ['depends_on with conditions', web('    depends_on: {db: {condition: service_started}}\n')],
  ])('is not Swarm-compatible, but its services are still listed: %s', (_, text) => {
    const { check } = loadStack(source({ 'stack.yml': text }))
    expect(check.fitsSwarm).toBe(false)
    expect(check.services.map((each) => each.name)).toEqual(['web'])
    expect(check.problems.some((each) => each.severity === 'error')).toBe(true)
  })

  it('is Swarm-compatible if it has no Compose-only settings', () => {
    const { check } = loadStack(
      source({ 'stack.yml': 'services:\n  web:\n    image: app:1\n    restart: always\n' }),
    )
    expect(check.fitsSwarm).toBe(true)
    expect(check.problems.map((each) => `${each.severity}: ${each.message}`)).toEqual([
      'note: The “restart” setting for web will be converted to a restart policy.',
    ])
  })

  it('lists its profiles', () => {
    const text = 'services:\n  a: {image: x, profiles: [debug]}\n  b: {image: x, profiles: [debug, more]}\n'
    expect(loadStack(source({ 'stack.yml': text })).check.profiles).toEqual(['debug', 'more'])
  })
})

describe('several files', () => {
  const loadTwo = (first: string, second: string) =>
    loadStack(source({ 'a.yml': first, 'b.yml': second }, { compose: ['a.yml', 'b.yml'] }))

  it('must have the same version', () => {
    const { file, problems } = loadTwo(web(''), web('').replace('3.8', '3.7'))
    expect(file).toBeNull()
    expect(problems.map((each) => [each.code, each.place?.file])).toEqual([
      ['compose.versionMismatch', 'b.yml'],
    ])
    expect(loadTwo('version: "3"\nservices: {}\n', 'services: {}\n').problems).toEqual([])
  })

  it('keep the last entry for each published port and warn about the others', () => {
    const merged = (first: string, second: string) => {
      const { file, problems } = loadTwo(web(`    ${first}\n`), web(`    ${second}\n`))
      return [file?.services[0]?.ports?.map((each) => each.target), problems.map((each) => each.message)]
    }
    const lost = (port: string): string =>
      `Port ${port} will be dropped from web. When files are merged, only the last entry for each published port is kept. If several entries have no published port, only the last one is kept.`
    expect(merged('ports: ["53:53", "53:53/udp"]', 'hostname: h')).toEqual([[53], [lost('53:53/tcp')]])
    expect(merged('ports: ["80:80"]', 'ports: ["80:81"]')).toEqual([[81], [lost('80:80/tcp')]])
    expect(merged('ports: ["80", "81"]', 'hostname: h')).toEqual([[81], [lost('80/tcp')]])
    expect(merged('ports: ["80:80"]', 'ports: ["80:80", "81:81"]')).toEqual([[80, 81], []])
  })

  it('drop logging options if the first file has none, and ignore empty lists', () => {
    const { file } = loadTwo(
      web('    logging: {driver: syslog}\n'),
      web('    logging: {driver: syslog, options: {b: 2}}\n    dns: []\n'),
    )
    expect(file?.services[0]?.logging).toEqual({ driver: 'syslog' })
    expect(file?.services[0]).not.toHaveProperty('dns')
  })

  it('report each problem in its own file', () => {
    const { problems } = loadTwo(web('    a: 1\n'), web('    b: 1\n'))
    expect(problems.map((each) => [each.place?.file, each.path])).toEqual([
      ['a.yml', 'services.web.a'],
      ['b.yml', 'services.web.b'],
    ])
  })
})

describe('YAML', () => {
  it('resolves anchors and merge keys, and explicit keys take precedence', () => {
    const { file } = loadStack(
      source({
        'stack.yml': `x-a: &a {image: app:1, tty: true}\nx-b: &b {user: b, tty: false}\nservices:\n  web:\n    <<: [*a, *b]\n    image: app:2\n`,
      }),
    )
    expect(file?.services[0]).toMatchObject({ image: 'app:2', tty: true, user: 'b' })
  })

  it('reads only the first document and warns about the rest', () => {
    const given = source({ 'stack.yml': `${web('')}---\nservices: 5\n` })
    expect(codes(given)).toEqual(['warning compose.severalDocuments'])
    expect(loadStack(given).file?.services.length).toBe(1)
  })

  it('reports each ignored key with a reason', () => {
    const { problems, file } = loadStack(
      source({ 'stack.yml': web('    container_name: a\n    privileged: true\n') }),
    )
    expect(problems.map((each) => [each.severity, each.path])).toEqual([
      ['warning', 'services.web.container_name'],
      ['warning', 'services.web.privileged'],
    ])
    expect(problems.every((each) => each.hint !== '')).toBe(true)
    expect(file?.services[0]?.ignored).toEqual(['container_name', 'privileged'])
  })

  it('warns if two services publish the same port', () => {
    expect(
      codes(source({ 's.yml': `${web('    ports: ["80:80"]\n')}  b: {image: x, ports: ["80:81"]}\n` })),
    ).toEqual(['warning compose.duplicatePort'])
  })
})

it('expands an unquoted date to a timestamp, as Docker CLI 28+ does, and warns about it', () => {
  const { file, problems } = loadStack(
    source({ 's.yml': web('    environment:\n      RELEASED: 2020-01-01\n      QUOTED: "2020-01-01"\n') }),
  )
  expect(file?.services[0]?.environment).toEqual({
    RELEASED: '2020-01-01 00:00:00 +0000 UTC',
    QUOTED: '2020-01-01',
  })
  expect(problems).toMatchObject([
    {
      severity: 'warning',
      code: 'compose.date',
      place: { line: 6, column: 17 },
      hint: 'Put the value in quotes.',
    },
  ])
})

describe('syntax that only Docker CLIs before 28 accept', () => {
  it('is accepted with a warning', () => {
    const { file, problems } = loadStack(
      source({
        'stack.yml': web(
          '    read_only: yes\n    environment: {A: yes}\n    deploy: {resources: {limits: {memory: 512Mi}}}\n',
        ),
      }),
    )
    expect(file?.services[0]).toMatchObject({
      read_only: true,
      environment: { A: 'yes' },
      deploy: { resources: { limits: { memory: 2 ** 29 } } },
    })
    expect(problems.map(({ severity, code, place }) => [severity, code, place?.line])).toEqual([
      ['warning', 'compose.onceFlag', 5],
      ['warning', 'compose.sizeUnit', 7],
    ])
  })
})

it('warns about a no-break space in a command but not in a label', () => {
  const text =
    'services:\n  web:\n    image: web\n    command: serve\u00A0--all\n    labels: {title: "Qui\u00A0?"}\n'
  const source = {
    files: [{ path: 'a.yml', text, encoding: 'utf8' as const }],
    compose: ['a.yml'],
    env: {},
    profiles: [],
  }
  expect(loadStack(source).problems.map(({ message }) => message)).toEqual([
    'The service web has a no-break space in “command”. It looks like a space but does not separate arguments.',
  ])
})

// Generates a Compose file and a later file that sets many of the same keys.
import { seededRandom, type Random } from '../../../demo/random.ts'
import type { ProjectFiles } from './projectFolder.ts'

/** A mapping with random keys, a list with random items, or one of several values in YAML's flow style. */
type Shape = readonly string[] | { readonly [key: string]: Shape } | ((random: Random) => string)

const pick = (random: Random, values: readonly string[]): string => random.pick(values) ?? ''
const some = <T>(random: Random, values: readonly T[], count = random.between(1, 3)): T[] =>
  values
    .map((value) => ({ value, order: random.next() }))
    .toSorted((a, b) => a.order - b.order)
    .slice(0, count)
    .map(({ value }) => value)

/** Takes at most one item of each group, because Compose rejects some duplicates within a file. */
const listOf =
  (...groups: readonly (string | readonly string[])[]) =>
  (random: Random) =>
    `[${some(random, groups)
      .map((group) => pick(random, [group].flat()))
      .join(', ')}]`
const oneOf =
  (...shapes: readonly (string | ((random: Random) => string))[]) =>
  (random: Random) => {
    const shape = random.pick(shapes) ?? ''
    return typeof shape === 'string' ? shape : shape(random)
  }
/** A list of `NAME=value`, or a mapping. Null stands for a name without a value. */
const assignments = (names: readonly string[], values: readonly (string | null)[]) => (random: Random) => {
  const pairs = some(random, names).map((name) => [name, random.pick(values) ?? null] as const)
  return random.next() < 0.5
    ? JSON.stringify(pairs.map(([name, value]) => (value === null ? name : `${name}=${value}`)))
    : `{${pairs.map(([name, value]) => `${name}: ${/^(\d+|true)$/.test(value ?? '') ? value : JSON.stringify(value)}`).join(', ')}}`
}

const TEXTS = [
  'a',
  'b c',
  '',
  '1',
  'true',
  'x=y',
  '$$5',
  '${FROM_SHELL}',
  '${FROM_FILE}',
  '${UNSET}',
  '${UNSET:-d}',
]
const FLAG = ['true', 'false', '"${YES}"', '"${UNSET:-false}"']
const DURATION = ['5s', '1m30s', '0s', '"${UNSET:-7s}"']
const COMMAND = ['run', `'sh -c "echo $$HOME"'`, '[a, "b c"]', '["${FROM_FILE}"]', '[]', '""', 'null']
const labels = assignments(['tier', 'com.example.team', 'note'], [...TEXTS, null, '{{a}}'])
const updateConfig = {
  parallelism: ['0', '2'],
  delay: DURATION,
  order: ['start-first', 'stop-first'],
  failure_action: ['pause', 'continue'],
  monitor: DURATION,
  max_failure_ratio: ['0', '0.5'],
}
const attachment = {
  aliases: listOf('one', 'two', '"${FROM_FILE}"'),
  driver_opts: { a: ['"1"', '"2"'], b: ['"3"'] },
}

const SERVICE: Readonly<Record<string, Shape>> = {
  image: ['app:2', '"app:${UNSET:-3}"'],
  build: oneOf(
    '.',
    './lib',
    '{context: ./lib, target: prod}',
    '{context: ., pull: true, no_cache: "${YES}"}',
    '{context: ., dockerfile: lib/Dockerfile}',
    (random) => `{context: ., args: ${assignments(['A', 'FROM_SHELL'], [...TEXTS, null])(random)}}`,
  ),
  command: COMMAND,
  entrypoint: COMMAND,
  environment: assignments(
    ['A', 'B', 'KEY', 'FROM_SHELL', 'FROM_FILE'],
    [...TEXTS, null, 'two\nlines', 'Hi {{name}}', '{{.Task.Slot}}', '${BRACES}'],
  ),
  env_file: oneOf(
    'a.env',
    'b.env',
    listOf(
      ['a.env', './a.env'],
      ['b.env', '"${UNSET:-b}.env"'],
      '{path: gone.env, required: false}',
      '{path: raw.env, format: raw}',
      '{path: "${UNSET:-c}.env", required: false}',
    ),
  ),
  labels,
  label_file: ['a.labels', '[b.labels]', '[b.labels, a.labels]'],
  user: ['app', '"1000:1000"', '""'],
  working_dir: ['/app', '/srv', '""'],
  hostname: ['one', '"${FROM_FILE}"', '"{{.Node.Hostname}}"', '""'],
  init: FLAG,
  tty: FLAG,
  stdin_open: FLAG,
  read_only: FLAG,
  privileged: ['false'],
  stop_signal: ['SIGINT', 'SIGQUIT', '""'],
  stop_grace_period: DURATION,
  restart: ['always', '"no"', 'unless-stopped', 'on-failure', '"on-failure:3"', '"${UNSET:-always}"'],
  cap_add: listOf('NET_ADMIN', 'SYS_TIME', 'CHOWN'),
  cap_drop: listOf('ALL', 'MKNOD'),
  dns: oneOf('192.0.2.1', listOf('192.0.2.1', '192.0.2.2', '192.0.2.3')),
  dns_search: oneOf('a.test', listOf('a.test', 'b.test')),
  extra_hosts: oneOf(
    listOf(['"a:192.0.2.1"', '"a=192.0.2.2"'], '"b=::1"', '"c:host-gateway"'),
    '{a: 192.0.2.1}',
    '{b: 192.0.2.3, d: [192.0.2.4, 192.0.2.5]}',
  ),
  sysctls: assignments(['net.core.somaxconn', 'net.ipv4.tcp_syncookies'], ['0', '1', '1024']),
  ulimits: { nofile: ['1024', '{soft: 10, hard: 20}', '{soft: 30, hard: 40}'], nproc: ['5', '"${PORT}"'] },
  tmpfs: oneOf('/run', listOf('/run', '"/scratch:size=1m"', '/cache')),
  shm_size: ['64m', '1gb'],
  mem_limit: ['1g', '512M', '"${UNSET:-2g}"'],
  mem_reservation: ['64m', '128m'],
  cpus: ['0.5', '"2"', '"${UNSET:-1.5}"'],
  pids_limit: ['100', '-1'],
  scale: ['0', '1'],
  platform: ['linux/amd64', 'linux/arm64'],
  expose: listOf('80', '"81"'),
  pull_policy: ['always', 'missing'],
  healthcheck: {
    test: ['[CMD, a]', '[CMD, b, c]', '[CMD-SHELL, "d || e"]', 'f', '[NONE]'],
    interval: DURATION,
    timeout: DURATION,
    start_period: DURATION,
    retries: ['0', '3'],
    disable: ['true', 'false'],
  },
  logging: {
    driver: ['json-file', 'local'],
    options: { 'max-size': ['1m', '2m'], 'max-file': ['"3"', '4'] },
  },
  ports: listOf(
    [
      '"8080:80"',
      '"${PORT}:80"',
      '{target: 80, published: 8080}',
      '{target: 80, published: "8080", mode: host}',
    ],
    '"443:443"',
    ['"443:443/udp"', '{target: 443, published: "443", protocol: udp, name: quic}'],
    ['3000', '"3000"'],
    '"3001"',
    ['"9000-9001:90-91"', '"9000:90"'],
    '"127.0.0.1:7000:70"',
    '"${MAPPING}"',
  ),
  volumes: listOf(
    [
      '"data:/data"',
      '"cache:/data:ro"',
      '"data:${TARGET}"',
      '"data:/data/"',
      '{type: volume, source: cache, target: /data, volume: {nocopy: true}}',
    ],
    [
      '"/srv/a:/mnt"',
      '"/srv/b:/mnt:ro"',
      '"${MOUNT}"',
      '{type: bind, source: /srv/c, target: /mnt, bind: {propagation: rslave}}',
    ],
    ['"./a.conf:/etc/app.conf:ro"', '"./b.conf:/etc/app.conf:ro"', '"${UNSET:-./a.conf:/etc/app.conf:ro}"'],
    ['"./uploads:/uploads"', '/uploads', '{type: tmpfs, target: /uploads, tmpfs: {size: 1m}}'],
  ),
  networks: oneOf(listOf('front', 'back', 'default'), (random) =>
    generate(random, { front: attachment, back: attachment, default: ['null', '{}'] }),
  ),
  secrets: listOf(
    ['token', '{source: token, mode: 0440}', '{source: key, target: /run/secrets/token}'],
    ['{source: token, target: other, uid: "5"}', '{source: key, target: other}'],
  ),
  configs: listOf(
    ['site', '{source: site, mode: 0400}'],
    ['{source: site, target: /etc/site}', '{source: inline, target: /etc/site, gid: "7"}'],
  ),
  deploy: {
    mode: ['replicated'],
    replicas: ['0', '1', '"${UNSET:-1}"'],
    labels,
    endpoint_mode: ['vip'],
    update_config: updateConfig,
    rollback_config: updateConfig,
    restart_policy: {
      condition: ['any', 'none', 'on-failure'],
      delay: DURATION,
      max_attempts: ['0', '3'],
      window: DURATION,
    },
    placement: {
      constraints: listOf('node.role == worker', 'node.labels.a == b'),
      preferences: listOf('{spread: node.labels.zone}', '{spread: node.labels.rack}'),
      max_replicas_per_node: ['0', '2'],
    },
    resources: {
      limits: { cpus: ['0.5', '"2"'], memory: ['1g', '512M'], pids: ['100'] },
      reservations: { cpus: ['0.25', '"0.1"'], memory: ['64m', '128m'] },
    },
  },
}
/** Only `web` has these keys, so that no cycle arises. */
const DEPENDENT: Readonly<Record<string, Shape>> = {
  depends_on: oneOf(listOf('api', 'worker'), (random) =>
    generate(random, {
      api: ['{condition: service_healthy}', '{condition: service_started}'],
      worker: [
        '{condition: service_completed_successfully}',
        '{condition: service_started, required: false}',
      ],
    }),
  ),
  links: listOf('api', '"api:backend"'),
  container_name: ['shop-web', '"${FROM_FILE}"'],
  profiles: listOf('debug', 'tools'),
}
const network = {
  driver: ['bridge', 'overlay'],
  internal: FLAG,
  attachable: FLAG,
  labels,
  name: ['edge', '"${FROM_FILE}"'],
  driver_opts: { 'com.docker.network.driver.mtu': ['1400', '"1300"'] },
}
/** Both files can define these in any form. */
const SHARED_OBJECTS: Readonly<Record<string, Readonly<Record<string, Shape>>>> = {
  networks: {
    front: { ...network, ipam: { config: listOf('{subnet: 10.5.0.0/24}') } },
    back: ['{external: true}', '{name: shared}', 'null'],
    default: { attachable: FLAG, labels },
  },
  volumes: {
    data: {
      labels,
      name: ['kept', '"${FROM_FILE}"'],
      driver: ['local'],
      driver_opts: { type: ['nfs'], device: ['":/a"', '":/b"'] },
    },
    cache: ['{external: true}', '{name: shared}', 'null'],
  },
}
const TOP_LEVEL: Readonly<Record<string, Shape>> = {
  version: ['"3.9"', '"2.4"', '"3"'],
  name: ['store', '"${FROM_FILE}"'],
  ...SHARED_OBJECTS,
  secrets: { token: { file: ['./a.conf', './b.conf'], labels: { a: ['b', 'c'] } } },
  configs: {
    site: { file: ['./a.conf', './b.conf'], name: ['site-1'] },
    inline: {
      content: TEXTS.filter((text) => !['', '${UNSET}'].includes(text)).map((text) => JSON.stringify(text)),
    },
  },
}
const DECLARATIONS = {
  networks: { front: '{}', back: '{}' },
  volumes: { data: '{}', cache: '{}' },
  secrets: { token: '{file: ./a.conf}', key: '{environment: FROM_SHELL}' },
  configs: { site: '{file: ./b.conf}', inline: '{content: text}' },
}

const supportFiles = (folder: string) => ({
  [`${folder}a.env`]: `A=${folder}a\nKEY="one\\ntwo"\nexport QUOTED='$x "y"' # comment\nREF=\${FROM_SHELL}-\${UNSET}-$A\nFROM_FILE\n`,
  [`${folder}b.env`]: `A=${folder}b\nB=\nFROM_SHELL=\nJSON='{\n  "a": {{1}}\n}'\nEND="^a.*$"\nCOPY=\${KEY:-none}\n`,
  [`${folder}c.env`]: `B=${folder}c\n`,
  [`${folder}raw.env`]: `A="${folder}$raw" # kept\n`,
  [`${folder}a.labels`]: `tier=${folder}a\nnote="b c"\n`,
  [`${folder}b.labels`]: `# comment\ntier=${folder}b\nprice='$5'\n`,
  [`${folder}a.conf`]: `${folder}a\n`,
  [`${folder}b.conf`]: `${folder}b\n`,
  [`${folder}Dockerfile`]: 'FROM scratch AS prod\n',
  [`${folder}lib/Dockerfile`]: 'FROM scratch AS prod\n',
})

function generate(random: Random, shape: Shape, hasTags = false): string {
  if (typeof shape === 'function') return shape(random)
  if (Array.isArray(shape)) return pick(random, shape)
  return `{${generateEntries(random, some(random, Object.entries(shape)), hasTags).join(', ')}}`
}

const generateEntries = (random: Random, shapes: readonly (readonly [string, Shape])[], hasTags: boolean) =>
  shapes.map(([key, shape]) => {
    const chance = hasTags && key !== 'image' ? random.next() : 1
    if (chance < 0.06) return `${key}: !reset null`
    const value = generate(random, shape, hasTags && chance >= 0.12)
    // Compose reads a tagged scalar as a string.
    return `${key}: ${chance < 0.12 && /^[[{]/.test(value) ? '!override ' : ''}${value}`
  })

const section = (name: string, lines: readonly string[]): string[] =>
  lines.length === 0 ? [] : [`${name}:`, ...lines.map((line) => `  ${line}`)]

export function generateProject(seed: number): ProjectFiles {
  const random = seededRandom(seed)
  const chance = (share: number): boolean => random.next() < share
  const serviceKeys = some(random, Object.entries(SERVICE), 8)
  const webKeys = [...serviceKeys, ...some(random, Object.entries(DEPENDENT), 1)]
  const otherKeys = serviceKeys.filter(([key]) => key !== 'ports' && key !== 'image')
  const settings = (keys: typeof serviceKeys, hasTags: boolean, share = 0.7) =>
    generateEntries(
      random,
      keys.filter(() => chance(share)),
      hasTags,
    )
  const withImage = (image: string, lines: readonly string[]) =>
    lines.some((line) => line.startsWith('image:')) ? lines : [`image: ${image}`, ...lines]
  const parent = pick(random, [
    '',
    '',
    '',
    'extends: api',
    'extends: {file: base/common.yaml, service: common}',
  ])
  const isIncluded = chance(0.2)
  const worker = section('worker', withImage('worker:1', settings(otherKeys, false, 0.3)))
  const { version = [], name = [], ...objects } = TOP_LEVEL
  const header = () =>
    settings(
      [
        ['version', version],
        ['name', name],
      ],
      false,
      0.2,
    )
  const declarations = Object.entries(DECLARATIONS).flatMap(([kind, defaults]) =>
    section(
      kind,
      Object.entries(defaults).map(([key, fallback]) => {
        const shape = SHARED_OBJECTS[kind]?.[key]
        return `${key}: ${shape && chance(0.6) ? generate(random, shape) : fallback}`
      }),
    ),
  )
  const first = [
    ...header(),
    ...(isIncluded ? ['include: [base/worker.yaml]'] : []),
    ...section('services', [
      ...section('web', [
        ...(parent ? [parent] : []),
        ...withImage('web:1', settings(webKeys, parent !== '')),
      ]),
      ...section('api', withImage('api:1', settings(otherKeys, false, 0.4))),
      ...(isIncluded ? [] : worker),
    ]),
    ...declarations,
  ]
  const later = [
    ...header(),
    ...section('services', [
      ...section('web', settings(webKeys, true)),
      ...section('api', settings(otherKeys, true, 0.2)),
      ...section('worker', settings(otherKeys, true, 0.2)),
    ]),
    ...Object.entries(objects).flatMap(([kind, shape]) =>
      chance(0.5) ? `${kind}: ${generate(random, shape)}` : [],
    ),
    'x-note: later',
  ]
  const toText = (lines: readonly string[]) => `${lines.join('\n')}\n`
  return {
    files: {
      ...supportFiles(''),
      ...supportFiles('base/'),
      '.env': 'FROM_FILE=file\nPORT=8080\nTARGET=/data\nYES=true\nBRACES="{{ .Title }}"\n',
      'compose.yaml': toText(first),
      'prod.yaml': toText(later),
      ...(parent.includes('file') && {
        'base/common.yaml': toText(
          section('services', section('common', withImage('base:1', settings(serviceKeys, false)))),
        ),
      }),
      ...(isIncluded && { 'base/worker.yaml': toText(section('services', worker)) }),
    },
    args: ['-f', 'compose.yaml', '-f', 'prod.yaml', ...(chance(0.7) ? ['--profile', 'debug'] : [])],
    env: { FROM_SHELL: 'shell', MAPPING: '6000:60', MOUNT: '/srv/d:/mnt:ro' },
  }
}

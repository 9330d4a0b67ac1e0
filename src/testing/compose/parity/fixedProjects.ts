// Projects whose translation must match Compose. After a change, record Compose's output again:
//   npm run test:unit -- composeParity.integration -u
import { join } from 'node:path'
import type { ProjectFiles } from './projectFolder.ts'

export const RECORDING_PATH = join(import.meta.dirname, 'composeOutput.json')

/** A file with the service `web`. `settings` is the inside of a YAML flow mapping. */
const web = (settings: string, rest = ''): string => `services:\n  web: {${settings}}\n${rest}\n`
const app = (settings: string, rest = ''): string => web(`image: app:1, ${settings}`, rest)

const single = (settings: string, files = {}, env = {}): ProjectFiles => ({
  files: { 'compose.yaml': app(settings), ...files },
  env,
})
const pair = (first: string, later: string, files = {}, env = {}): ProjectFiles => ({
  files: { 'compose.yaml': first, 'prod.yaml': later, ...files },
  args: ['-f', 'compose.yaml', '-f', 'prod.yaml'],
  env,
})
const envFile = (text: string, env = {}): ProjectFiles =>
  single('env_file: app.env', { 'app.env': text }, env)
const SPELLINGS = '{A: True, B: FALSE, C: Yes, D: "True", E: !!str True, F: 1.0, G: 0x1F}'
const VOLUMES = 'volumes: {one: {}, two: {}}'

export const fixedProjects: Readonly<Record<string, ProjectFiles>> = {
  'numbers and booleans are quoted': {
    files: {
      'compose.yaml': app(
        `read_only: "true", init: yes, healthcheck: {test: a, retries: "3"}, deploy: {replicas: "2"}, ulimits: {nofile: "64"},
    ports: [{target: "80", published: "8080"}], configs: [{source: a, mode: "0440"}], networks: [back], user: "010"`,
        'configs: {a: {file: a.conf}}\nnetworks: {back: {internal: "true"}}',
      ),
      'a.conf': 'a',
    },
  },
  'a later file empties a variable': pair(app('environment: {DEBUG: "1"}'), web('environment: {DEBUG: ""}')),
  'a later file takes a key from an unset variable': pair(
    app('environment: {JWT_KEY: dev-key}'),
    web('environment: {JWT_KEY: "${JWT_KEY}"}'),
  ),
  'environment wins over a later env_file': pair(
    app('environment: {DB_HOST: db}'),
    web('env_file: app.env'),
    { 'app.env': 'DB_HOST=localhost\n' },
  ),
  'a later health check replaces a list': pair(
    app('healthcheck: {test: [CMD, a]}'),
    web('healthcheck: {test: [CMD, b]}'),
  ),
  'a later health check replaces a string': pair(
    app('healthcheck: {test: a}'),
    web('healthcheck: {test: b}'),
  ),
  'a later file disables a health check': pair(
    app('healthcheck: {test: a}'),
    web('healthcheck: {disable: true}'),
  ),
  'a later file turns flags off': pair(
    app('read_only: true, init: true, tty: true'),
    web('read_only: false, init: false, tty: false'),
  ),
  'a later file clears the command and user': pair(
    app('command: dev, user: app'),
    web('command: [], user: ""'),
  ),
  'TCP and UDP share a port': pair(app('ports: ["443:443", "443:443/udp"]'), web('user: app')),
  'only one file has a version': pair(`version: "3.9"\n${app('user: a')}`, web('user: b')),
  'a later file repeats a network': pair(
    app('networks: {edge: {aliases: [shop]}}', 'networks: {edge: {external: true}}'),
    web('networks: {edge: {}}', 'networks: {edge: {name: proxy}}'),
  ),
  'a later file adds logging options': pair(
    app('logging: {driver: local}'),
    web('logging: {options: {max-size: 1m}}'),
  ),
  'a later logging driver drops the options': pair(
    app('logging: {driver: local, options: {max-size: 1m}}'),
    web('logging: {driver: journald}'),
  ),
  'lists merge with later mappings': pair(
    app('environment: [A=1, B=2], labels: [a=1, b=2], extra_hosts: ["a:192.0.2.1"], networks: [default]'),
    web(
      'environment: {B: 3}, labels: {b: 3}, extra_hosts: {b: 192.0.2.2}, networks: {default: {aliases: [x]}}',
    ),
  ),
  'mappings merge with later lists': pair(
    app('environment: {A: 1, B: 2}, sysctls: {net.core.somaxconn: 1}, dns: 192.0.2.1'),
    web('environment: [B, C=4], sysctls: [net.core.somaxconn=2], dns: [192.0.2.1, 192.0.2.2]'),
  ),
  'mounts merge by their expanded targets': pair(
    app('volumes: ["one:${DATA}"]', VOLUMES),
    web('volumes: ["two:/data"]'),
    {},
    { DATA: '/data' },
  ),
  'ports merge by their expanded values': pair(
    app('ports: ["${PORT:-80}:80", "81"]'),
    web('ports: ["80:80", "82"]'),
  ),
  '!reset removes keys and services': pair(
    app('ports: ["80:80"], environment: {A: 1, B: 2}', '  debug: {image: debug:1}'),
    web('ports: !reset [], environment: {A: !reset null}', '  debug: !reset null'),
  ),
  '!override replaces a list and a mapping': pair(
    app('ports: ["80:80"], environment: {A: 1}'),
    web('ports: !override ["81:80"], environment: !override {B: 2}'),
  ),
  'a file has several documents': {
    files: { 'compose.yaml': `${app('user: a, dns: [192.0.2.1]')}---\n${web('user: b, dns: [192.0.2.2]')}` },
  },
  'a service uses the image that another one builds': {
    files: { 'compose.yaml': app('build: .', '  worker: {image: app:1}'), Dockerfile: 'FROM scratch\n' },
  },
  'a later file repeats a label file': pair(
    app('label_file: [a.labels, b.labels]'),
    web('label_file: a.labels'),
    { 'a.labels': 'tier=a\n', 'b.labels': 'tier=b\n' },
  ),
  'a service takes another one’s volumes': {
    files: {
      'compose.yaml': app('volumes_from: [api]', `  api: {image: api:1, volumes: ["one:/data"]}\n${VOLUMES}`),
    },
  },
  'a later file repeats a placement preference': pair(
    app('deploy: {placement: {preferences: [{spread: node.id}]}}'),
    web('deploy: {placement: {preferences: [{spread: node.id}]}}'),
  ),
  'a later file is empty': pair(app('user: a'), '{}\n'),
  '!reset names one entry of a list': pair(
    app('environment: [A=1, B=2]'),
    web('environment: {A: !reset null}'),
  ),
  '!reset follows extends': {
    files: {
      'compose.yaml': web(
        'extends: base, environment: {A: !reset null}, user: !reset null',
        '  base: {image: app:1, user: a, environment: {A: 1, B: 2}}',
      ),
    },
  },
  '!override replaces a whole service': pair(app('user: a'), 'services:\n  web: !override {image: app:2}\n'),
  'a port range meets a single port': pair(
    app('ports: ["9000-9002:90-92"]'),
    web('ports: ["9001:91", "9005:91"]'),
  ),
  'a network in a variable merges with a mapping': pair(
    app('networks: ["${NET}"]', 'networks: {edge: {}}'),
    web('networks: {edge: {aliases: [shop]}}'),
    {},
    { NET: 'edge' },
  ),
  'aliases apply to the networks of a later file': pair(
    app('container_name: shop, links: ["api:backend"]', '  api: {image: api:1}'),
    web('networks: [edge]', '  api: {networks: [edge]}\nnetworks: {edge: {}}'),
  ),
  'an included file has a path with a default': {
    files: {
      'compose.yaml': app('user: a', 'include: [api/compose.yaml]'),
      'api/compose.yaml':
        'services:\n  api: {image: api:1, volumes: ["${DATA:-./data}:/data", "${CONF:-./a.conf}:/a.conf:ro"]}\n',
      'api/.env': 'CONF=./b.conf\n',
      'api/a.conf': 'a\n',
      'api/b.conf': 'b\n',
    },
  },
  'a later file adds a profile': {
    ...pair(
      app('profiles: [a]', '  debug: {image: debug:1}'),
      web('profiles: [b]', '  debug: {profiles: [c]}'),
    ),
    env: { COMPOSE_PROFILES: 'a' },
  },
  'extends keeps an env_file string and extra hosts': single(
    'extends: {file: base.yaml, service: web}, env_file: b.env, extra_hosts: ["b:192.0.2.2"]',
    {
      'base.yaml': app('env_file: a.env, extra_hosts: ["a:192.0.2.1"]'),
      'a.env': 'A=1\n',
      'b.env': 'B=2\n',
    },
  ),
  'extends resolves paths from the other folder': single('extends: {file: base/web.yaml, service: web}', {
    'base/web.yaml': web('build: ., env_file: [a.env], volumes: ["./a.conf:/etc/a.conf:ro"]'),
    'base/Dockerfile': 'FROM scratch\n',
    'base/a.env': 'A=base\n',
    'base/a.conf': 'base\n',
    'a.env': 'A=root\n',
  }),
  'an included file has its own folder and variables': {
    files: {
      'compose.yaml': app('depends_on: [api]', 'include: [api/compose.yaml]'),
      'api/compose.yaml': 'services:\n  api: {image: "api:${TAG}", env_file: a.env}\n',
      'api/.env': 'TAG=2\n',
      'api/a.env': 'A=api\n',
    },
  },
  'a whole mount is in one variable': single('volumes: ["${VOLUME:-./a.conf:/etc/a.conf:ro}"]', {
    'a.conf': 'a\n',
  }),

  'an env file has escaped line breaks': envFile('KEY="-----BEGIN\\nabc\\n-----END"\n'),
  'an env file has values on several lines': envFile(
    `KEY="-----BEGIN A\nabc\n-----END A"\nJSON='{\n  "a": 1\n}'\n`,
  ),
  'an env file has stray dollar signs': envFile('ORIGIN="^https://.*$"\nPRICE=5$ # each\n'),
  'an env file uses variables': envFile(
    'A=1\nURL=http://h/${UNSET}x\nB=$A-${HOST}-${UNSET:-d}\nHOST\nUNSET\n',
    { HOST: 'h' },
  ),
  'an env file uses the service’s environment': single('env_file: app.env, environment: {A: inline}', {
    'app.env': 'A=file\nB=$A\n',
  }),
  'a raw env file keeps its quotes': single('env_file: [{path: a.env, format: raw}, b.env]', {
    'a.env': 'A="$x" # y\n',
    'b.env': 'B="b"\n',
  }),
  'an optional env file has a variable in its path': single(
    'env_file: [{path: "${STAGE}.env", required: false}, {path: gone.env, required: false}]',
    { 'prod.env': 'A=1\n' },
    { STAGE: 'prod' },
  ),
  'empty values are not filled from the shell': single(
    'env_file: app.env, environment: {HTTP_PROXY: ""}',
    { 'app.env': 'NO_PROXY=\n' },
    { HTTP_PROXY: 'http://proxy.test', NO_PROXY: 'a.test' },
  ),
  'the command and entrypoint are null': single('command: null, entrypoint: '),
  'string commands have escapes, comments and substitutions': {
    files: {
      'compose.yaml': String.raw`services:
  web:
    image: app:1
    entrypoint: printf "a\nb\tc\qd\\e\"" f\ng 'h\ni' "" j\ k
    command: 'a #b $$(c "d e") ${'`f g`'} "(;)" h"i j"''k'''
`,
    },
  },
  'string commands have shell operators': single('entrypoint: a b&&c, command: d 2>&1'),
  'booleans and numbers have other spellings': {
    files: {
      'compose.yaml': web(
        `build: {context: ., args: ${SPELLINGS}}, environment: ${SPELLINGS}, labels: ${SPELLINGS},
    deploy: {labels: ${SPELLINGS}}, volumes: ["one:/a"], read_only: True, init: FALSE`,
        `networks: {default: {labels: ${SPELLINGS}}}\nvolumes: {one: {labels: ${SPELLINGS}}}`,
      ),
      Dockerfile: 'FROM scratch\n',
    },
  },
  'a build argument is null': {
    files: {
      'compose.yaml': web('build: {args: {A: , B: null, C: ~, D: ""}}'),
      Dockerfile: 'FROM scratch\n',
    },
    env: { A: 'a', B: 'b', D: 'd' },
  },
  'sysctls are booleans': single('sysctls: {net.a: True}'),
  'a host has two addresses': single('extra_hosts: {a: [192.0.2.1, "::1"], b: 192.0.2.2}'),
  'addresses are separated by commas': single('extra_hosts: ["a=192.0.2.1,192.0.2.2", "b:::1"]'),
  'a name server is an unset variable': single('dns: "${DNS}"'),
  'a secret’s file is missing, and only an inactive service uses it': {
    files: {
      'compose.yaml': app(
        'user: a',
        '  debug: {image: a, profiles: [a], secrets: [key]}\nsecrets: {key: {file: ./gone}}',
      ),
    },
  },
  'an included service’s env file uses its own .env': {
    files: {
      'compose.yaml': app('user: a', 'include: [api/compose.yaml]'),
      'api/compose.yaml': 'services:\n  api: {image: api:1, env_file: a.env}\n',
      'api/.env': 'HOST=db\n',
      'api/a.env': 'URL=http://${HOST}\n',
    },
  },
  'a mount asks for an SELinux label': single(
    'volumes: [{type: bind, source: /a, target: /a, bind: {selinux: z}}]',
  ),
  'labels are booleans': {
    files: {
      'compose.yaml': app(
        'volumes: ["one:/a"], deploy: {labels: {a: true}}',
        'networks: {default: {labels: {a: true}}}\nvolumes: {one: {labels: {a: false}}}',
      ),
    },
  },
  'label files have quotes, and labels win': single('label_file: [a.labels, b.labels], labels: [c=own]', {
    'a.labels': 'a="one two"\nb=1\nc=1\n',
    'b.labels': "b='$5'\n",
  }),
  'the entrypoint is an empty list': single('entrypoint: [], command: work'),
  'the entrypoint is an empty string': single('entrypoint: "", command: work'),
  'values have double braces': single(
    'env_file: app.env, environment: {A: "Welcome, {{name}}", B: "${FORMAT}", SLOT: "{{.Task.Slot}}"}',
    { 'app.env': 'C={{ created_year }}/{{ title }}\n' },
    { FORMAT: '{{.Message}}' },
  ),
  'a config’s content has a password from the shell': {
    files: {
      'compose.yaml': app('configs: [site]', 'configs: {site: {content: "password=${DB_PASSWORD} $$x"}}'),
    },
    env: { DB_PASSWORD: 'hunter2' },
  },

  '.env names a file in another folder': {
    files: {
      '.env': 'COMPOSE_FILE=deploy/compose.yaml\nCOMPOSE_PROJECT_NAME=store\nMODE=prod\n',
      'deploy/compose.yaml': app('environment: {MODE: "${MODE:-default}"}'),
    },
  },
  'COMPOSE_ENV_FILES replaces .env': single(
    'user: "${A:-none}-${B:-none}"',
    { '.env': 'A=1\n', 'b.env': 'B=2\n' },
    { COMPOSE_ENV_FILES: 'b.env' },
  ),
  'COMPOSE_DISABLE_ENV_FILE ignores .env': single(
    'user: "${A:-none}"',
    { '.env': 'A=1\n' },
    { COMPOSE_DISABLE_ENV_FILE: 'true' },
  ),
  'names start with x-': {
    files: {
      'compose.yaml': app(
        'depends_on: [x-ui]',
        `  x-ui: {image: ui:1, restart: "no", mem_limit: 64m, volumes: ["x-data:/data"]}
volumes: {x-data: {}}`,
      ),
    },
  },
  'extensions are nested': single(
    `healthcheck: {test: a, x-why: slow}, deploy: {x-team: a, resources: {limits: {memory: 64m, x-why: b}}},
    ports: [{target: 80, published: 8080, x-name: web}]`,
  ),
  'a build secret has a target': {
    files: {
      'compose.yaml': web(
        'build: {context: ., secrets: [{source: a, target: /run/secrets/b}, c]}',
        'secrets: {a: {file: a.txt}, c: {file: a.txt}}',
      ),
      Dockerfile: 'FROM scratch\n',
      'a.txt': 'a',
    },
  },
  'docker-compose.yml wins over docker-compose.yaml': {
    files: { 'docker-compose.yml': app('user: yml'), 'docker-compose.yaml': app('user: yaml') },
  },
}

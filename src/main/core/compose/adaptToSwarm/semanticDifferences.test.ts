// Covers settings that Compose and Swarm interpret differently: env files, variable defaults, scripts, tmpfs
// and agents.
import { describe, expect, it } from 'vitest'
import type { AdaptChoices } from '../../../../shared/model/swarm/stack.ts'
import { loadStack } from '../loadStack.ts'
import { dataOf, sourceOf, textOf } from '../../../../testing/compose/swarmAdaptationFixture.ts'
import { adaptStack, type AdaptResult } from './adaptStack.ts'

type Files = Readonly<Record<string, string>>
const adapt = (
  text: string,
  otherFiles: Files = {},
  choices: AdaptChoices = {},
  env: Files = {},
): AdaptResult =>
  adaptStack(sourceOf({ 'compose.yml': text, ...otherFiles }, undefined, env), { stack: 'shop', choices })
// oxlint-disable-next-line typescript/no-unsafe-return -- parsed YAML is untyped
const webOf = (adapted: AdaptResult) => dataOf(adapted).services.web
/** The environment that the service would be deployed with. */
const loadEnvironment = ({ source }: AdaptResult) =>
  loadStack(source).file?.services.find(({ name }) => name === 'web')?.environment
const web = (keys: string): string => `version: "3.8"\nservices:\n  web:\n    image: a\n    ${keys}\n`

describe('an env file', () => {
  const env = `# of the shop
export DB_PASSWORD="post gres"
HOST=db # the host
URL=http://\${HOST}:\${PORT:-80}/#top
SIGNS='a$b "c"'
PRICE="5\\$ \\"net\\""
SAME=as it is
LATE: yes
`
  it('is copied so that the stack gets the same values as Compose', () => {
    const adapted = adapt(web('env_file: web.env'), { 'web.env': env })
    expect(webOf(adapted).env_file).toBe('web.swarm.env')
    expect(textOf(adapted, 'web.env')).toBe(env)
    expect(loadEnvironment(adapted)).toEqual({
      DB_PASSWORD: 'post gres',
      HOST: 'db',
      URL: 'http://db:80/#top',
      SIGNS: 'a$b "c"',
      PRICE: '5$ "net"',
      SAME: 'as it is',
      LATE: 'yes',
    })
    expect(JSON.stringify([adapted.adaptations, adapted.problems])).not.toContain('post gres')
  })

  it('keeps dollar signs that do not start a known variable, as in password hashes', () => {
    const hashes = 'HASH=$2y$10$EixZaYVK\nUSERS=admin:$apr1$H6usk$Igx/\nPASS="a b"\nTAG=${TAG:-1}\n'
    const adapted = adapt(web('env_file: web.env'), { 'web.env': hashes })
    expect(loadEnvironment(adapted)).toEqual({
      HASH: '$2y$10$EixZaYVK',
      USERS: 'admin:$apr1$H6usk$Igx/',
      PASS: 'a b',
      TAG: '1',
    })
    expect(
      adapt(web('env_file: web.env'), { 'web.env': 'HASH=$2y$10$EixZaYVK\n' }).source.files,
    ).toHaveLength(2)
  })

  it('is unchanged if Compose and Swarm agree, if it is raw, or if the adaptation is disabled', () => {
    const plain = adapt(web('env_file: web.env'), { 'web.env': 'A=1\r\n\r\n# "x"\r\nB=a b\r\nC\r\n' })
    expect(plain.source.files).toHaveLength(2)
    const raw = adapt(web('env_file: [{ path: web.env, format: raw }]'), { 'web.env': env })
    expect(webOf(raw).env_file).toEqual(['web.env'])
    const choices = { 'services.web.env_file.values': { on: false } }
    const off = adapt(web('env_file: web.env'), { 'web.env': env }, choices)
    expect(off.adaptations[0]).toMatchObject({ on: false, switchable: true })
    expect(off.source.files).toHaveLength(2)
  })

  it('moves values that use stack variables to environment', () => {
    const files = {
      '.env': 'HOST=db\nURL="pg://u:${DB_PASS}@${HOST}/$$x"\nNEW="${DB_PASS}"\n',
      'b.env': 'NEW=b\n',
    }
    const adapted = adapt(web('env_file: [.env, ./b.env]'), files, {}, { DB_PASS: 'hunter2' })
    expect(webOf(adapted)).toMatchObject({
      env_file: ['.swarm.env', './b.env'],
      environment: { URL: 'pg://u:${DB_PASS}@db/$$x' },
    })
    expect(JSON.stringify(adapted.source.files)).not.toContain('hunter2')
    expect(loadEnvironment(adapted)).toEqual({ HOST: 'db', URL: 'pg://u:hunter2@db/$x', NEW: 'b' })
  })

  it('warns about multiline values and leaves them unchanged', () => {
    const adapted = adapt(web('env_file: web.env'), { 'web.env': 'KEY="a\nb"\nB="x"\n' })
    expect(textOf(adapted, 'web.swarm.env')).toMatch(/\nKEY="a\nb"\nB=x\n$/)
    expect(adapted.adaptations[0]?.reason).toContain(
      'multiline values, so these variables were left unchanged: KEY',
    )
    expect(adapted.problems).toMatchObject([{ code: 'adapt.envFileLines', severity: 'warning' }])
  })

  it('is copied once for all services that use it', () => {
    const text = 'services:\n  web: { image: a, env_file: x.env }\n  api: { image: a, env_file: x.env }\n'
    const { source } = adapt(text, { 'x.env': 'A="1"\n', 'x.swarm.env': 'mine\n' })
    expect(source.files.map(({ path }) => path)).toEqual([
      'compose.yml',
      'x.env',
      'x.swarm.env',
      'x.swarm2.env',
    ])
  })
})

describe('rules use the interpolated value of a variable with a default', () => {
  it('does not publish a port on a loopback address', () => {
    const ports = '"${BIND:-127.0.0.1}:5432:5432", "${WEB:-127.0.0.1:8080}:80", "${AT:-10.0.0.1}:${P:-1}:1"'
    expect(webOf(adapt(web(`ports: [${ports}]`))).ports).toEqual(['${P:-1}:1'])
  })

  it('converts restart to a restart policy', () => {
    expect(webOf(adapt(web('restart: ${RESTART:-no}'))).deploy.restart_policy).toEqual({ condition: 'none' })
  })

  it('converts a relative folder to a volume and places services that mount docker.sock on managers', () => {
    const mounts = '"${DATA:-./data}:/data", "${SOCKET:-/var/run/docker.sock}:/var/run/docker.sock"'
    const adapted = adapt(web(`volumes: [${mounts}]`))
    expect(adapted.adaptations[0]?.ways.map(({ id }) => id)).toContain('nfs')
    expect(webOf(adapted)).toMatchObject({
      volumes: ['data:/data', '${SOCKET:-/var/run/docker.sock}:/var/run/docker.sock'],
      deploy: { placement: { constraints: ['node.role == manager'] } },
    })
  })
})

it('makes a mounted script executable', () => {
  const otherFiles = { 'start.sh': '#!/bin/sh\n', 'a.conf': 'a\n' }
  const adapted = adapt(web('volumes: ["./start.sh:/start.sh", "./a.conf:/a.conf"]'), otherFiles)
  expect(textOf(adapted)).toMatch(/target: \/start.sh\n +mode: 0555\n/)
  expect(textOf(adapted).match(/mode:/g)).toHaveLength(1)
})

describe('tmpfs', () => {
  it('becomes a tmpfs mount under volumes and keeps its size', () => {
    const adapted = adapt(web('read_only: true\n    tmpfs: ["/tmp", "/run:size=${S:-64m},noexec"]'))
    expect(webOf(adapted)).toEqual({
      image: 'a',
      read_only: true,
      volumes: [
        { type: 'tmpfs', target: '/tmp' },
        { type: 'tmpfs', target: '/run', tmpfs: { size: 67108864 } },
      ],
    })
  })

  it('does not replace an existing mount at the same path', () => {
    const adapted = adapt(web('tmpfs: /data\n    volumes: ["data:/data"]'))
    expect(webOf(adapted).volumes).toEqual(['data:/data'])
  })
})

it('does not restrict a global service to managers', () => {
  const keys = 'deploy: { mode: global }\n    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]'
  const adapted = adapt(web(keys))
  expect(webOf(adapted).deploy).toEqual({ mode: 'global' })
  expect(adapted.problems).toMatchObject([{ code: 'adapt.socketOnEveryNode', severity: 'note' }])
})

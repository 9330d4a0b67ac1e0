// What a key means on one machine, where a stack reads the same text otherwise: files of variables, variables with a default,
// scripts, memory, and agents.
import { describe, expect, it } from 'vitest'
import type { AdaptChoices } from '../../../../shared/model/stack.ts'
import { loadStack } from '../loadStack.ts'
import { dataOf, sourceOf, textOf } from '../../../../testing/compose/adaptedFixture.ts'
import { adaptStack, type Adapted } from './adaptStack.ts'

type Files = Readonly<Record<string, string>>
const adapt = (text: string, beside: Files = {}, choices: AdaptChoices = {}, env: Files = {}): Adapted =>
  adaptStack(sourceOf({ 'compose.yml': text, ...beside }, undefined, env), 'shop', choices)
// oxlint-disable-next-line typescript/no-unsafe-return -- whatever the file holds
const webOf = (adapted: Adapted) => dataOf(adapted).services.web
/** The service’s variables as a deploy would set them. */
const loadedOf = ({ source }: Adapted) =>
  loadStack(source).file?.services.find(({ name }) => name === 'web')?.environment
const web = (keys: string): string => `version: "3.8"\nservices:\n  web:\n    image: a\n    ${keys}\n`

describe('a file of env_file', () => {
  const env = `# of the shop
export DB_PASSWORD="post gres"
HOST=db # the host
URL=http://\${HOST}:\${PORT:-80}/#top
SIGNS='a$b "c"'
PRICE="5\\$ \\"net\\""
SAME=as it is
LATE: yes
`
  it('is copied with the values that Compose reads, and survives the loader', () => {
    const adapted = adapt(web('env_file: web.env'), { 'web.env': env })
    expect(webOf(adapted).env_file).toBe('web.swarm.env')
    expect(textOf(adapted, 'web.env')).toBe(env)
    expect(loadedOf(adapted)).toEqual({
      DB_PASSWORD: 'post gres',
      HOST: 'db',
      URL: 'http://db:80/#top',
      SIGNS: 'a$b "c"',
      PRICE: '5$ "net"',
      SAME: 'as it is',
      LATE: 'yes',
    })
    expect(JSON.stringify([adapted.adaptations, adapted.problems])).not.toContain('post gres')
    expect(adaptStack(adapted.source, 'shop', {}).adaptations).toEqual([])
  })

  it('keeps dollar signs that begin no variable that anybody knows, as in hashes', () => {
    const hashes = 'HASH=$2y$10$EixZaYVK\nUSERS=admin:$apr1$H6usk$Igx/\nPASS="a b"\nTAG=${TAG:-1}\n'
    const adapted = adapt(web('env_file: web.env'), { 'web.env': hashes })
    expect(loadedOf(adapted)).toEqual({
      HASH: '$2y$10$EixZaYVK',
      USERS: 'admin:$apr1$H6usk$Igx/',
      PASS: 'a b',
      TAG: '1',
    })
    expect(adapt(web('env_file: web.env'), { 'web.env': 'HASH=$2y$10$EixZaYVK\n' }).adaptations).toEqual([])
  })

  it('stays where both read the same, where it is raw, and where the change is off', () => {
    const plain = adapt(web('env_file: web.env'), { 'web.env': 'A=1\r\n\r\n# "x"\r\nB=a b\r\nC\r\n' })
    expect(plain.adaptations).toEqual([])
    const raw = adapt(web('env_file: [{ path: web.env, format: raw }]'), { 'web.env': env })
    expect(webOf(raw).env_file).toEqual(['web.env'])
    const choices = { 'services.web.env_file.values': { on: false } }
    const off = adapt(web('env_file: web.env'), { 'web.env': env }, choices)
    expect(off.adaptations).toMatchObject([{ on: false, switchable: true }])
    expect(off.source.files).toHaveLength(2)
  })

  it('keeps what is given beside the files as a variable, under environment', () => {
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
    expect(loadedOf(adapted)).toEqual({ HOST: 'db', URL: 'pg://u:hunter2@db/$x', NEW: 'b' })
  })

  it('says which values have several lines, and leaves them', () => {
    const adapted = adapt(web('env_file: web.env'), { 'web.env': 'KEY="a\nb"\nB="x"\n' })
    expect(textOf(adapted, 'web.swarm.env')).toMatch(/\nKEY="a\nb"\nB=x\n$/)
    expect(adapted.adaptations[0]?.reason).toContain('KEY: a value of several lines')
    expect(adapted.problems).toMatchObject([{ code: 'adapt.envFileLines', severity: 'warning' }])
  })

  it('has one copy for all that read it', () => {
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

describe('a variable with a default is judged by its value', () => {
  it('an address of the machine itself publishes nothing', () => {
    const ports = '"${BIND:-127.0.0.1}:5432:5432", "${WEB:-127.0.0.1:8080}:80", "${AT:-10.0.0.1}:${P:-1}:1"'
    expect(webOf(adapt(web(`ports: [${ports}]`))).ports).toEqual(['${P:-1}:1'])
  })

  it('restart', () => {
    expect(webOf(adapt(web('restart: ${RESTART:-no}'))).deploy.restart_policy).toEqual({ condition: 'none' })
  })

  it('a folder beside the file is offered as a volume, and docker.sock goes to managers', () => {
    const mounts = '"${DATA:-./data}:/data", "${SOCKET:-/var/run/docker.sock}:/var/run/docker.sock"'
    const adapted = adapt(web(`volumes: [${mounts}]`))
    expect(adapted.adaptations[0]?.ways.map(({ id }) => id)).toContain('nfs')
    expect(webOf(adapted)).toMatchObject({
      volumes: ['data:/data', '${SOCKET:-/var/run/docker.sock}:/var/run/docker.sock'],
      deploy: { placement: { constraints: ['node.role == manager'] } },
    })
  })
})

it('a script that is mounted may be run', () => {
  const beside = { 'start.sh': '#!/bin/sh\n', 'a.conf': 'a\n' }
  const adapted = adapt(web('volumes: ["./start.sh:/start.sh", "./a.conf:/a.conf"]'), beside)
  expect(textOf(adapted)).toMatch(/target: \/start.sh\n +mode: 0555\n/)
  expect(textOf(adapted).match(/mode:/g)).toHaveLength(1)
})

describe('tmpfs', () => {
  it('becomes memory under volumes, with its size', () => {
    const adapted = adapt(web('read_only: true\n    tmpfs: ["/tmp", "/run:size=${S:-64m},uid=5,noexec"]'))
    expect(webOf(adapted)).toEqual({
      image: 'a',
      read_only: true,
      volumes: [
        { type: 'tmpfs', target: '/tmp' },
        { type: 'tmpfs', target: '/run', tmpfs: { size: 67108864 } },
      ],
    })
    expect(adapted.adaptations[0]?.reason).toMatch(/only a size there: uid=5 goes/)
  })

  it('takes no place that is mounted already', () => {
    const adapted = adapt(web('tmpfs: /data\n    volumes: ["data:/data"]'))
    expect(webOf(adapted).volumes).toEqual(['data:/data'])
  })
})

it('an agent of every node is not held to managers', () => {
  const keys = 'deploy: { mode: global }\n    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]'
  const adapted = adapt(web(keys))
  expect(adapted.adaptations).toEqual([])
  expect(adapted.problems).toMatchObject([{ code: 'adapt.socketOnEveryNode', severity: 'note' }])
})

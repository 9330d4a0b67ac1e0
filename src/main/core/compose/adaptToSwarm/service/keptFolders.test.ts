import { expect, it } from 'vitest'
import type { AdaptChoices, StackSource } from '#shared/model/swarm/stack.ts'
import { sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { loadStack } from '../../loadStack.ts'
import { adaptStack } from '../adaptStack.ts'

const DATA = '/var/lib/postgresql/data'
const KEPT = `app_var_lib_postgresql_data:${DATA}`

function translate(settings: string, options: { choices?: AdaptChoices; deployed?: StackSource } = {}) {
  const files = {
    'compose.yml': `services: { app: { ${settings} } }\nvolumes: { own: {} }`,
    Dockerfile: 'FROM postgres:17',
    'Dockerfile.tool': 'FROM postgres:17\nCMD ["report"]',
  }
  const { source } = adaptStack(sourceOf(files), { stack: 'shop', ...options })
  const volumes = loadStack(source).file?.services[0]?.volumes ?? []
  return { source, mounts: volumes.flatMap((each) => (each.source ? `${each.source}:${each.target}` : [])) }
}

it.each([
  ['image: postgres:17', [KEPT]],
  [`image: postgres:17, volumes: [${DATA}]`, [KEPT]],
  ['image: postgres:17, command: -c max_connections=50', [KEPT]],
  ['build: .', [KEPT]],
  ['image: postgres:17, volumes: [own:/var/lib/postgresql]', ['own:/var/lib/postgresql', KEPT]],
  ['image: postgres:18', ['app_var_lib_postgresql:/var/lib/postgresql']],
  ['image: postgres:17, environment: [PGDATA=/pg]', ['app_pg:/pg']],
  ['image: mariadb', ['app_var_lib_mysql:/var/lib/mysql']],
  [`image: postgres:17, volumes: [own:${DATA}]`, [`own:${DATA}`]],
  [`image: postgres:17, tmpfs: ${DATA}`, []],
  [`image: postgres:17, deploy: { labels: [swarmdeck.data.disposable=${DATA}] }`, []],
  ['image: postgres:17, deploy: { replicas: 2 }', []],
  ['image: postgres:17, deploy: { mode: replicated-job }', []],
  ['image: postgres:17, command: ./report', []],
  ['build: { context: ., dockerfile: Dockerfile.tool }, volumes: [own:/out]', ['own:/out']],
  ['image: redis', []],
])('a new service with %s mounts %j', (settings, mounts) => {
  expect(translate(settings).mounts).toEqual(mounts)
})

it('keeps a database’s volume in later deploys, until the files mount their own', () => {
  const deployed = translate('image: postgres:17', { deployed: translate('image: postgres:17').source })
  expect(deployed.mounts).toEqual([KEPT])
  expect(
    translate(`image: postgres:17, volumes: [own:${DATA}]`, { deployed: deployed.source }).mounts,
  ).toEqual([`own:${DATA}`])
})

it('does not restart a deployed database to give it a volume', () => {
  const deployed = translate('image: nginx').source
  expect(translate('image: postgres:17', { deployed }).mounts).toEqual([])
})

it('follows the choices', () => {
  const choose = (path: string, way: string) => ({ choices: { [`services.app.keep.${path}`]: { way } } })
  expect(translate('image: postgres:17', choose(DATA, 'off')).mounts).toEqual([])
  const deployed = translate('image: web', choose('/uploads', 'keep')).source
  expect(translate('image: web', { ...choose('/db', 'keep'), deployed }).mounts).toEqual([
    'app_uploads:/uploads',
    'app_db:/db',
  ])
})
